// fork, in all its forms. The child is a command, the first worker of a server, or refused.
#include "processes.h"
#include "sockets.h"
#include <sched.h>

// A new worker has yet to look for a client.
static enum { ORIGINAL, NEW_WORKER, SERVING_WORKER } role;

pid_t __fork(void);

// This wraps the C library's function. That holds the locks of malloc during the system call, and a walk of the stack may need them.
EXPORT pid_t fork(void) {
	struct caller from = find_caller(ON_SEND);
	current->forker = &from;
	pid_t pid = __fork();
	current->forker = NULL;
	return pid;
}

// A command that is missing here may well exist in production.
void report_missing(const char *path, const struct caller *from) {
	char what[NAME_MAX];
	snprintf(what, sizeof what, "the missing command %s", basename(path));
	report_refusal(what, "install it, and pass its folder in --env PATH=...", from);
}

// enter_child makes the system call return as in a new process.
static long enter_child(const struct call *c) {
	parent_id = process_id;
	current->id = process_id = new_process_id();
	current->next = NULL;
	threads = current;
	forget_children();
	disarm_signal_timers();
	if (c->number == SYS_clone && c->a[0].n & CLONE_CHILD_SETTID)
		*(int *)c->a[3].p = process_id;
	if (c->number == SYS_clone && c->a[1].p)
		c->context->uc_mcontext.gregs[REG_RSP] = c->a[1].n;
	return 0;
}

// is_unserved reports whether a socket has an address for clients, and the process has never looked for one.
static bool is_unserved(const struct socket *s) {
	bool is_bound = s->local.sin_port != 0 || s->path[0] != 0;
	return s->listening ? !s->watched : is_bound && !s->connection;
}

// A master opens a port and leaves it to its children. A worker inherits such a port, but its own children are only helpers.
static bool is_master(void) {
	if (role != ORIGINAL || is_subprocess)
		return false;
	for (int fd = 0; fd < MAX_DESCRIPTORS; fd++) {
		const struct socket *s = file_of_type(fd, &stream_socket);
		if (s && is_unserved(s))
			return true;
	}
	return false;
}

// The master never runs again, but it keeps its pipes and connections open: workers take the end of a pipe for its death.
static long become_worker(const struct call *c) {
	begin_request("worker");
	send_request();
	role = NEW_WORKER;
	for (int fd = 0; fd < MAX_DESCRIPTORS; fd++) {
		struct file *f = file_at(fd);
		if (f && !(f->type == &stream_socket && is_unserved((struct socket *)f)))
			f->references++;
	}
	return enter_child(c);
}

void note_watch(struct socket *listener) {
	listener->watched = true;
	if (role == NEW_WORKER)
		role = SERVING_WORKER;
}

static long act_on(const struct probe *child, const struct call *c, const struct caller *from) {
	if (child->intent == STARTS_COMMAND)
		return start_child(&child->command, from);
	if (child->intent == MISSES_COMMAND) {
		report_missing(child->command.path, from);
		return child->error;
	}
	if (child->intent == REDIRECTS_COMMAND) {
		report_refusal("a subprocess that is redirected to a file", "give it pipes, or replace it with a stub", from);
		return -EACCES;
	}
	bool shares_memory = c->number == SYS_vfork || (c->number == SYS_clone && c->a[0].n & CLONE_VM);
	if (!shares_memory && is_master())
		return become_worker(c);
	report_refusal("a forked subprocess", "do its work in the process itself, or in a thread", from);
	return -EACCES;
}

static long fork_process(const struct call *c) {
	struct caller from = current->forker ? *current->forker : find_caller(ON_SEND);
	struct probe *child = probe_child();
	if (!child)
		return enter_child(c);
	long result = act_on(child, c, &from);
	deallocate(child);
	return result;
}

long fork_call(const struct call *c) {
	// The child was only a helper, and the dropped parent had the work. A failure speaks for itself.
	if (c->number == SYS_exit_group && c->a[0].i == 0 && role == NEW_WORKER)
		unsupported("a fork whose child does not serve the program's port");
	bool forks = c->number == SYS_fork || c->number == SYS_vfork || (c->number == SYS_clone && !(c->a[0].n & CLONE_THREAD));
	return forks ? fork_process(c) : UNHANDLED;
}
