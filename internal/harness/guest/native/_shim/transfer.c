// Reading and writing, with the waits of a blocking descriptor.
#include "files.h"
#include <sys/socket.h>

static size_t total_size(const struct iovec *parts, size_t count) {
	size_t size = 0;
	for (size_t i = 0; i < count; i++)
		size += parts[i].iov_len;
	return size;
}

// await_turn returns 0 if the transfer is to be tried again.
static long await_turn(const struct file *f, int flags, int64_t deadline) {
	if (f->flags & O_NONBLOCK || flags & MSG_DONTWAIT || deadline <= now) {
		note_poll();
		return -EAGAIN;
	}
	if (await_files(deadline) != INTERRUPTED)
		return 0;
	return interruption(deadline);
}

static long read_into(struct file *f, char *to, size_t size, int flags) {
	int64_t deadline = f->read_timeout ? now + f->read_timeout : NEVER;
	bool wants_all = flags & MSG_WAITALL && !(flags & MSG_PEEK);
	size_t done = 0;
	long result;
	do {
		while ((result = f->type->read(f, to + done, size - done, flags & MSG_PEEK)) == -EAGAIN)
			if ((result = await_turn(f, flags, deadline)) < 0)
				break;
	} while (result > 0 && (done += result) < size && wants_all);
	return done > 0 ? (long)done : result;
}

static long write_from(struct file *f, const char *data, size_t size, int flags) {
	int64_t deadline = f->write_timeout ? now + f->write_timeout : NEVER;
	size_t done = 0;
	long result;
	do {
		while ((result = f->type->write(f, data + done, size - done)) == -EAGAIN)
			if ((result = await_turn(f, flags, deadline)) < 0)
				break;
	} while (result > 0 && (done += result) < size);
	if (result == -EPIPE && !(flags & MSG_NOSIGNAL))
		signal_thread(current, own_signal(SIGPIPE, SI_USER));
	return done > 0 ? (long)done : result;
}

long read_file(struct file *f, const struct iovec *parts, size_t count, int flags) {
	if (!f || (f->flags & O_ACCMODE) == O_WRONLY)
		return -EBADF;
	if (!f->type->read)
		return -EINVAL;
	size_t size = total_size(parts, count);
	if (size == 0)
		return 0;
	char *joined = count == 1 ? parts->iov_base : allocate(size);
	f->references++;
	long result = read_into(f, joined, size, flags);
	release_file(f);
	if (count == 1)
		return result;
	for (long i = 0, at = 0; at < result; at += parts[i++].iov_len)
		memcpy(parts[i].iov_base, joined + at, MIN(parts[i].iov_len, (size_t)(result - at)));
	deallocate(joined);
	return result;
}

long write_file(struct file *f, const struct iovec *parts, size_t count, int flags) {
	if (!f || (f->flags & O_ACCMODE) == O_RDONLY)
		return -EBADF;
	if (!f->type->write)
		return -EINVAL;
	size_t size = total_size(parts, count);
	if (size == 0)
		return 0;
	struct buffer joined = {0};
	for (size_t i = 0; count > 1 && i < count; i++)
		append(&joined, parts[i].iov_base, parts[i].iov_len);
	f->references++;
	long result = write_from(f, count == 1 ? parts->iov_base : joined.data, size, flags);
	release_file(f);
	deallocate(joined.data);
	return result;
}

long transfer_call(const struct call *c) {
	const union argument *a = c->a;
	switch (c->number) {
	case SYS_read:
		return read_file(file_at(a[0].i), &(struct iovec){a[1].p, a[2].size}, 1, 0);
	case SYS_readv:
		return read_file(file_at(a[0].i), a[1].p, a[2].i, 0);
	case SYS_write:
		return write_file(file_at(a[0].i), &(struct iovec){a[1].p, a[2].size}, 1, 0);
	case SYS_writev:
		return write_file(file_at(a[0].i), a[1].p, a[2].i, 0);
	}
	return UNHANDLED;
}
