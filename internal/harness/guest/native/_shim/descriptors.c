// The program's table of descriptors, and the calls that apply to every kind of file.
#include "files.h"
#include <sys/ioctl.h>

#define STATUS_FLAGS (O_NONBLOCK | O_APPEND)

static struct descriptor {
	struct file *file;
	bool close_on_exec;
} table[MAX_DESCRIPTORS];

struct file *file_at(int fd) { return fd >= 0 && fd < MAX_DESCRIPTORS ? table[fd].file : NULL; }

bool survives_exec(int fd) { return file_at(fd) && !table[fd].close_on_exec; }

void *file_of_type(int fd, const struct file_type *type) {
	struct file *f = file_at(fd);
	return f && f->type == type ? f : NULL;
}

int file_events(struct file *f) { return f->type->events ? f->type->events(f) : POLLIN | POLLOUT; }

void file_changed(struct file *f) {
	f->changes++;
	wake_file_waiters(false);
}

void release_file(struct file *f) {
	if (--f->references > 0)
		return;
	forget_watches(f);
	if (f->type->close)
		f->type->close(f);
	deallocate(f->settings.data);
	deallocate(f);
}

long assign_descriptor(int fd, struct file *f, bool close_on_exec) {
	struct file *replaced = table[fd].file;
	table[fd] = (struct descriptor){f, close_on_exec};
	if (f)
		f->references++;
	if (replaced)
		release_file(replaced);
	return fd;
}

static int free_descriptor(int lowest) {
	for (int fd = lowest; fd < MAX_DESCRIPTORS; fd++)
		if (!table[fd].file)
			return fd;
	unsupported("more than %d descriptors", MAX_DESCRIPTORS);
}

long install_file(struct file *f, const struct file_type *type, int flags) {
	*f = (struct file){.type = type, .flags = flags & (O_ACCMODE | STATUS_FLAGS), .changes = 1};
	return assign_descriptor(free_descriptor(0), f, flags & O_CLOEXEC);
}

long duplicate_descriptor(int fd, int lowest, bool close_on_exec) {
	if (!file_at(fd))
		return -EBADF;
	return lowest < 0 || lowest >= MAX_DESCRIPTORS ? -EINVAL : assign_descriptor(free_descriptor(lowest), file_at(fd), close_on_exec);
}

static long duplicate_onto(int fd, int target, bool close_on_exec) {
	if (!file_at(fd) || target < 0 || target >= MAX_DESCRIPTORS)
		return -EBADF;
	return fd == target ? fd : assign_descriptor(target, file_at(fd), close_on_exec);
}

long describe_file(struct file *f, struct stat *info) {
	if (!f)
		return -EBADF;
	if (f->type->describe)
		return f->type->describe(f, info);
	*info = (struct stat){.st_mode = f->type->format | S_IRUSR | S_IWUSR, .st_nlink = 1, .st_blksize = EXEC_PAGESIZE};
	return 0;
}

static long control_descriptor(int fd, int command, union argument value) {
	struct file *f = file_at(fd);
	if (!f)
		return -EBADF;
	switch (command) {
	case F_DUPFD: case F_DUPFD_CLOEXEC:
		return duplicate_descriptor(fd, value.i, command == F_DUPFD_CLOEXEC);
	case F_GETFD:
		return table[fd].close_on_exec ? FD_CLOEXEC : 0;
	case F_SETFD:
		table[fd].close_on_exec = value.i & FD_CLOEXEC;
		return 0;
	case F_GETFL:
		return f->flags;
	case F_SETFL:
		f->flags = (f->flags & O_ACCMODE) | (value.i & STATUS_FLAGS);
		return 0;
	// A record lock excludes only other processes, and none can see this one's files.
	case F_GETLK:
		((struct flock *)value.p)->l_type = F_UNLCK;
		return 0;
	case F_SETLK: case F_SETLKW:
		return 0;
	}
	unsupported("the operation %d of the system call fcntl", command);
}

static long control_device(int fd, unsigned request, void *argument) {
	struct file *f = file_at(fd);
	if (!f)
		return -EBADF;
	switch (request) {
	case FIONBIO:
		f->flags = *(int *)argument ? f->flags | O_NONBLOCK : f->flags & ~O_NONBLOCK;
		return 0;
	case FIOCLEX: case FIONCLEX:
		table[fd].close_on_exec = request == FIOCLEX;
		return 0;
	}
	return f->type->control ? f->type->control(f, request, argument) : -ENOTTY;
}

long descriptor_call(const struct call *c) {
	const union argument *a = c->a;
	switch (c->number) {
	case SYS_close:
		if (!file_at(a[0].i))
			return -EBADF;
		assign_descriptor(a[0].i, NULL, false);
		return 0;
	case SYS_dup:
		return duplicate_descriptor(a[0].i, 0, false);
	case SYS_dup2:
		return duplicate_onto(a[0].i, a[1].i, false);
	case SYS_dup3:
		return a[0].i == a[1].i ? -EINVAL : duplicate_onto(a[0].i, a[1].i, a[2].i & O_CLOEXEC);
	case SYS_fstat:
		return describe_file(file_at(a[0].i), a[1].p);
	case SYS_fcntl:
		return control_descriptor(a[0].i, a[1].i, a[2]);
	case SYS_ioctl:
		return control_device(a[0].i, a[1].i, a[2].p);
	}
	return UNHANDLED;
}
