// A test program is a list of cases. Its argument selects one, and without one it prints their names.
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

// TICK is the distance in milliseconds between two events whose order is compared. It leaves room for a busy machine.
#define TICK 200
#define CASE(name) {#name, name}
// SHOW prints a call with its result or its error.
#define SHOW(call) show(#call, (long)(call))
#define MUST(condition) ((condition) ? (void)0 : (perror(#condition), exit(1)))

struct test_case {
	const char *name;
	void (*run)(void);
};

static inline void show(const char *call, long result) {
	if (result < 0)
		printf("%s fails with %s\n", call, strerrorname_np(errno));
	else
		printf("%s is %ld\n", call, result);
}

static inline struct timespec ticks(int n) { return (struct timespec){n * TICK / 1000, n * TICK % 1000 * 1000000L}; }

static inline struct timespec ticks_from_now(clockid_t clock, int n) {
	struct timespec t;
	clock_gettime(clock, &t);
	long nanoseconds = t.tv_nsec + ticks(n).tv_nsec;
	return (struct timespec){t.tv_sec + ticks(n).tv_sec + nanoseconds / 1000000000, nanoseconds % 1000000000};
}

static inline void sleep_ticks(int n) { usleep(n * TICK * 1000); }

static inline pthread_t spawn(void *(*run)(void *), void *argument) {
	pthread_t thread;
	MUST(pthread_create(&thread, NULL, run, argument) == 0);
	return thread;
}

static inline int poll_now(int fd) {
	struct pollfd p = {fd, POLLIN | POLLOUT, 0};
	return poll(&p, 1, 0) < 0 ? -1 : p.revents;
}

#define MAIN(...)                                                      \
	int main(int count, char **arguments) {                            \
		static const struct test_case cases[] = {__VA_ARGS__};         \
		for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {    \
			if (count < 2)                                             \
				puts(cases[i].name);                                   \
			else if (!strcmp(arguments[1], cases[i].name))             \
				cases[i].run();                                        \
		}                                                              \
		return 0;                                                      \
	}
