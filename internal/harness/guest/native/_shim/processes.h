// Other processes. A copy is always one process: it turns into the worker that it forks, or has the simulator run a command.
#pragma once
#include "callers.h"

#define STANDARD_STREAMS 3
#define MAX_WORDS_SIZE (512 << 10)

// A command is what a process has passed to execve, with all that the new program inherits. It holds no memory of its own.
struct command {
	char path[PATH_MAX], folder[PATH_MAX];
	// Each word ends with a zero byte.
	struct words {
		size_t size;
		char text[MAX_WORDS_SIZE];
	} arguments, environment;
	// A stream is NULL if it is closed or /dev/null.
	struct file *streams[STANDARD_STREAMS];
	// inherited marks the further descriptors that stay open.
	bool inherited[MAX_DESCRIPTORS];
};

// commands.c

// describe_command takes a call of execve, and fails as that would.
long describe_command(const struct call *c, struct command *to);
void add_command(const struct command *command);

// forks.c

void report_missing(const char *path, const struct caller *from);

// probe.c

// An intent is what the child of a fork does first.
enum intent { RUNS_OWN_CODE, STARTS_COMMAND, MISSES_COMMAND, REDIRECTS_COMMAND };

struct probe {
	enum intent intent;
	// error is the result of execve, if the command is missing.
	long error;
	struct command command;
};

// probe_child returns NULL in the child. The parent gets memory from allocate.
struct probe *probe_child(void);

// children.c

int new_process_id(void);
void forget_children(void);
// start_child returns the ID of the process.
long start_child(const struct command *command, const struct caller *from);
// replace_process runs a command in place of this process, and exits as that does.
_Noreturn void replace_process(const struct command *command);

// subprocess.c

// is_subprocess means that this process runs a command for another.
extern bool is_subprocess;
// start_subprocess does nothing in any other process.
void start_subprocess(void);

// static.c

// run_static_program returns only if the start names none. It takes the argument list that the kernel has put on the stack.
void run_static_program(char **arguments);
