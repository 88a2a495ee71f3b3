// poll and select.
#include "sockets.h"
#include <sys/select.h>
#include <sys/time.h>

struct poll_list {
	struct pollfd *entries;
	size_t count;
};

int64_t deadline_after_ms(int timeout) { return timeout < 0 ? NEVER : now + 1000L * timeout; }

// As in the kernel, input that has arrived during a pause takes precedence over a timeout.
long await_ready(long (*check)(void *subject), void *subject, int64_t deadline) {
	if (deadline <= now)
		note_poll();
	for (enum wake_reason reason = WOKEN;; reason = await_files(deadline)) {
		refresh_connections();
		long ready = check(subject);
		if (ready != 0 || reason == TIMED_OUT)
			return ready;
		if (reason == INTERRUPTED)
			return -EINTR;
	}
}

static long check_list(void *subject) {
	const struct poll_list *list = subject;
	long ready = 0;
	for (struct pollfd *p = list->entries; p < list->entries + list->count; p++) {
		struct file *f = file_at(p->fd);
		if (f && p->events & POLLRDHUP)
			look_for_hangup(f);
		int events = f ? file_events(f) : 0;
		events |= (events & POLLIN ? POLLRDNORM : 0) | (events & POLLOUT ? POLLWRNORM : 0);
		p->revents = p->fd >= 0 && !f ? POLLNVAL : events & (p->events | POLLHUP | POLLERR);
		ready += p->revents != 0;
	}
	return ready;
}

enum { READING, WRITING, EXCEPTIONS, SETS };

struct selection {
	int limit;
	fd_set *given[SETS], ready[SETS];
};

static long check_selection(void *subject) {
	static const int events[SETS] = {POLLIN | POLLHUP | POLLERR, POLLOUT | POLLERR, POLLPRI};
	struct selection *s = subject;
	long ready = 0;
	for (int set = 0; set < SETS; set++) {
		FD_ZERO(&s->ready[set]);
		for (int fd = 0; s->given[set] && fd < s->limit; fd++) {
			if (!FD_ISSET(fd, s->given[set]))
				continue;
			if (!file_at(fd))
				return -EBADF;
			if (file_events(file_at(fd)) & events[set]) {
				FD_SET(fd, &s->ready[set]);
				ready++;
			}
		}
	}
	return ready;
}

// await_polled also stores the time that is left, on which the C library's select relies.
static long await_polled(long (*check)(void *subject), void *subject, struct timespec *timeout) {
	int64_t deadline = deadline_after(timeout);
	long result = await_ready(check, subject, deadline);
	if (timeout)
		*timeout = to_timespec(MAX(0, deadline - now));
	return result;
}

static long select_files(const union argument *a, struct timespec *timeout) {
	struct selection s = {.limit = MIN(a[0].i, MAX_DESCRIPTORS), .given = {a[1].p, a[2].p, a[3].p}};
	if (s.limit < 0)
		return -EINVAL;
	long result = await_polled(check_selection, &s, timeout);
	for (int set = 0; result >= 0 && set < SETS; set++)
		if (s.given[set])
			memcpy(s.given[set], &s.ready[set], howmany(s.limit, NFDBITS) * sizeof(fd_mask));
	return result;
}

static long select_with_timeval(const union argument *a, struct timeval *limit) {
	if (!limit)
		return select_files(a, NULL);
	struct timespec timeout;
	TIMEVAL_TO_TIMESPEC(limit, &timeout);
	long result = select_files(a, &timeout);
	TIMESPEC_TO_TIMEVAL(limit, &timeout);
	return result;
}

long poll_call(const struct call *c) {
	const union argument *a = c->a;
	struct poll_list list = {a[0].p, (unsigned)a[1].i};
	switch (c->number) {
	case SYS_poll:
		return await_ready(check_list, &list, deadline_after_ms(a[2].i));
	case SYS_ppoll:
		use_mask(a[3].p);
		return await_polled(check_list, &list, a[2].p);
	case SYS_select:
		return select_with_timeval(a, a[4].p);
	case SYS_pselect6:
		use_mask(a[5].p ? *(uint64_t **)a[5].p : NULL);
		return select_files(a, a[4].p);
	}
	return UNHANDLED;
}
