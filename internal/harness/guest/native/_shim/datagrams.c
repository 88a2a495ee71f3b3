// Datagram sockets. Any name server answers at once, and all other datagrams are lost.
#include "sockets.h"
#include <sys/ioctl.h>

#define DNS_PORT 53

static uint16_t next_size(const struct socket *s) {
	uint16_t size = 0;
	peek(&s->inbox, 0, &size, sizeof size);
	return size;
}

static long read_datagram(struct file *f, void *to, size_t size, bool peeking) {
	struct socket *s = (struct socket *)f;
	uint16_t whole = next_size(s);
	if (whole == 0)
		return -EAGAIN;
	size = peek(&s->inbox, sizeof whole, to, MIN(size, whole));
	if (!peeking)
		drop_front(&s->inbox, sizeof whole + whole);
	return size;
}

static long write_datagram(struct file *f, const void *data, size_t size) {
	struct socket *s = (struct socket *)f;
	struct buffer reply = {0};
	if (s->peer.sin_port == htons(DNS_PORT))
		answer_query(data, size, &reply);
	if (reply.data) {
		uint16_t whole = reply.size;
		append(&s->inbox, &whole, sizeof whole);
		append(&s->inbox, reply.data, reply.size);
		deallocate(reply.data);
		file_changed(f);
	}
	return size;
}

static int datagram_events(struct file *f) { return POLLOUT | (next_size((struct socket *)f) ? POLLIN : 0); }

static long control_datagram(struct file *f, unsigned request, void *argument) {
	if (request != FIONREAD)
		return describe_interfaces(request, argument);
	*(int *)argument = next_size((struct socket *)f);
	return 0;
}

static void close_datagram(struct file *f) { deallocate(((struct socket *)f)->inbox.data); }

const struct file_type datagram_socket = {
	S_IFSOCK, read_datagram, write_datagram, datagram_events, control_datagram, .close = close_datagram,
};
