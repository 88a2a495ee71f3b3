// Open regular files and folders. A real file is open only for reading, and never uses the offset that forks would share.
#include "files.h"
#include <dirent.h>
#include <sys/file.h>
#include <sys/ioctl.h>
#include <sys/mman.h>

#define MAX_FILE_SIZE (1L << 30)

struct opened {
	struct file file;
	char *path;
	// The content is in node, or else behind the real descriptor fd.
	struct node *node;
	int fd;
	// offset counts bytes, or the names of a folder.
	off_t offset;
	struct buffer names;
	// lock is LOCK_SH, LOCK_EX or 0.
	int lock;
	// unlinked means that path no longer leads to it.
	bool unlinked;
};

static long read_at(struct opened *o, void *to, size_t size, off_t offset) {
	current->polls = 0; // Loading code reads clocks often, but is no busy loop.
	file_reads++;
	if (!o->node)
		return real(SYS_pread64, o->fd, to, size, offset);
	note_read(o->path, o->node);
	return S_ISDIR(o->node->mode) ? -EISDIR : offset < 0 ? -EINVAL : (long)peek(&o->node->content, offset, to, size);
}

long truncate_node(struct node *n, off_t size) {
	if (size < 0)
		return -EINVAL;
	if (size > MAX_FILE_SIZE)
		unsupported("a file of more than %ld MB", MAX_FILE_SIZE >> 20);
	require_unmapped(n);
	resize(&n->content, size);
	touch(n);
	return 0;
}

static bool is_writable(const struct opened *o) { return o->node && (o->file.flags & O_ACCMODE) != O_RDONLY; }

static long write_at(struct opened *o, const void *data, size_t size, off_t offset) {
	if (!is_writable(o) || offset < 0)
		return offset < 0 ? -EINVAL : -EBADF;
	note_write(o->path, o->node, (size_t)offset < o->node->content.size);
	long result = truncate_node(o->node, MAX(o->node->content.size, offset + size));
	if (result < 0)
		return result;
	memcpy(o->node->content.data + offset, data, size);
	return size;
}

static long advance(struct opened *o, long result) {
	o->offset += MAX(0, result);
	return result;
}

static long read_opened(struct file *f, void *to, size_t size, bool peeking) {
	struct opened *o = (struct opened *)f;
	(void)peeking;
	return advance(o, read_at(o, to, size, o->offset));
}

static long write_opened(struct file *f, const void *data, size_t size) {
	struct opened *o = (struct opened *)f;
	if (f->flags & O_APPEND && o->node) {
		o->offset = o->node->content.size;
		o->node->appended = true;
	}
	return advance(o, write_at(o, data, size, o->offset));
}

static long describe_opened(struct file *f, struct stat *info) {
	struct opened *o = (struct opened *)f;
	long result = 0;
	if (o->node)
		describe_node(o->node, info);
	else
		result = real(SYS_fstat, o->fd, info);
	if (result == 0 && o->unlinked)
		info->st_nlink = S_ISDIR(info->st_mode) ? 0 : info->st_nlink - 1;
	return result;
}

static bool is_open_on(struct opened *o, const struct stat *file) {
	struct stat info = {0};
	return describe_opened(&o->file, &info) == 0 && is_same_file(&info, file);
}

static long size_of(struct opened *o) {
	struct stat info = {0};
	long result = describe_opened(&o->file, &info);
	return result < 0 ? result : info.st_size;
}

static long control_opened(struct file *f, unsigned request, void *argument) {
	struct opened *o = (struct opened *)f;
	if (request != FIONREAD)
		return -ENOTTY;
	*(int *)argument = size_of(o) - o->offset;
	return 0;
}

static void close_opened(struct file *f) {
	struct opened *o = (struct opened *)f;
	if (!o->node)
		real(SYS_close, o->fd);
	deallocate(o->path);
	deallocate(o->names.data);
}

static const struct file_type opened_file = {
	.read = read_opened, .write = write_opened, .control = control_opened, .describe = describe_opened, .close = close_opened,
};

long open_place(struct place *p, int flags) {
	long fd = p->node ? 0 : real(SYS_open, p->path, O_RDONLY | O_NONBLOCK | (flags & O_PATH));
	if (fd < 0)
		return fd;
	struct opened *o = allocate(sizeof *o);
	*o = (struct opened){.path = copy_string(p->path), .node = p->node, .fd = fd};
	if (!p->node && has_prefix(p->path, "/proc/") && p->info.st_size == 0) { // In a fork, it would describe the original.
		o->node = new_node(p->info.st_mode);
		long result = append_file(&o->node->content, fd);
		real(SYS_close, fd);
		if (result < 0)
			return result;
	}
	return install_file(&o->file, &opened_file, flags);
}

void redirect_readers(const struct stat *real_file, struct node *copy) {
	for (int fd = 0; fd < MAX_DESCRIPTORS; fd++) {
		struct opened *o = file_of_type(fd, &opened_file);
		if (o && !o->node && is_open_on(o, real_file)) {
			real(SYS_close, o->fd);
			o->node = copy;
		}
	}
}

void unlink_descriptors(const struct stat *file) {
	for (int fd = 0; fd < MAX_DESCRIPTORS; fd++) {
		struct opened *o = file_of_type(fd, &opened_file);
		if (o && is_open_on(o, file))
			o->unlinked = true;
	}
}

void move_descriptors(const struct stat *file, const char *from, const char *to) {
	for (int fd = 0; fd < MAX_DESCRIPTORS; fd++) {
		struct opened *o = file_of_type(fd, &opened_file);
		if (!o || o->unlinked)
			continue;
		// The path of a file that was opened for reading may contain links.
		const char *moved = is_open_on(o, file) ? to : moved_path(o->path, from, to);
		if (moved) {
			deallocate(o->path);
			o->path = copy_string(moved);
		}
	}
}

bool is_unlinked(int fd) {
	const struct opened *o = file_of_type(fd, &opened_file);
	return o && o->unlinked;
}

struct node *node_of(int fd) {
	struct opened *o = file_of_type(fd, &opened_file);
	return o ? o->node : NULL;
}

const char *path_of(int fd) {
	struct opened *o = file_of_type(fd, &opened_file);
	return o ? o->path : NULL;
}

long map_file(int fd, void *address, size_t size, int protection, int flags, off_t offset) {
	struct opened *o = file_of_type(fd, &opened_file);
	if (!o)
		return file_at(fd) ? -ENODEV : -EBADF;
	if (!o->node)
		return real(SYS_mmap, address, size, protection, flags, o->fd, offset);
	long mapped = real(SYS_mmap, address, size, PROT_READ | PROT_WRITE, flags | MAP_ANONYMOUS, -1);
	if (mapped < 0)
		return mapped;
	peek(&o->node->content, offset, (void *)mapped, roundup(size, EXEC_PAGESIZE));
	long result = real(SYS_mprotect, mapped, size, protection);
	return result < 0 ? result : mapped;
}

static long seek(struct opened *o, off_t offset, int whence) {
	long base = whence == SEEK_SET ? 0 : whence == SEEK_CUR ? o->offset : whence == SEEK_END ? size_of(o) : -1;
	if (base < 0 || base + offset < 0)
		return -EINVAL;
	return o->offset = base + offset;
}

static long read_names(struct opened *o, char *to, size_t room) {
	if (o->node && !S_ISDIR(o->node->mode))
		return -ENOTDIR;
	if (o->unlinked)
		return -ENOENT;
	if (o->offset == 0) {
		o->names.size = 0;
		long result = list_folder(o->path, &o->names);
		if (result < 0)
			return result;
	}
	size_t used = 0;
	struct listed_name next;
	while (peek(&o->names, o->offset * sizeof next, &next, sizeof next)) {
		size_t size = roundup(offsetof(struct dirent64, d_name) + strlen(next.name) + 1, sizeof(long));
		if (used + size > room)
			return used > 0 ? (long)used : -EINVAL;
		o->offset++;
		struct dirent64 record = {.d_ino = o->offset, .d_off = o->offset, .d_reclen = size, .d_type = next.type};
		strcpy(record.d_name, next.name);
		memcpy(to + used, &record, size);
		used += size;
	}
	return used;
}

// No other process sees the file, so only the program's own descriptors can conflict.
static long lock_file(struct opened *o, int operation) {
	int wanted = operation & (LOCK_SH | LOCK_EX);
	struct stat file = {0};
	describe_opened(&o->file, &file);
	for (int fd = 0; wanted && fd < MAX_DESCRIPTORS; fd++) {
		struct opened *other = file_of_type(fd, &opened_file);
		if (!other || other == o || !other->lock || !((other->lock | wanted) & LOCK_EX) || !is_open_on(other, &file))
			continue;
		if (!(operation & LOCK_NB))
			unsupported("a wait for the lock of the file %s", o->path);
		return -EWOULDBLOCK;
	}
	o->lock = wanted;
	return 0;
}

static long serve(struct opened *o, const struct call *c) {
	const union argument *a = c->a;
	switch (c->number) {
	case SYS_lseek:
		return seek(o, a[1].n, a[2].i);
	case SYS_pread64:
		return read_at(o, a[1].p, a[2].size, a[3].n);
	case SYS_pwrite64:
		return write_at(o, a[1].p, a[2].size, a[3].n);
	case SYS_ftruncate:
		return is_writable(o) ? truncate_node(o->node, a[1].n) : -EINVAL;
	case SYS_fallocate:
		return -EOPNOTSUPP;
	case SYS_getdents64:
		return read_names(o, a[1].p, (unsigned)a[2].i);
	case SYS_flock:
		return lock_file(o, a[1].i);
	default:
		return 0;
	}
}

long file_call(const struct call *c) {
	struct file *f = file_at(c->a[0].i);
	switch (c->number) {
	case SYS_lseek: case SYS_pread64: case SYS_pwrite64:
		if (f && f->type != &opened_file)
			return c->number == SYS_lseek && !f->type->events ? 0 : -ESPIPE;
		return f ? serve((struct opened *)f, c) : -EBADF;
	case SYS_ftruncate: case SYS_fallocate: case SYS_getdents64: case SYS_flock: case SYS_fsync: case SYS_fdatasync: case SYS_fadvise64:
		return !f ? -EBADF : f->type == &opened_file ? serve((struct opened *)f, c) : -EINVAL;
	}
	return UNHANDLED;
}
