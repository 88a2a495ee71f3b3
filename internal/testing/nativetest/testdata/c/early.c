// A library whose constructor creates a file.
#include <fcntl.h>

__attribute__((constructor)) static void create_file(void) { creat("created", 0600); }
