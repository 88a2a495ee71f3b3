// The socket to the simulator. lockstep/protocol.go defines the messages, and lockstep/fork_linux.go the forks.
#include "shim.h"
#include <sched.h>
#include <stdarg.h>
#include <sys/socket.h>

int64_t now;
uint64_t requests;

enum { BATCH_SIZE = 1 << 16 };

static struct buffer request, batch;
static bool may_batch;
// The size is fixed, so that the way in which an answer is split cannot affect the layout of memory.
static char answer[4 << 20];
static const char base64[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";

static _Noreturn void vanish(void) {
	for (;;)
		real(SYS_exit_group, EXIT_FAILURE);
}

static void send_all(const char *text, size_t size) {
	while (size > 0) {
		long sent = real(SYS_sendto, CHANNEL_FD, text, size, MSG_NOSIGNAL);
		if (sent < 0)
			vanish();
		text += sent;
		size -= sent;
	}
}

// fork_onto starts a copy that awaits the same answer on another socket. Like this process, it is a child of the
// simulator. Neither of the two may keep a trace of the fork, or snapshots would change results.
static void fork_onto(int socket) {
	long pid = real(SYS_clone, CLONE_PARENT | SIGCHLD);
	if (pid == 0) {
		if (real(SYS_dup2, socket, CHANNEL_FD) < 0)
			vanish();
		trap_system_calls();
	} else {
		char line[24];
		send_all(line, snprintf(line, sizeof line, "%ld\n", pid));
	}
	real(SYS_close, socket);
}

static void receive_line(void) {
	size_t size = 0;
	while (size == 0 || answer[size - 1] != '\n') {
		union {
			struct cmsghdr header;
			char space[CMSG_SPACE(sizeof(int))];
		} control = {0};
		struct iovec rest = {answer + size, sizeof answer - size - 1};
		struct msghdr message = {.msg_iov = &rest, .msg_iovlen = 1, .msg_control = &control, .msg_controllen = sizeof control};
		long got = real(SYS_recvmsg, CHANNEL_FD, &message);
		if (got <= 0)
			vanish();
		if (message.msg_controllen > 0) {
			int socket;
			memcpy(&socket, CMSG_DATA(&control.header), sizeof socket);
			fork_onto(socket);
		} else {
			size += got;
		}
	}
	answer[size] = 0;
}

void receive_start(void) { receive_line(); }

static void print_batch(void) {
	size_t size = batch.size;
	if (size == 0)
		return;
	batch.size = 0;
	begin_request("print");
	add_bytes(batch.data, size);
	send_request();
}

bool add_to_batch(const char *output, size_t size) {
	static const char marker[] = "lock: ";
	if (!may_batch || size == 0 || output[size - 1] != '\n' || memmem(output, size, marker, strlen(marker)))
		return false;
	append(&batch, output, size);
	if (batch.size >= BATCH_SIZE)
		print_batch();
	return true;
}

void begin_request(const char *op) {
	end_if_probe();
	print_batch();
	send_closes();
	request.size = 0;
	add_json("{\"op\":\"%s\"", op);
}

// The result must be short. Text of any length goes through add_string.
void add_json(const char *format, ...) {
	char text[128];
	va_list values;
	va_start(values, format);
	vsnprintf(text, sizeof text, format, values);
	va_end(values);
	append(&request, text, strlen(text));
}

void add_raw(const struct buffer *json) { append(&request, json->data, json->size); }

void add_string(const char *name, const char *text) {
	add_json("\"%s\":\"", name);
	for (; *text; text++) {
		if ((unsigned char)*text < ' ' || *text == '"' || *text == '\\')
			add_json("\\u%04x", *text);
		else
			append(&request, text, 1);
	}
	add_json("\"");
}

void add_bytes(const void *data, size_t size) { add_named_bytes("data", data, size); }

void add_named_bytes(const char *name, const void *data, size_t size) {
	const unsigned char *b = data;
	add_json(",\"%s\":\"", name);
	for (size_t i = 0; i < size; i += 3) {
		unsigned group = b[i] << 16 | (i + 1 < size ? b[i + 1] << 8 : 0) | (i + 2 < size ? b[i + 2] : 0);
		char digits[4];
		for (size_t k = 0; k < sizeof digits; k++)
			digits[k] = i + k <= size ? base64[group >> (18 - 6 * k) & 63] : '=';
		append(&request, digits, sizeof digits);
	}
	add_json("\"");
}

void send_request(void) {
	add_json("}\n");
	send_all(request.data, request.size);
	receive_line();
	const char *time = answer_field("now");
	if (!time)
		vanish();
	now = atol(time);
	may_batch = answer_field("batch");
	requests++;
}

// An aside takes no time and allocates nothing. lockstep/aside.go says what it is for.
size_t ask_aside(const char *question, char *to, size_t room) {
	end_if_probe();
	send_all("?", 1);
	send_all(question, strlen(question));
	send_all("\n", 1);
	receive_line();
	size_t size = MIN(room, strlen(answer) - 1);
	memcpy(to, answer, size);
	return size;
}

// Messages are compact, their names are unique, and a quote inside a string is escaped, so a search cannot go wrong.
const char *answer_field(const char *name) {
	char key[32];
	int length = snprintf(key, sizeof key, "\"%s\":", name);
	const char *at = strstr(answer, key);
	return at ? at + length : NULL;
}

bool answer_is(const char *name, const char *text) {
	const char *value = answer_field(name);
	return value && has_prefix(value + 1, text) && value[1 + strlen(text)] == '"';
}

void take_bytes(const char *name, struct buffer *to) {
	const char *at = answer_field(name), *digit;
	unsigned group = 0, bits = 0;
	while (at && (digit = memchr(base64, *++at, 64))) {
		group = group << 6 | (digit - base64);
		if ((bits += 6) >= 8) {
			bits -= 8;
			append(to, &(char){group >> bits}, 1);
		}
	}
}

void exit_process(int code, bool crashed) {
	begin_request("exit");
	add_json(",\"code\":%d,\"crashed\":%s", code, crashed ? "true" : "false");
	send_request();
	vanish();
}
