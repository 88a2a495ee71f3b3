// Stream sockets: connections to the simulated servers, listeners, and the connections that those accept.
#include "callers.h"
#include "java.h"
#include "sockets.h"
#include <netinet/tcp.h>
#include <sys/ioctl.h>

static struct socket *connected;
static int last_connection;
static int64_t refreshed_at;
// closed holds the numbers of the connections whose close is yet to be sent.
static struct buffer closed;

static void mark_readable(void) {
	char *at = (char *)answer_field("ready");
	if (!at)
		return;
	while (*at != ']') {
		int connection = strtol(at + 1, &at, 10);
		for (struct socket *s = connected; s; s = s->next_connected) {
			if (s->connection == connection) {
				s->readable = true;
				file_changed(&s->file);
			}
		}
	}
}

static void release(struct socket *s) {
	if (!s->released)
		append(&closed, &s->connection, sizeof s->connection);
	s->released = true;
}

void release_if_shut_down(struct socket *s) {
	if (s->connection && !s->listening && s->half_closed && s->ended)
		release(s);
}

// The simulation has no half-closed connections, so this hangs up for the servers that have replied. It reports whether one has.
static bool finish_shutdowns(void) {
	bool finished = false;
	for (struct socket *s = connected; s; s = s->next_connected) {
		if (s->half_closed && !s->ended && !s->accepted && !s->listening && (!s->awaits_reply || s->readable)) {
			look_for_hangup(&s->file);
			s->ended = s->peer_closed = finished = true;
			release(s);
			file_changed(&s->file);
		}
	}
	return finished;
}

void await_input(int64_t deadline) {
	if (deadline > now && finish_shutdowns())
		return;
	begin_request("wait");
	add_json(",\"timeout\":%ld,\"conns\":[", deadline == NEVER ? -1 : MAX(0, deadline - now));
	int listed = 0;
	for (struct socket *s = connected; s; s = s->next_connected)
		if (!s->readable && !s->ended)
			add_json("%s%d", listed++ ? "," : "", s->connection);
	add_json("]");
	add_loaded_classes();
	send_request();
	refreshed_at = now;
	mark_readable();
	if (answer_field("signal"))
		signal_process((siginfo_t){.si_signo = SIGTERM, .si_code = SI_USER}); // The sender is outside the container.
}

void refresh_connections(void) {
	if (refreshed_at != now)
		await_input(now);
}

static void begin_about(const struct socket *s, const char *op) {
	begin_request(op);
	add_json(",\"conn\":%d", s->connection);
}

static int answered_error(void) {
	if (!answer_field("error") || answer_is("error", "EOF") || answer_is("error", "EAGAIN"))
		return 0;
	if (answer_is("error", "ETIMEDOUT"))
		return ETIMEDOUT;
	return answer_is("error", "EPIPE") ? EPIPE : answer_is("error", "ECONNREFUSED") ? ECONNREFUSED : ECONNRESET;
}

static const struct {
	int level, name;
	char text[20];
} simulated_options[SIMULATED_OPTIONS] = {
	{SOL_SOCKET, SO_KEEPALIVE, "SO_KEEPALIVE"},
	{IPPROTO_TCP, TCP_KEEPIDLE, "TCP_KEEPIDLE"},
	{IPPROTO_TCP, TCP_KEEPINTVL, "TCP_KEEPINTVL"},
	{IPPROTO_TCP, TCP_KEEPCNT, "TCP_KEEPCNT"},
	{IPPROTO_TCP, TCP_USER_TIMEOUT, "TCP_USER_TIMEOUT"},
};

static void send_options(const struct socket *s) {
	if (!s->connection || s->listening || s->released || !s->has_options)
		return;
	begin_about(s, "setsockopt");
	for (int i = 0; i < SIMULATED_OPTIONS; i++)
		add_json("%s\"%s\":%d", i == 0 ? ",\"options\":{" : ",", simulated_options[i].text, s->options[i]);
	add_json("}");
	send_request();
}

void set_stream_option(struct socket *s, int level, int name, const void *value) {
	for (int i = 0; i < SIMULATED_OPTIONS; i++) {
		if (simulated_options[i].level == level && simulated_options[i].name == name) {
			memcpy(&s->options[i], value, sizeof s->options[i]);
			s->has_options = true;
			send_options(s);
		}
	}
}

static void enlist(struct socket *s) {
	s->connection = ++last_connection;
	s->next_connected = connected;
	connected = s;
}

static void open_at(struct socket *s, const char *op, const char *address) {
	enlist(s);
	begin_about(s, op);
	add_json(",");
	add_string("text", address);
	send_request();
}

void dial(struct socket *s, const char *address) {
	open_at(s, "dial", address);
	send_options(s);
	file_changed(&s->file);
}

void start_listening(struct socket *s, const char *address) {
	preload_classes();
	s->listening = true;
	open_at(s, "listen", address);
}

void accept_into(struct socket *s, struct socket *listener) {
	begin_request("accept");
	add_json(",\"listener\":%d,\"conn\":%d", listener->connection, last_connection + 1);
	send_request();
	listener->readable = false;
	s->accepted = true;
	enlist(s);
	mark_readable();
}

static void receive_more(struct socket *s) {
	begin_about(s, "read");
	send_request();
	take_bytes("data", &s->inbox);
	s->readable = s->awaits_reply = false;
	s->error = answered_error();
	s->broken = s->error;
	s->peer_closed = answer_is("error", "EOF");
	s->ended = s->broken || s->peer_closed;
	mark_readable();
}

// fetch fills an empty inbox. It is put off until the program asks, because the simulator takes it for the receipt of a reply.
static void fetch(struct socket *s) {
	if (s->inbox.size > 0 || s->ended || s->listening)
		return;
	refresh_connections();
	if (s->readable)
		receive_more(s);
}

void look_for_hangup(struct file *f) {
	struct socket *s = (struct socket *)f;
	while (f->type == &stream_socket && s->readable && !s->ended && !s->listening)
		receive_more(s);
}

int tcp_state(struct socket *s) {
	if (!s->connection || s->listening)
		return s->listening ? TCP_LISTEN : TCP_CLOSE;
	refresh_connections();
	look_for_hangup(&s->file);
	if (s->broken || (s->half_closed && s->ended))
		return TCP_CLOSE;
	return s->peer_closed ? TCP_CLOSE_WAIT : s->half_closed ? TCP_FIN_WAIT2 : TCP_ESTABLISHED;
}

static long read_stream(struct file *f, void *to, size_t size, bool peeking) {
	struct socket *s = (struct socket *)f;
	if (!s->connection || s->listening)
		return -ENOTCONN;
	size_t got = 0;
	do { // A short read tells an edge-triggered reader that nothing is left.
		fetch(s);
		size_t part = peek(&s->inbox, 0, (char *)to + got, size - got);
		got += part;
		if (peeking)
			break;
		drop_front(&s->inbox, part);
	} while (got < size && s->readable && !s->ended);
	if (got > 0)
		return got;
	int error = s->error;
	s->error = 0;
	return s->ended ? -error : -EAGAIN;
}

static long write_stream(struct file *f, const void *data, size_t size) {
	struct socket *s = (struct socket *)f;
	if (!s->connection || s->listening || s->half_closed)
		return -EPIPE;
	struct caller from = find_caller(ON_SEND);
	s->awaits_reply = true;
	begin_about(s, "write");
	add_bytes(data, size);
	add_caller(&from);
	send_request();
	return answered_error() ? -answered_error() : (long)size;
}

static int stream_events(struct file *f) {
	struct socket *s = (struct socket *)f;
	if (s->listening) {
		note_watch(s);
		return s->ended || s->readable ? POLLIN : 0;
	}
	if (!s->connection)
		return (s->ended ? POLLIN : 0) | POLLOUT | POLLHUP;
	int ending = !s->ended ? 0 : POLLIN | POLLRDHUP | (s->half_closed || s->broken ? POLLHUP : 0);
	return POLLOUT | (s->inbox.size > 0 || s->readable ? POLLIN : 0) | (s->error ? POLLERR : 0) | ending;
}

static long control_stream(struct file *f, unsigned request, void *argument) {
	struct socket *s = (struct socket *)f;
	if (request != FIONREAD)
		return describe_interfaces(request, argument);
	fetch(s);
	*(int *)argument = s->inbox.size;
	return 0;
}

static void close_stream(struct file *f) {
	struct socket *s = (struct socket *)f, **link = &connected;
	deallocate(s->inbox.data);
	if (!s->connection)
		return;
	while (*link != s)
		link = &(*link)->next_connected;
	*link = s->next_connected;
	release(s);
}

// A pool closes its connections in the order of a hash table, which can depend on the time of day.
void send_closes(void) {
	int *numbers = (int *)closed.data;
	size_t count = closed.size / sizeof *numbers;
	for (closed.size = 0; count > 0; count--) {
		int *lowest = numbers;
		for (size_t i = 1; i < count; i++)
			lowest = numbers[i] < *lowest ? &numbers[i] : lowest;
		begin_request("close");
		add_json(",\"conn\":%d", *lowest);
		send_request();
		*lowest = numbers[count - 1];
	}
}

const struct file_type stream_socket = {S_IFSOCK, read_stream, write_stream, stream_events, control_stream, .close = close_stream};
