// Pipes and socket pairs.
#include "sockets.h"
#include <sys/ioctl.h>

#define CAPACITY 65536

struct end {
	struct file file;
	// other is NULL once it is closed.
	struct end *other;
	struct buffer inbox;
	// sealed means that nothing more will arrive in the inbox.
	bool sealed;
};

static long read_end(struct file *f, void *to, size_t size, bool peeking) {
	struct end *e = (struct end *)f;
	if (e->inbox.size == 0)
		return e->sealed ? 0 : -EAGAIN;
	size = peek(&e->inbox, 0, to, size);
	if (!peeking) {
		drop_front(&e->inbox, size);
		if (e->other)
			file_changed(&e->other->file);
	}
	return size;
}

static long write_end(struct file *f, const void *data, size_t size) {
	struct end *to = ((struct end *)f)->other;
	if (!to || to->sealed)
		return -EPIPE;
	size_t room = CAPACITY - to->inbox.size;
	if (room < MIN(size, PIPE_BUF))
		return -EAGAIN;
	append(&to->inbox, data, MIN(size, room));
	file_changed(&to->file);
	return MIN(size, room);
}

static bool has_room(const struct end *e) { return !e->other || CAPACITY - e->other->inbox.size >= PIPE_BUF; }

static int pipe_events(struct file *f) {
	struct end *e = (struct end *)f;
	if ((f->flags & O_ACCMODE) == O_RDONLY)
		return (e->inbox.size > 0 ? POLLIN : 0) | (e->other ? 0 : POLLHUP);
	return (has_room(e) ? POLLOUT : 0) | (e->other ? 0 : POLLERR);
}

static int pair_events(struct file *f) {
	struct end *e = (struct end *)f;
	int input = e->sealed ? POLLIN | POLLRDHUP : e->inbox.size > 0 ? POLLIN : 0;
	return input | (has_room(e) ? POLLOUT : 0) | (e->sealed && (!e->other || e->other->sealed) ? POLLHUP : 0);
}

static long control_end(struct file *f, unsigned request, void *argument) {
	if (request != FIONREAD)
		return -ENOTTY;
	*(int *)argument = ((struct end *)f)->inbox.size;
	return 0;
}

static void seal(struct end *e) {
	if (e) {
		e->sealed = true;
		file_changed(&e->file);
	}
}

static void close_end(struct file *f) {
	struct end *e = (struct end *)f;
	if (e->other)
		e->other->other = NULL;
	seal(e->other);
	deallocate(e->inbox.data);
}

static const struct file_type pipe_end = {S_IFIFO, read_end, write_end, pipe_events, control_end, .close = close_end};
const struct file_type socket_pair = {S_IFSOCK, read_end, write_end, pair_events, control_end, .close = close_end};

long shut_down_pair(struct file *f, int how) {
	if (how != SHUT_WR)
		seal((struct end *)f);
	if (how != SHUT_RD)
		seal(((struct end *)f)->other);
	return 0;
}

static long create_ends(int *fds, const struct file_type *type, int flags) {
	struct end *first = allocate(sizeof *first), *second = allocate(sizeof *second);
	flags &= O_NONBLOCK | O_CLOEXEC;
	first->other = second;
	second->other = first;
	fds[0] = install_file(&first->file, type, flags | (type == &pipe_end ? O_RDONLY : O_RDWR));
	fds[1] = install_file(&second->file, type, flags | (type == &pipe_end ? O_WRONLY : O_RDWR));
	return 0;
}

long pipe_call(const struct call *c) {
	switch (c->number) {
	case SYS_pipe:
		return create_ends(c->a[0].p, &pipe_end, 0);
	case SYS_pipe2:
		return create_ends(c->a[0].p, &pipe_end, c->a[1].i);
	case SYS_socketpair:
		if ((c->a[1].i & SOCKET_TYPE_MASK) != SOCK_STREAM)
			unsupported("a socket pair for datagrams");
		return create_ends(c->a[3].p, &socket_pair, c->a[1].i);
	}
	return UNHANDLED;
}
