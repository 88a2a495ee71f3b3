// Reading clocks, and sleeping. Every reading of the wall clock is the simulator's, whoever makes it.
#include "callers.h"
#include <sys/resource.h>
#include <sys/times.h>

#define DAY (86400 * SECOND)
#define LONGEST_TIMEOUT_SECONDS (1L << 40)

// No time passes between two requests, so one reading of the wall clock would do. But a program that has loaded more code
// asks again, which lets the simulator share a boot up to the reading that matters (lockstep/bracket.go).
#define READS_PER_READING 64

uint64_t file_reads;

// The monotonic clock starts at one second, because programs take 0 for "never". They also seed generators
// with it, so each process has a phase of its own. That is in nanoseconds, below the resolution of any timer.
static int64_t uptime_at_start = SECOND, phase;

void start_clocks(void) {
	phase = clock_seed % 1000;
	// java.util.Random hardly mixes its seed, so close ones would begin with almost the same number.
	if (is_java())
		uptime_at_start = DAY + clock_seed / 1000 % (100 * DAY / SECOND) * SECOND;
}

int64_t wall_time(void) {
	static int64_t wall;
	static uint64_t read_at = UINT64_MAX;
	if (read_at != requests || file_reads >= READS_PER_READING) {
		file_reads = 0;
		begin_request("wall");
		send_request();
		const char *value = answer_field("wall");
		wall = value ? atol(value) : 0;
		read_at = requests;
	}
	return wall;
}

static bool is_wall_clock(clockid_t clock) { return clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE || clock == CLOCK_TAI; }

bool is_cpu_clock(clockid_t clock) { return clock < 0 || clock == CLOCK_PROCESS_CPUTIME_ID || clock == CLOCK_THREAD_CPUTIME_ID; }

// monotonic_start returns what a clock other than the wall clock would read if now were 0. Boot time also counts suspensions.
static int64_t monotonic_start(clockid_t clock) {
	if (clock != CLOCK_BOOTTIME && clock != CLOCK_BOOTTIME_ALARM)
		return uptime_at_start;
	begin_request("suspended");
	send_request();
	const char *value = answer_field("suspended");
	return uptime_at_start + (value ? atol(value) : 0);
}

// A negative ID, as from pthread_getcpuclockid, has this flag for a thread, and above it the complement of its ID or of 0.
#define THREAD_CLOCK 4

// cpu_time passes only in busy loops, because computing takes no time.
static int64_t cpu_time(clockid_t clock) {
	if (clock == CLOCK_PROCESS_CPUTIME_ID || (clock < 0 && !(clock & THREAD_CLOCK)))
		return process_cpu_time;
	int id = clock < 0 ? ~clock >> 3 : 0;
	const struct thread *t = id ? find_thread(id) : current;
	return t ? t->cpu_time : 0;
}

static int64_t read_clock(clockid_t clock) {
	note_poll();
	if (is_cpu_clock(clock))
		return cpu_time(clock);
	return is_wall_clock(clock) ? wall_time() : monotonic_start(clock) + now;
}

int64_t microseconds(const struct timespec *t) { return MIN(t->tv_sec, LONGEST_TIMEOUT_SECONDS) * SECOND + (t->tv_nsec + 999) / 1000; }

struct timespec to_timespec(int64_t time) { return (struct timespec){time / SECOND, time % SECOND * 1000}; }

int64_t deadline_after(const struct timespec *timeout) { return timeout ? now + microseconds(timeout) : NEVER; }

int64_t deadline_at(clockid_t clock, const struct timespec *moment) {
	if (!moment)
		return NEVER;
	if (!is_wall_clock(clock))
		return microseconds(&(struct timespec){moment->tv_sec, moment->tv_nsec - phase}) - monotonic_start(clock);
	int64_t left = microseconds(moment) - wall_time(); // This can advance now.
	return now + left;
}

static struct timespec to_reading(clockid_t clock, int64_t time) {
	struct timespec reading = to_timespec(time);
	if (!is_wall_clock(clock) && !is_cpu_clock(clock))
		reading.tv_nsec += phase;
	return reading;
}

// This replaces the C library's function. It spares the most frequent reading a signal.
EXPORT int clock_gettime(clockid_t clock, struct timespec *time) {
	if (clock != CLOCK_MONOTONIC || !take_free_poll())
		return syscall(SYS_clock_gettime, clock, time);
	*time = to_reading(clock, uptime_at_start + now);
	return 0;
}

static long sleep_until(int64_t deadline, struct timespec *left) {
	if (deadline <= now)
		note_poll();
	enum wake_reason reason;
	while ((reason = block(deadline)) == WOKEN)
		;
	if (reason == TIMED_OUT || deadline <= now)
		return 0;
	if (left)
		*left = to_timespec(deadline - now);
	return -EINTR;
}

static long sleep_on(clockid_t clock, bool absolute, const struct timespec *time, struct timespec *left) {
	if (time->tv_sec < 0 || time->tv_nsec < 0 || time->tv_nsec >= 1000 * SECOND)
		return -EINVAL;
	if (!absolute)
		return sleep_until(deadline_after(time), left);
	long result;
	do // The wall clock may have jumped back meanwhile.
		result = sleep_until(deadline_at(clock, time), NULL);
	while (result == 0 && deadline_at(clock, time) > now);
	return result;
}

long clock_call(const struct call *c) {
	const union argument *a = c->a;
	int64_t time;
	switch (c->number) {
	case SYS_clock_gettime:
		*(struct timespec *)a[1].p = to_reading(a[0].i, read_clock(a[0].i));
		return 0;
	case SYS_gettimeofday:
		time = read_clock(CLOCK_REALTIME);
		if (a[0].p)
			*(struct timeval *)a[0].p = (struct timeval){time / SECOND, time % SECOND};
		if (a[1].p)
			memset(a[1].p, 0, 2 * sizeof(int));
		return 0;
	case SYS_time:
		time = read_clock(CLOCK_REALTIME) / SECOND;
		if (a[0].p)
			*(time_t *)a[0].p = time;
		return time;
	case SYS_times:
		time = read_clock(CLOCK_MONOTONIC);
		if (a[0].p)
			*(struct tms *)a[0].p = (struct tms){.tms_utime = process_cpu_time / (SECOND / HZ)};
		return time / (SECOND / HZ);
	case SYS_getrusage:
		time = a[0].i == RUSAGE_CHILDREN ? 0 : read_clock(a[0].i == RUSAGE_THREAD ? CLOCK_THREAD_CPUTIME_ID : CLOCK_PROCESS_CPUTIME_ID);
		*(struct rusage *)a[1].p = (struct rusage){.ru_utime = {time / SECOND, time % SECOND}};
		return 0;
	case SYS_clock_getres:
		if (a[1].p)
			*(struct timespec *)a[1].p = to_timespec(1);
		return 0;
	case SYS_nanosleep:
		return sleep_on(CLOCK_MONOTONIC, false, a[0].p, a[1].p);
	case SYS_clock_nanosleep:
		return sleep_on(a[0].i, a[1].i & TIMER_ABSTIME, a[2].p, a[3].p);
	case SYS_pause:
		return sleep_until(NEVER, NULL);
	}
	return UNHANDLED;
}
