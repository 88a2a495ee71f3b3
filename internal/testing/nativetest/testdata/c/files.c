// Changes to a working folder that holds old.txt, folder/inner.txt, and link, which leads to folder.
#include "cases.h"
#include <dirent.h>
#include <sys/file.h>
#include <sys/mman.h>
#include <sys/stat.h>

static void print_file(const char *path) {
	char text[64] = "";
	int fd = open(path, O_RDONLY);
	show(path, fd < 0 ? -1 : read(fd, text, sizeof text - 1));
	printf("[%s]\n", text);
}

static void print_folder(const char *path) {
	struct dirent **names;
	int count = scandir(path, &names, NULL, alphasort);
	show(path, count);
	for (int i = 0; i < count; i++)
		printf("%s %d\n", names[i]->d_name, names[i]->d_type);
}

static void new_file_can_be_read_back(void) {
	struct stat info;
	int fd = open("new.txt", O_RDWR | O_CREAT | O_EXCL, 0600);
	SHOW(open("new.txt", O_RDWR | O_CREAT | O_EXCL, 0600));
	SHOW(write(fd, "hello world", 11));
	SHOW(pwrite(fd, "J", 1, 0));
	SHOW(ftruncate(fd, 5));
	SHOW(lseek(fd, -1, SEEK_END));
	SHOW(write(fd, "y!", 2));
	SHOW(fsync(fd));
	SHOW(stat("folder/../new.txt", &info) + info.st_size);
	SHOW(info.st_mode);
	print_file("new.txt");
	MUST(mmap(NULL, 1UL << 42, PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_HUGETLB, -1, 0) == MAP_FAILED);
	printf("%.6s\n", (char *)mmap(NULL, 6, PROT_READ, MAP_SHARED, fd, 0));
	SHOW(unlink("new.txt"));
	SHOW(pread(fd, &info, 3, 0));
	SHOW(access("new.txt", F_OK));
}

static void old_file_can_be_changed(void) {
	int reader = open("old.txt", O_RDONLY);
	char text[64];
	SHOW(write(reader, "x", 1));
	SHOW(write(open("old.txt", O_WRONLY | O_APPEND), " and new", 8));
	print_file("old.txt");
	SHOW(read(reader, text, sizeof text));
	SHOW(write(open("link/inner.txt", O_WRONLY | O_TRUNC), "replaced", 8));
	print_file("folder/inner.txt");
	SHOW(chmod("old.txt", 0700));
	SHOW(access("old.txt", X_OK));
	SHOW(rename("old.txt", "folder/inner.txt"));
	print_file("old.txt");
	print_file("link/inner.txt");
	print_folder(".");
}

static void folders_come_and_go(void) {
	SHOW(mkdir("logs/today", 0700));
	SHOW(mkdir("logs", 0700));
	SHOW(mkdir("logs", 0700));
	SHOW(mkdir("old.txt/below", 0700));
	SHOW(write(creat("logs/app.log", 0600), "line", 4));
	SHOW(symlink("../old.txt", "logs/shortcut"));
	SHOW(rename("logs", "archive"));
	print_file("archive/shortcut");
	print_folder("archive");
	print_folder("logs");
	SHOW(open("archive", O_WRONLY));
	SHOW(unlink("folder"));
	SHOW(rmdir("folder"));
	SHOW(unlinkat(open("link", O_RDONLY | O_DIRECTORY), "inner.txt", 0));
	SHOW(rmdir("folder"));
	SHOW(mkdir("folder", 0700));
	print_folder("link");
	SHOW(chdir("archive"));
	print_file("app.log");
	print_folder("..");
}

static void locks_exclude_own_descriptors(void) {
	int first = open("old.txt", O_RDONLY), second = open("old.txt", O_RDONLY);
	SHOW(flock(first, LOCK_EX));
	SHOW(flock(second, LOCK_SH | LOCK_NB));
	close(first);
	SHOW(flock(second, LOCK_SH | LOCK_NB));
}

static int links(int fd) {
	struct stat info;
	return fstat(fd, &info) < 0 ? -1 : (int)info.st_nlink;
}

static int permissions(const char *path) {
	struct stat info;
	return stat(path, &info) < 0 ? -1 : (int)(info.st_mode & ALLPERMS);
}

static void descriptors_follow_their_files(void) {
	int moved = open("link/inner.txt", O_RDONLY), replaced = open("old.txt", O_RDONLY);
	SHOW(rename("folder/inner.txt", "old.txt"));
	SHOW(fchmod(moved, 0640));
	SHOW(permissions("old.txt"));
	SHOW(links(moved));
	SHOW(links(replaced));
	SHOW(unlink("old.txt"));
	MUST(creat("old.txt", 0600) >= 0);
	SHOW(links(moved));
	SHOW(futimens(moved, NULL));
	SHOW(fchmod(moved, 0400));
	SHOW(permissions("old.txt"));
}

static void descriptors_follow_their_folders(void) {
	MUST(mkdir("a", 0700) == 0 && mkdir("a/b", 0700) == 0);
	int inner = open("a/b", O_RDONLY);
	MUST(chdir("a") == 0);
	SHOW(rename("../a", "../c"));
	SHOW(mkdirat(inner, "made", 0700));
	SHOW(rmdir("b/made"));
	SHOW(rmdir("b"));
	SHOW(mkdir("b", 0700));
	SHOW(mkdirat(inner, "made", 0700));
	SHOW(links(inner));
}

static void locks_belong_to_files_and_not_to_names(void) {
	SHOW(flock(open("old.txt", O_RDONLY), LOCK_EX));
	SHOW(rename("old.txt", "renamed"));
	SHOW(flock(open("renamed", O_RDONLY), LOCK_EX | LOCK_NB));
	SHOW(flock(creat("old.txt", 0600), LOCK_EX | LOCK_NB));
	SHOW(unlink("old.txt"));
	SHOW(flock(creat("old.txt", 0600), LOCK_EX | LOCK_NB));
}

static void file_can_change_after_it_was_mapped(void) {
	long page = sysconf(_SC_PAGESIZE);
	int fd = open("old.txt", O_RDWR);
	char *mapped = mmap(NULL, 4 * page, PROT_READ, MAP_SHARED, fd, 0);
	SHOW(madvise(mapped, page, MADV_DONTNEED));
	printf("%.3s\n", mapped);
	SHOW(munmap(mapped + page, page));
	SHOW(munmap(mapped + 3 * page, page));
	SHOW(munmap(mapped, 3 * page));
	SHOW(write(fd, "new", 3));
}

MAIN(CASE(new_file_can_be_read_back), CASE(old_file_can_be_changed), CASE(folders_come_and_go), CASE(locks_exclude_own_descriptors),
     CASE(descriptors_follow_their_files), CASE(descriptors_follow_their_folders), CASE(locks_belong_to_files_and_not_to_names),
     CASE(file_can_change_after_it_was_mapped))
