// Subprocesses that only compute. Each case prints the same on Linux and in the simulation.
#include "cases.h"
#include <spawn.h>
#include <sys/wait.h>

static void show_command(const char *line) {
	char text[200];
	FILE *output = popen(line, "r");
	MUST(output);
	while (fgets(text, sizeof text, output))
		fputs(text, stdout);
	SHOW(pclose(output));
}

static void shell_has_output_and_a_status(void) { show_command("echo one; uname -s; exit 3"); }

static void pipeline_runs(void) { show_command("seq 5 | sort -r | env tr 1-5 a-e"); }

static void streams_keep_their_order_if_merged(void) { show_command("sh -c 'echo a; echo b >&2; echo c' 2>&1"); }

static void static_executable_runs(void) { show_command("/sbin/ldconfig -p | grep -c libc.so.6"); }

static void temporary_file_may_come_and_go(void) { show_command("seq 20000 | sort -S 64k -rn | sed -n 1p"); }

static void folder_and_environment_are_inherited(void) {
	MUST(chdir("/usr") == 0 && setenv("WORD", "\xff", 1) == 0);
	show_command("pwd; printenv WORD | od -An -tx1");
}

// More goes each way than a pipe holds.
static void converter_gets_input_after_its_start(void) {
	static char text[200000];
	int in[2], out[2], status;
	MUST(pipe2(in, O_CLOEXEC) == 0 && pipe2(out, O_CLOEXEC) == 0);
	pid_t child = fork();
	if (child == 0) {
		text[0] = 1;
		dup2(in[0], STDIN_FILENO);
		dup2(out[1], STDOUT_FILENO);
		execlp("sort", "sort", NULL);
		_exit(1);
	}
	SHOW(text[0]);
	close(in[0]);
	close(out[1]);
	SHOW(waitpid(child, &status, WNOHANG));
	SHOW(write(in[1], memset(text, 'a', sizeof text), sizeof text));
	close(in[1]);
	long size = 0;
	for (long got; (got = read(out[0], text, sizeof text)) > 0;)
		size += got;
	SHOW(size);
	SHOW(waitpid(child, &status, 0) == child);
	SHOW(status);
	SHOW(wait(NULL));
}

static void exit_is_signalled(void) {
	sigset_t set;
	siginfo_t info;
	pid_t child;
	sigemptyset(&set);
	sigaddset(&set, SIGCHLD);
	sigprocmask(SIG_BLOCK, &set, NULL);
	SHOW(posix_spawnp(&child, "absent", NULL, NULL, (char *[]){"absent", NULL}, environ));
	SHOW(posix_spawnp(&child, "false", NULL, NULL, (char *[]){"false", NULL}, environ));
	SHOW(sigwaitinfo(&set, &info));
	SHOW(waitid(P_PID, child, &info, WEXITED | WNOWAIT));
	SHOW(info.si_status);
	SHOW(wait(NULL) == child);
}

MAIN(CASE(shell_has_output_and_a_status), CASE(pipeline_runs), CASE(streams_keep_their_order_if_merged), CASE(static_executable_runs),
     CASE(temporary_file_may_come_and_go), CASE(folder_and_environment_are_inherited), CASE(converter_gets_input_after_its_start),
     CASE(exit_is_signalled))
