// A call of fork does not say what the child is for. So a real child runs for as long as it only arranges its descriptors and
// signals, as one does before execve. It leaves its intent in shared memory and is discarded, while the parent waits.
#include "processes.h"
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/wait.h>

// The simulator does not watch the child, so the kernel ends one that computes for so many seconds.
#define CPU_LIMIT 5

// report is NULL except in the child.
static struct probe *report;
static struct file *parents_files[MAX_DESCRIPTORS];

void end_if_probe(void) {
	while (report)
		real(SYS_exit_group, 0);
}

static void become_probe(struct probe *shared) {
	report = shared;
	real(SYS_close, CHANNEL_FD);
	trap_system_calls();
	struct rlimit limit = {CPU_LIMIT, CPU_LIMIT};
	real(SYS_setrlimit, RLIMIT_CPU, &limit); // It fails only if the limit is lower already.
	// None of these is freed, so an address stands for the same file in both processes.
	for (int fd = 0; fd < MAX_DESCRIPTORS; fd++) {
		parents_files[fd] = file_at(fd);
		if (parents_files[fd])
			parents_files[fd]->references++;
	}
}

struct probe *probe_child(void) {
	long shared = real(SYS_mmap, 0, sizeof *report, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1);
	if (shared <= 0)
		give_up("out of memory");
	long pid = real(SYS_clone, 0); // Its end sends no SIGCHLD, which would reach the program's handler.
	if (pid == 0) {
		become_probe((struct probe *)shared);
		return NULL;
	}
	if (pid < 0 || real(SYS_wait4, pid, 0, __WALL) < 0)
		give_up("the kernel refuses another process");
	// A snapshot must share no memory.
	struct probe *result = memcpy(allocate(sizeof *result), (void *)shared, sizeof *result);
	real(SYS_munmap, shared, sizeof *report);
	return result;
}

static bool is_parents(const struct file *f) {
	for (int fd = 0; fd < MAX_DESCRIPTORS; fd++)
		if (parents_files[fd] == f)
			return true;
	return false;
}

// A child that searches PATH goes on after a failure.
static long note_command(const struct call *c) {
	report->error = describe_command(c, &report->command);
	if (report->error < 0) {
		report->intent = MISSES_COMMAND;
		return report->error;
	}
	report->intent = STARTS_COMMAND;
	for (int fd = 0; fd < STANDARD_STREAMS; fd++)
		if (report->command.streams[fd] && !is_parents(report->command.streams[fd]))
			report->intent = REDIRECTS_COMMAND;
	end_if_probe();
	return 0;
}

// The child also ends at any request, and at any change of a file, which would be lost with it.
long probe_call(const struct call *c) {
	if (!report)
		return UNHANDLED;
	switch (c->number) {
	case SYS_execve:
		return note_command(c);
	case SYS_read: case SYS_readv: case SYS_pread64: case SYS_write: case SYS_writev: case SYS_pwrite64: case SYS_sendto:
	case SYS_sendmsg: case SYS_recvfrom: case SYS_recvmsg:
		// It may use a pipe of its own, as libuv does for a lock. One that reads a file is loading code.
		if (is_parents(file_at(c->a[0].i)) || path_of(c->a[0].i))
			end_if_probe();
		break;
	case SYS_clone: case SYS_fork: case SYS_vfork:
		end_if_probe();
	}
	return UNHANDLED;
}
