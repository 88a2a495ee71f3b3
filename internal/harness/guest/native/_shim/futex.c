// Futexes, on which the C library builds all locks. Waiters are woken in their order of arrival.
#include "shim.h"
#include <linux/futex.h>

int wake_futex(const int *address, int count) {
	int woken = 0;
	for (; woken < count; woken++) {
		struct thread *first = NULL;
		for (struct thread *t = threads; t; t = t->next)
			if (t->futex == address && (!first || t->ticket < first->ticket))
				first = t;
		if (!first)
			break;
		first->futex = NULL;
		if (first->blocked)
			hand_over(first);
	}
	return woken;
}

static long await_futex(const int *address, int expected, int64_t deadline) {
	if (deadline <= now)
		note_poll();
	if (*address != expected)
		return -EAGAIN;
	current->futex = address;
	enum wake_reason reason = block(deadline);
	bool woken = !current->futex || reason == WOKEN;
	current->futex = NULL;
	if (woken)
		return 0;
	return reason == INTERRUPTED ? interruption(deadline) : -ETIMEDOUT;
}

static long await_futex_until(const int *address, int expected, clockid_t clock, const struct timespec *moment) {
	long result;
	do // The wall clock may have jumped back meanwhile.
		result = await_futex(address, expected, deadline_at(clock, moment));
	while (result == -ETIMEDOUT && deadline_at(clock, moment) > now);
	return result;
}

long futex_call(const struct call *c) {
	if (c->number != SYS_futex)
		return UNHANDLED;
	const union argument *a = c->a;
	int operation = a[1].i & FUTEX_CMD_MASK;
	bool selective = (operation == FUTEX_WAIT_BITSET || operation == FUTEX_WAKE_BITSET) && (unsigned)a[5].i != FUTEX_BITSET_MATCH_ANY;
	if (selective)
		unsupported("a futex with a bit set");
	switch (operation) {
	case FUTEX_WAKE: case FUTEX_WAKE_BITSET:
		return wake_futex(a[0].p, a[2].i);
	case FUTEX_WAIT:
		return await_futex(a[0].p, a[2].i, deadline_after(a[3].p));
	case FUTEX_WAIT_BITSET:
		return await_futex_until(a[0].p, a[2].i, a[1].i & FUTEX_CLOCK_REALTIME ? CLOCK_REALTIME : CLOCK_MONOTONIC, a[3].p);
	case FUTEX_UNLOCK_PI: // The C library tries this, and then offers no mutexes with priority inheritance.
		return -ENOSYS;
	}
	unsupported("the futex operation %d", operation);
}
