// Descriptors and files. All their state is in the memory of the process, so a fork shares none of it.
#pragma once
#include "shim.h"
#include <limits.h>
#include <poll.h>
#include <sys/stat.h>
#include <sys/uio.h>

#define MAX_DESCRIPTORS 1024

// A file is an open file description. It is the first member of a larger struct from allocate.
struct file {
	const struct file_type *type;
	// references counts its descriptors, and the system calls that are waiting on it.
	int references;
	// flags holds the access mode, O_NONBLOCK and O_APPEND.
	int flags;
	// changes counts the events that an edge-triggered epoll reports.
	uint64_t changes;
	// The timeouts of a socket are 0 for none.
	int64_t read_timeout, write_timeout;
	// settings holds the options that were set on a socket, for getsockopt.
	struct buffer settings;
};

// Any function may be NULL. None waits for data or space: read and write fail with EAGAIN instead.
struct file_type {
	mode_t format;
	long (*read)(struct file *f, void *to, size_t size, bool peeking);
	long (*write)(struct file *f, const void *data, size_t size);
	// events returns poll's flags. A file without it is always ready.
	int (*events)(struct file *f);
	long (*control)(struct file *f, unsigned request, void *argument);
	long (*describe)(struct file *f, struct stat *info);
	void (*close)(struct file *f);
};

// descriptors.c

// install_file returns the new descriptor of a file. Its flags may include O_CLOEXEC.
long install_file(struct file *f, const struct file_type *type, int flags);
// assign_descriptor closes what the descriptor was before, and returns it.
long assign_descriptor(int fd, struct file *f, bool close_on_exec);
bool survives_exec(int fd);
long duplicate_descriptor(int fd, int lowest, bool close_on_exec);
// file_at and file_of_type return NULL if there is no such file.
struct file *file_at(int fd);
void *file_of_type(int fd, const struct file_type *type);
void release_file(struct file *f);
int file_events(struct file *f);
void file_changed(struct file *f);
long describe_file(struct file *f, struct stat *info);

// transfer.c

// These wait unless the file or the MSG_ flags say otherwise.
long read_file(struct file *f, const struct iovec *parts, size_t count, int flags);
long write_file(struct file *f, const struct iovec *parts, size_t count, int flags);

// poll.c

// await_ready repeats a check until its result is not 0 or the deadline has passed.
long await_ready(long (*check)(void *subject), void *subject, int64_t deadline);
int64_t deadline_after_ms(int timeout);

// epoll.c

void forget_watches(const struct file *f);

// connections.c

// look_for_hangup fetches all that has arrived on a connection, because its end shows only behind that. It ignores other files.
void look_for_hangup(struct file *f);

// devices.c

void start_devices(void);
// open_device and is_device know the paths under /dev.
long open_device(const char *path, int flags);
bool is_device(const char *path);
bool is_null_device(const struct file *f);

// layer.c

// A node is a file, folder or symbolic link of the private layer. It is never freed.
struct node {
	mode_t mode;
	ino_t number;
	struct timespec modified;
	struct buffer content;
	// The first three mean that the program has done so. A scratch file has a name that no other process would know.
	bool created, written, appended, scratch;
};

// A place is what a path leads to.
struct place {
	// path is absolute. It has no links if the place is a folder or was resolved for a change.
	char path[PATH_MAX];
	// node is NULL unless the layer has the file.
	struct node *node;
	// info has the mode 0 if the folder exists but the file does not.
	struct stat info;
};

enum { FOLLOW_LINK = 1, FOR_CHANGE = 2 };
extern char working_folder[PATH_MAX];
void start_layer(void);
bool is_below(const char *path, const char *folder);
bool is_same_file(const struct stat *a, const struct stat *b);
// moved_path returns where a path is after a rename, or NULL if that does not affect it. The next call overwrites the result.
const char *moved_path(const char *path, const char *from, const char *to);
long resolve(struct place *p, int folder, const char *path, int how);
long resolve_existing(struct place *p, int folder, const char *path, int how);
void describe_node(const struct node *n, struct stat *info);
struct node *new_node(mode_t mode);
void touch(struct node *n);
// set_entry with NULL hides a real file.
void set_entry(const char *path, struct node *n);
// copy_up gives a place a node in place of its real file.
long copy_up(struct place *p, bool with_content);
long move_folder(const char *from, const char *to);
// mark_foreign refuses every use of a path, because the parent of this process has changed it in its own layer.
void mark_foreign(const char *path);
// list_changes appends the paths at which the program has made the layer differ from the real files, each with its zero byte.
void list_changes(struct buffer *paths, bool with_foreign);

struct listed_name {
	unsigned char type;
	char name[NAME_MAX + 1];
};

// list_folder fills an empty buffer with sorted structs listed_name, including those of the two dots.
long list_folder(const char *path, struct buffer *names);

// files.c

long open_place(struct place *p, int flags);
// redirect_readers makes the descriptors of a real file see its changes.
void redirect_readers(const struct stat *real_file, struct node *copy);
// These keep descriptors attached to a file or folder that is about to be unlinked, or that has got another path.
void unlink_descriptors(const struct stat *file);
void move_descriptors(const struct stat *file, const char *from, const char *to);
bool is_unlinked(int fd);
// node_of returns NULL unless the descriptor is a file or folder of the layer.
struct node *node_of(int fd);
// path_of returns NULL unless the descriptor is a regular file or a folder.
const char *path_of(int fd);
long map_file(int fd, void *address, size_t size, int protection, int flags, off_t offset);
long truncate_node(struct node *n, off_t size);

// memory.c

// redirect_mappings is redirect_readers for shared mappings.
void redirect_mappings(const struct stat *real_file, const struct node *copy);
// require_unmapped refuses a change that a shared mapping would have to show.
void require_unmapped(const struct node *n);

// stores.c

// These may make a request, but let no other thread run. A node is NULL if the file is a real one, or missing.
void note_read(const char *path, const struct node *n);
void note_write(const char *path, struct node *n, bool replaces);
void note_removal(const char *path, const struct node *n);
