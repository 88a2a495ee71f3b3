// Standard input, output and error, and the files under /dev.
#include "processes.h"
#include <asm/termbits.h>
#include <sys/ioctl.h>

static long read_nothing(struct file *f, void *to, size_t size, bool peeking) {
	(void)f, (void)to, (void)size, (void)peeking;
	return 0;
}

static long read_zeros(struct file *f, void *to, size_t size, bool peeking) {
	(void)f, (void)peeking;
	memset(to, 0, size);
	return size;
}

static long read_random(struct file *f, void *to, size_t size, bool peeking) {
	(void)f, (void)peeking;
	fill_random(to, size);
	return size;
}

static long discard(struct file *f, const void *data, size_t size) {
	(void)f, (void)data;
	return size;
}

static long print(struct file *f, const void *data, size_t size) {
	(void)f;
	if (add_to_batch(data, size))
		return size;
	struct caller from = find_caller(ON_PRINT);
	begin_request("print");
	add_bytes(data, size);
	add_caller(&from);
	send_request();
	return size;
}

static int output_events(struct file *f) {
	(void)f;
	return POLLOUT;
}

// The output is a terminal, so that a marker is not held back in a buffer. Node.js has none, and would add colours.
static long control_output(struct file *f, unsigned request, void *argument) {
	(void)f;
	if ((request != TCGETS && request != TCGETS2) || is_node)
		return -ENOTTY;
	memset(argument, 0, request == TCGETS ? sizeof(struct termios) : sizeof(struct termios2));
	return 0;
}

static const struct file_type null = {S_IFCHR, .read = read_nothing, .write = discard};
static const struct file_type zeros = {S_IFCHR, .read = read_zeros, .write = discard};
static const struct file_type randomness = {S_IFCHR, .read = read_random, .write = discard};
static const struct file_type output = {S_IFCHR, .read = read_nothing, .write = print, .events = output_events, .control = control_output};

static const struct file_type *device_at(const char *path) {
	static const struct {
		const char *path;
		const struct file_type *type;
	} devices[] = {
		{"/dev/null", &null},  {"/dev/zero", &zeros},    {"/dev/random", &randomness}, {"/dev/urandom", &randomness},
		{"/dev/stdin", &null}, {"/dev/stdout", &output}, {"/dev/stderr", &output},
		{"/dev/fd/1", &output}, {"/dev/fd/2", &output}, {"/dev/locksim", &caller_device},
	};
	for (size_t i = 0; i < COUNT(devices); i++)
		if (!strcmp(path, devices[i].path))
			return devices[i].type;
	return NULL;
}

bool is_device(const char *path) { return device_at(path); }

bool is_null_device(const struct file *f) { return f->type == &null; }

// stream_at returns the standard descriptor that a path stands for, or -1.
static int stream_at(const char *path) {
	if (device_at(path) == &output)
		return strcmp(path, "/dev/stdout") && strcmp(path, "/dev/fd/1") ? STDERR_FILENO : STDOUT_FILENO;
	return strcmp(path, "/dev/stdin") ? -1 : STDIN_FILENO;
}

long open_device(const char *path, int flags) {
	if (is_subprocess && stream_at(path) >= 0)
		return duplicate_descriptor(stream_at(path), 0, flags & O_CLOEXEC);
	return install_file(allocate(sizeof(struct file)), device_at(path), flags);
}

void start_devices(void) {
	open_device("/dev/stdin", O_RDONLY);
	open_device("/dev/stdout", O_WRONLY);
	open_device("/dev/stderr", O_WRONLY);
}
