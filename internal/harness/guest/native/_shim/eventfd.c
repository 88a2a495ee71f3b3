// Event counters. A thread hands work to an event loop by writing to one, so the loop then acts for that thread.
#include "callers.h"
#include "files.h"
#include <sys/eventfd.h>

struct counter {
	struct file file;
	uint64_t value;
	bool semaphore;
	// waker has no actor unless the last writer is known.
	struct caller waker;
};

static long read_counter(struct file *f, void *to, size_t size, bool peeking) {
	struct counter *c = (struct counter *)f;
	uint64_t taken = c->semaphore ? 1 : c->value;
	(void)peeking;
	if (size < sizeof taken)
		return -EINVAL;
	if (c->value == 0)
		return -EAGAIN;
	c->value -= taken;
	memcpy(to, &taken, sizeof taken);
	return sizeof taken;
}

static long write_counter(struct file *f, const void *data, size_t size) {
	struct counter *c = (struct counter *)f;
	uint64_t added;
	if (size != sizeof added)
		return -EINVAL;
	memcpy(&added, data, sizeof added);
	if (hands_off_writes())
		c->waker = find_caller(ON_SEND);
	c->value += added;
	f->changes++;
	// The loop runs next, before another thread can add work without waking it.
	wake_file_waiters(c->waker.actor);
	return sizeof added;
}

static int counter_events(struct file *f) { return POLLOUT | (((struct counter *)f)->value > 0 ? POLLIN : 0); }

static const struct file_type counter = {.read = read_counter, .write = write_counter, .events = counter_events};

void adopt_waker(const struct file *f) {
	const struct caller *waker = f->type == &counter ? &((const struct counter *)f)->waker : NULL;
	if (!waker || !waker->actor)
		return;
	if (!current->waker)
		current->waker = allocate(sizeof *waker);
	*current->waker = *waker;
}

long eventfd_call(const struct call *c) {
	if (c->number != SYS_eventfd && c->number != SYS_eventfd2)
		return UNHANDLED;
	int flags = c->number == SYS_eventfd2 ? c->a[1].i : 0;
	struct counter *created = allocate(sizeof *created);
	created->value = (unsigned)c->a[0].i;
	created->semaphore = flags & EFD_SEMAPHORE;
	return install_file(&created->file, &counter, O_RDWR | (flags & (O_NONBLOCK | O_CLOEXEC)));
}
