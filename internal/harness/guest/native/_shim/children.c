// The subprocesses of this process. The simulator runs each command to its end, in no time (lockstep/subprocess.go).
// A thread of the shim stands in for it here: that collects its input, delivers its output, and then exits for it.
#include "processes.h"
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/wait.h>

// Input has stalled after so many silent waits in a row. A single long one would also end during a pause of the process.
#define SILENT_WAITS 50
#define INPUT_WAIT (SECOND / 10)

static struct child {
	struct child *next;
	int id;
	enum { NEEDS_INPUT, REFUSED, HAS_OUTPUT, EXITED } state;
	// status has the format of wait4.
	int status;
	struct file *streams[STANDARD_STREAMS];
	struct buffer bytes[STANDARD_STREAMS];
} *children;

int new_process_id(void) {
	static int last;
	return last = MAX(last, process_id) + 1;
}

void forget_children(void) { children = NULL; }

static void take_result(struct child *k) {
	const char *code = answer_field("code");
	k->state = !answer_field("error") ? HAS_OUTPUT : answer_is("error", "EAGAIN") ? NEEDS_INPUT : REFUSED;
	k->status = k->state == REFUSED ? SIGKILL : W_EXITCODE(code ? atoi(code) : 0, 0);
	take_bytes("data", &k->bytes[STDOUT_FILENO]);
	take_bytes("stderr", &k->bytes[STDERR_FILENO]);
}

// collect_input reports whether it has reached the end. It stops beyond the simulator's limit, since a device has no end.
static bool collect_input(struct file *f, struct buffer *to) {
	enum { MAX_STREAM = 2 << 20 };
	char part[PIPE_BUF];
	for (int silent = 0; silent < SILENT_WAITS && to->size <= MAX_STREAM;) {
		long got = read_file(f, &(struct iovec){part, sizeof part}, 1, MSG_DONTWAIT);
		if (got > 0) {
			append(to, part, got);
			silent = 0;
		} else if (got != -EAGAIN) {
			return true;
		} else {
			for (int64_t deadline = now + INPUT_WAIT; now < deadline && !(file_events(f) & (POLLIN | POLLHUP));)
				await_files(deadline);
			silent++;
		}
	}
	return false;
}

static void feed(struct child *k) {
	struct buffer *input = &k->bytes[STDIN_FILENO];
	bool complete = collect_input(k->streams[STDIN_FILENO], input);
	begin_request("feed");
	add_json(",\"pid\":%d,\"complete\":%s", k->id, complete ? "true" : "false");
	add_bytes(input->data, input->size);
	send_request();
	take_result(k);
}

// deliver writes as much as fits, and reports whether it is done. Output that nobody can read any more is dropped.
static bool deliver(struct file *f, struct buffer *output) {
	long sent = write_file(f, &(struct iovec){output->data, output->size}, 1, MSG_DONTWAIT | MSG_NOSIGNAL);
	if (sent != -EAGAIN)
		drop_front(output, sent < 0 ? output->size : (size_t)sent);
	return output->size == 0;
}

static void transfer_streams(struct child *k) {
	if (k->state == NEEDS_INPUT)
		feed(k);
	for (;; await_files(NEVER)) {
		bool output_done = deliver(k->streams[STDOUT_FILENO], &k->bytes[STDOUT_FILENO]);
		if (deliver(k->streams[STDERR_FILENO], &k->bytes[STDERR_FILENO]) && output_done)
			return;
	}
}

static siginfo_t exit_signal(const struct child *k) {
	siginfo_t info = own_signal(SIGCHLD, WIFEXITED(k->status) ? CLD_EXITED : CLD_KILLED);
	info.si_pid = k->id;
	info.si_status = WIFEXITED(k->status) ? WEXITSTATUS(k->status) : WTERMSIG(k->status);
	return info;
}

static void stand_in(void *child) {
	struct child *k = child;
	transfer_streams(k);
	for (int fd = 0; fd < STANDARD_STREAMS; fd++) {
		deallocate(k->bytes[fd].data);
		if (k->streams[fd])
			release_file(k->streams[fd]);
	}
	k->state = EXITED;
	wake_file_waiters(false);
	signal_process(exit_signal(k));
}

// spawn returns NULL if the simulator refuses the command.
static struct child *spawn(const struct command *command, const struct caller *from) {
	struct child *k = allocate(sizeof *k);
	k->id = new_process_id();
	begin_request("spawn");
	add_json(",\"pid\":%d", k->id);
	add_command(command);
	add_caller(from);
	send_request();
	take_result(k);
	if (k->state == REFUSED) {
		deallocate(k);
		return NULL;
	}
	for (int fd = 0; fd < STANDARD_STREAMS; fd++) {
		k->streams[fd] = command->streams[fd];
		if (k->streams[fd])
			k->streams[fd]->references++;
	}
	return k;
}

long start_child(const struct command *command, const struct caller *from) {
	struct child *k = spawn(command, from), **end = &children;
	if (!k)
		return -EACCES;
	while (*end)
		end = &(*end)->next;
	*end = k;
	start_shim_thread(stand_in, k, from);
	return k->id;
}

void replace_process(const struct command *command) {
	struct child *k = spawn(command, &(struct caller){.actor = current->actor});
	if (!k)
		give_up("a subprocess has outlived the refusal of its command");
	current->mask = UINT64_MAX; // Its handlers are gone.
	transfer_streams(k);
	exit_process(WEXITSTATUS(k->status), false);
}

bool is_child(int id) {
	const struct child *k = children;
	while (k && k->id != id)
		k = k->next;
	return k;
}

// reap returns the ID of a child that has exited, and copies it. An ID that is not positive stands for any.
static long reap(int id, int options, struct child *reaped) {
	for (enum wake_reason reason = WOKEN;; reason = await_files(options & WNOHANG ? now : NEVER)) {
		for (struct child **link = &children; *link; link = &(*link)->next) {
			if ((id > 0 && (*link)->id != id) || (*link)->state != EXITED)
				continue;
			*reaped = **link;
			if (!(options & WNOWAIT)) {
				deallocate(*link);
				*link = reaped->next;
			}
			return reaped->id;
		}
		if (id > 0 ? !is_child(id) : !children)
			return -ECHILD;
		if (reason != WOKEN)
			return options & WNOHANG ? 0 : RESTART;
		note_poll();
	}
}

long child_call(const struct call *c) {
	const union argument *a = c->a;
	if (c->number != SYS_wait4 && c->number != SYS_waitid)
		return UNHANDLED;
	struct child reaped = {0};
	if (c->number == SYS_waitid) {
		long result = reap(a[0].i == P_PID ? a[1].i : -1, a[3].i, &reaped);
		if (result >= 0 && a[2].p)
			*(siginfo_t *)a[2].p = result > 0 ? exit_signal(&reaped) : (siginfo_t){0};
		return MIN(result, 0);
	}
	long result = reap(a[0].i, a[2].i, &reaped);
	if (result > 0 && a[1].p)
		*(int *)a[1].p = reaped.status;
	if (result > 0 && a[3].p)
		memset(a[3].p, 0, sizeof(struct rusage));
	return result;
}
