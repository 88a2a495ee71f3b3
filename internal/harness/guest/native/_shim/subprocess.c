// What differs in a process that runs a command for another one. It shares only its standard streams with that.
#include "processes.h"

bool is_subprocess;

struct stream {
	struct file file;
	int number;
};

static long read_input(struct file *f, void *to, size_t size, bool peeking) {
	static struct buffer input;
	static size_t offset;
	static bool fetched;
	(void)f, (void)peeking;
	if (!fetched) {
		begin_request("input");
		send_request();
		take_bytes("data", &input);
		fetched = true;
	}
	size = peek(&input, offset, to, size);
	offset += size;
	return size;
}

static long write_output(struct file *f, const void *data, size_t size) {
	begin_request("output");
	add_json(",\"conn\":%d", ((struct stream *)f)->number);
	add_bytes(data, size);
	send_request();
	return size;
}

static int stream_events(struct file *f) { return ((struct stream *)f)->number == STDIN_FILENO ? POLLIN : POLLOUT; }

static int refuse_events(struct file *f) { unsupported("the descriptor %d of its parent", ((struct stream *)f)->number); }

static long refuse_read(struct file *f, void *to, size_t size, bool peeking) {
	(void)to, (void)size, (void)peeking;
	return refuse_events(f);
}

static long refuse_write(struct file *f, const void *data, size_t size) {
	(void)data, (void)size;
	return refuse_events(f);
}

static const struct file_type standard_stream = {S_IFIFO, read_input, write_output, .events = stream_events};
static const struct file_type parents_file = {S_IFIFO, refuse_read, refuse_write, .events = refuse_events};

static void install_stream(int number, const struct file_type *type, int access) {
	struct stream *s = allocate(sizeof *s);
	*s = (struct stream){{.type = type, .flags = access, .changes = 1}, number};
	assign_descriptor(number, &s->file, false);
}

static void install_inherited(void) {
	char *at = (char *)answer_field("inherited");
	if (!at)
		return;
	while (*at != ']')
		install_stream(strtol(at + 1, &at, 10), &parents_file, O_RDWR);
}

void start_subprocess(void) {
	is_subprocess = answer_field("command");
	if (!is_subprocess)
		return;
	for (int fd = 0; fd < STANDARD_STREAMS; fd++)
		install_stream(fd, &standard_stream, fd == STDIN_FILENO ? O_RDONLY : O_WRONLY);
	install_inherited();
	struct buffer changed = {0};
	take_bytes("changed", &changed);
	for (size_t at = 0; at < changed.size; at += strlen(changed.data + at) + 1)
		mark_foreign(changed.data + at);
}

// Its parent would not see them. Temporary files that are gone again do no harm.
static void refuse_changed_files(void) {
	struct buffer changed = {0};
	list_changes(&changed, false);
	if (changed.size > 0)
		unsupported("write access to the file %s", changed.data);
}

long subprocess_call(const struct call *c) {
	if (!is_subprocess)
		return UNHANDLED;
	switch (c->number) {
	case SYS_execve: {
		struct command *command = allocate(sizeof *command);
		long result = describe_command(c, command);
		if (result == 0) {
			refuse_changed_files();
			replace_process(command);
		}
		deallocate(command);
		return result;
	}
	case SYS_exit_group:
		refuse_changed_files();
		break;
	case SYS_flock:
		unsupported("a file lock");
	case SYS_kill:
		if (c->a[0].i != process_id && !is_child(c->a[0].i))
			unsupported("a signal to another process");
		break;
	}
	return UNHANDLED;
}
