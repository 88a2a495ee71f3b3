// epoll. Events are reported in the order in which their files were added, unless they have to take turns.
#include "callers.h"
#include "files.h"
#include <sys/epoll.h>

struct watch {
	struct watch *next;
	struct file *file;
	int fd;
	struct epoll_event interest;
	// reported is the file's count of changes at the last report.
	uint64_t reported;
	bool disabled;
};

struct epoll {
	struct file file;
	struct epoll *next;
	struct watch *watches;
};

struct harvest {
	struct epoll *epoll;
	struct epoll_event *events;
	int limit;
};

static struct epoll *epolls;

static uint32_t unreported_events(const struct watch *w) {
	if (w->disabled || (w->interest.events & EPOLLET && w->reported == w->file->changes))
		return 0;
	// An edge-triggered reader has to read all that has arrived, and finds the end in that way.
	bool reads_all = w->interest.events & EPOLLIN && w->interest.events & EPOLLET;
	if (w->interest.events & EPOLLRDHUP && !reads_all)
		look_for_hangup(w->file);
	return file_events(w->file) & (w->interest.events | EPOLLHUP | EPOLLERR);
}

static int epoll_events(struct file *f) {
	for (struct watch *w = ((struct epoll *)f)->watches; w; w = w->next)
		if (unreported_events(w))
			return POLLIN;
	return 0;
}

static void remove_watch(struct watch **link) {
	struct watch *w = *link;
	*link = w->next;
	deallocate(w);
}

static void close_epoll(struct file *f) {
	struct epoll *e = (struct epoll *)f, **link = &epolls;
	while (e->watches)
		remove_watch(&e->watches);
	while (*link != e)
		link = &(*link)->next;
	*link = e->next;
}

static const struct file_type epoll_type = {.events = epoll_events, .close = close_epoll};

void forget_watches(const struct file *f) {
	for (struct epoll *e = epolls; e; e = e->next)
		for (struct watch **link = &e->watches; *link;)
			if ((*link)->file == f)
				remove_watch(link);
			else
				link = &(*link)->next;
}

// reaches reports whether f is e, or watches it through any number of others.
static bool reaches(const struct file *f, const struct epoll *e) {
	if (f->type != &epoll_type)
		return false;
	for (const struct watch *w = ((const struct epoll *)f)->watches; w; w = w->next)
		if (reaches(w->file, e))
			return true;
	return f == &e->file;
}

static long change_watch(struct epoll *e, int operation, int fd, const struct epoll_event *interest) {
	struct file *f = file_at(fd);
	if (!e || !f)
		return -EBADF;
	if (!f->type->events)
		return -EPERM;
	if (f == &e->file)
		return -EINVAL;
	if (operation == EPOLL_CTL_ADD && reaches(f, e))
		return -ELOOP;
	if (f->type == &epoll_type && operation != EPOLL_CTL_DEL && interest->events & EPOLLET)
		unsupported("an edge-triggered epoll inside another");
	struct watch **link = &e->watches;
	while (*link && ((*link)->file != f || (*link)->fd != fd))
		link = &(*link)->next;
	if (operation == EPOLL_CTL_ADD ? *link != NULL : *link == NULL)
		return *link ? -EEXIST : -ENOENT;
	if (operation == EPOLL_CTL_DEL) {
		remove_watch(link);
		return 0;
	}
	if (!*link)
		*link = allocate(sizeof **link);
	**link = (struct watch){.next = (*link)->next, .file = f, .fd = fd, .interest = *interest};
	wake_file_waiters(false);
	return 0;
}

// give_turn makes the first ready watch from a link on the head of the list, so that a full harvest starves none.
static void give_turn(struct epoll *e, struct watch **link) {
	while (*link && !unreported_events(*link))
		link = &(*link)->next;
	struct watch *head = *link, *last = head;
	if (!head)
		return;
	while (last->next)
		last = last->next;
	*link = NULL;
	last->next = e->watches;
	e->watches = head;
}

static long collect(void *subject) {
	const struct harvest *h = subject;
	int count = 0;
	struct watch **link = &h->epoll->watches;
	for (; *link && count < h->limit; link = &(*link)->next) {
		struct watch *w = *link;
		uint32_t events = unreported_events(w);
		if (!events)
			continue;
		h->events[count++] = (struct epoll_event){events, w->interest.data};
		w->reported = w->file->changes;
		w->disabled = w->interest.events & EPOLLONESHOT;
		adopt_waker(w->file);
	}
	give_turn(h->epoll, link);
	return count;
}

static long await_events(const union argument *a, int64_t deadline) {
	struct harvest h = {file_of_type(a[0].i, &epoll_type), a[1].p, a[2].i};
	if (!h.epoll || h.limit <= 0)
		return file_at(a[0].i) ? -EINVAL : -EBADF;
	h.epoll->file.references++;
	long result = await_ready(collect, &h, deadline);
	release_file(&h.epoll->file);
	return result;
}

static long create_epoll(int flags) {
	struct epoll *e = allocate(sizeof *e);
	e->next = epolls;
	epolls = e;
	return install_file(&e->file, &epoll_type, O_RDWR | flags);
}

long epoll_call(const struct call *c) {
	const union argument *a = c->a;
	switch (c->number) {
	case SYS_epoll_create:
		return create_epoll(0);
	case SYS_epoll_create1:
		return create_epoll(a[0].i & O_CLOEXEC);
	case SYS_epoll_ctl:
		return change_watch(file_of_type(a[0].i, &epoll_type), a[1].i, a[2].i, a[3].p);
	case SYS_epoll_wait:
		return await_events(a, deadline_after_ms(a[3].i));
	case SYS_epoll_pwait:
		use_mask(a[4].p);
		return await_events(a, deadline_after_ms(a[3].i));
	case SYS_epoll_pwait2:
		use_mask(a[4].p);
		return await_events(a, deadline_after(a[3].p));
	}
	return UNHANDLED;
}
