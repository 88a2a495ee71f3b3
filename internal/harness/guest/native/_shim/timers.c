// Timers that send a signal or make a descriptor readable. Those on CPU clocks never fire, because computing takes no time.
#include "files.h"
#include <sys/time.h>
#include <sys/timerfd.h>

struct timer {
	struct file file; // Only for a timerfd.
	struct timer *next;
	int id;
	clockid_t clock;
	// deadline is NEVER while it is disarmed, and interval 0 if it fires once.
	int64_t deadline, interval;
	uint64_t expirations;
	// signal goes to a thread, or to the process if thread is 0. It is 0 for none.
	int signal, thread;
	// code and value are the signal's si_code and si_value.
	int code;
	union sigval value;
};

static struct timer *timers;

static struct timer *new_timer(clockid_t clock, int signal) {
	static int created;
	struct timer *t = allocate(sizeof *t);
	*t = (struct timer){.next = timers, .id = created++, .clock = clock, .deadline = NEVER, .signal = signal, .code = SI_KERNEL};
	return timers = t;
}

static void unlink_timer(struct file *f) {
	struct timer **link = &timers;
	while (&(*link)->file != f)
		link = &(*link)->next;
	*link = (*link)->next;
}

static siginfo_t signal_of(const struct timer *t, int64_t periods) {
	siginfo_t info = {.si_signo = t->signal, .si_code = t->code};
	if (t->code == SI_TIMER) {
		info.si_timerid = t->id;
		info.si_overrun = MIN(periods - 1, INT_MAX);
		info.si_value = t->value;
	}
	return info;
}

static void fire(struct timer *t) {
	int64_t periods = t->interval ? 1 + (now - t->deadline) / t->interval : 1;
	t->deadline = t->interval ? t->deadline + periods * t->interval : NEVER;
	t->expirations += periods;
	if (t->file.type)
		file_changed(&t->file);
	else if (t->signal && t->thread)
		signal_thread(find_thread(t->thread), signal_of(t, periods));
	else if (t->signal)
		signal_process(signal_of(t, periods));
}

void disarm_signal_timers(void) {
	for (struct timer *t = timers; t; t = t->next)
		if (!t->file.type)
			t->deadline = NEVER;
}

int64_t fire_timers(void) {
	int64_t next = NEVER;
	for (struct timer *t = timers; t; t = t->next) {
		if (t->deadline <= now)
			fire(t);
		next = MIN(next, t->deadline);
	}
	return next;
}

// set_timer takes NULL for either setting.
static long set_timer(struct timer *t, bool absolute, const struct itimerspec *new, struct itimerspec *old) {
	if (!t)
		return -EINVAL;
	struct itimerspec before = {to_timespec(t->interval), to_timespec(t->deadline == NEVER ? 0 : MAX(1, t->deadline - now))};
	if (new) {
		bool armed = microseconds(&new->it_value) > 0 && !is_cpu_clock(t->clock);
		t->deadline = !armed ? NEVER : absolute ? deadline_at(t->clock, &new->it_value) : deadline_after(&new->it_value);
		t->interval = microseconds(&new->it_interval);
		t->expirations = 0;
	}
	if (old)
		*old = before;
	return 0;
}

static long set_interval_timer(int which, const struct itimerval *new, struct itimerval *old) {
	static struct timer *of_kind[ITIMER_PROF + 1];
	if (which < 0 || which > ITIMER_PROF)
		return -EINVAL;
	if (!of_kind[which])
		of_kind[which] = new_timer(which == ITIMER_REAL ? CLOCK_MONOTONIC : CLOCK_PROCESS_CPUTIME_ID, SIGALRM);
	struct itimerspec setting = {0}, before = {0};
	if (new) {
		TIMEVAL_TO_TIMESPEC(&new->it_value, &setting.it_value);
		TIMEVAL_TO_TIMESPEC(&new->it_interval, &setting.it_interval);
	}
	set_timer(of_kind[which], false, new ? &setting : NULL, &before);
	if (old) {
		TIMESPEC_TO_TIMEVAL(&old->it_value, &before.it_value);
		TIMESPEC_TO_TIMEVAL(&old->it_interval, &before.it_interval);
	}
	return 0;
}

static long set_alarm(unsigned seconds) {
	struct itimerval before = {0};
	set_interval_timer(ITIMER_REAL, &(struct itimerval){.it_value.tv_sec = seconds}, &before);
	int64_t left = before.it_value.tv_sec * SECOND + before.it_value.tv_usec;
	return left == 0 ? 0 : MAX(1, (left + SECOND / 2) / SECOND);
}

static long create_signal_timer(clockid_t clock, const struct sigevent *event, int *id) {
	if (event && event->sigev_notify != SIGEV_NONE && (event->sigev_signo < 1 || event->sigev_signo >= NSIG))
		return -EINVAL;
	struct timer *t = new_timer(clock, !event ? SIGALRM : event->sigev_notify == SIGEV_NONE ? 0 : event->sigev_signo);
	t->thread = event && event->sigev_notify == SIGEV_THREAD_ID ? event->_sigev_un._tid : 0;
	t->code = SI_TIMER;
	t->value = event ? event->sigev_value : (union sigval){.sival_int = t->id};
	*id = t->id;
	return 0;
}

static struct timer *find_timer(int id) {
	struct timer *t = timers;
	while (t && t->id != id)
		t = t->next;
	return t;
}

static long delete_timer(struct timer *t) {
	if (!t)
		return -EINVAL;
	unlink_timer(&t->file);
	deallocate(t);
	return 0;
}

static int timer_events(struct file *f) { return ((struct timer *)f)->expirations ? POLLIN : 0; }

static long read_timer(struct file *f, void *to, size_t size, bool peeking) {
	struct timer *t = (struct timer *)f;
	(void)peeking;
	if (size < sizeof t->expirations)
		return -EINVAL;
	if (!t->expirations)
		return -EAGAIN;
	memcpy(to, &t->expirations, sizeof t->expirations);
	t->expirations = 0;
	return sizeof t->expirations;
}

static const struct file_type timerfd = {.read = read_timer, .events = timer_events, .close = unlink_timer};

long timer_call(const struct call *c) {
	const union argument *a = c->a;
	switch (c->number) {
	case SYS_alarm:
		return set_alarm(a[0].i);
	case SYS_setitimer:
		return set_interval_timer(a[0].i, a[1].p, a[2].p);
	case SYS_getitimer:
		return set_interval_timer(a[0].i, NULL, a[1].p);
	case SYS_timer_create:
		return create_signal_timer(a[0].i, a[1].p, a[2].p);
	case SYS_timer_settime:
		return set_timer(find_timer(a[0].i), a[1].i & TIMER_ABSTIME, a[2].p, a[3].p);
	case SYS_timer_gettime:
		return set_timer(find_timer(a[0].i), false, NULL, a[1].p);
	case SYS_timer_delete:
		return delete_timer(find_timer(a[0].i));
	case SYS_timerfd_create:
		return install_file(&new_timer(a[0].i, 0)->file, &timerfd, a[1].i | O_RDWR);
	case SYS_timerfd_settime:
		return set_timer(file_of_type(a[0].i, &timerfd), a[1].i & TFD_TIMER_ABSTIME, a[2].p, a[3].p);
	case SYS_timerfd_gettime:
		return set_timer(file_of_type(a[0].i, &timerfd), false, NULL, a[1].p);
	}
	return UNHANDLED;
}
