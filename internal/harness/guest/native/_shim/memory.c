// Mappings. All are private, because forks must share nothing and files must not change.
#include "files.h"
#include <sys/mman.h>
#include <sys/resource.h>

// A view is a range that the program has mapped from a file as shared. It is a copy, so neither side may change while it exists.
static struct view {
	struct view *next;
	uintptr_t start, end;
	// The file is node, or else the real one that file describes.
	const struct node *node;
	struct stat file;
} *views;

static uintptr_t end_of(uintptr_t start, size_t size) { return start + roundup(size, EXEC_PAGESIZE); }

static void add_view(struct view v) {
	v.next = views;
	views = allocate(sizeof v);
	*views = v;
}

static const struct view *find_view(uintptr_t start, size_t size) {
	const struct view *v = views;
	while (v && (v->end <= start || end_of(start, size) <= v->start))
		v = v->next;
	return v;
}

// forget_views takes a range out of all views.
static void forget_views(uintptr_t start, size_t size) {
	uintptr_t end = end_of(start, size);
	for (struct view **link = &views; *link;) {
		struct view *v = *link;
		if (v->end <= start || end <= v->start) {
			link = &v->next;
		} else if (v->start < start && end < v->end) {
			struct view rest = *v;
			rest.start = end;
			v->end = start;
			add_view(rest);
			return;
		} else if (v->start < start) {
			v->end = start;
		} else if (end < v->end) {
			v->start = end;
		} else {
			*link = v->next;
			deallocate(v);
		}
	}
}

void redirect_mappings(const struct stat *real_file, const struct node *copy) {
	for (struct view *v = views; v; v = v->next)
		if (!v->node && is_same_file(&v->file, real_file))
			v->node = copy;
}

void require_unmapped(const struct node *n) {
	for (const struct view *v = views; v; v = v->next)
		if (v->node == n)
			unsupported("a change of a file that has a shared mapping");
}

// within_limit keeps a program from taking the limit of the simulator for its own lack of memory.
static long within_limit(long result, int protection) {
	if (result != -ENOMEM || !(protection & PROT_WRITE))
		return result;
	struct rlimit limit; // lockstep sets it, and keeps a lower one of simrun's own.
	if (real(SYS_getrlimit, RLIMIT_DATA, &limit) < 0)
		give_up("the limit on memory cannot be read");
	begin_request("exhausted");
	unsigned long tenths = (limit.rlim_cur * 10 + (1 << 29)) >> 30;
	add_json(",\"text\":\"%lu.%lu GB\"", tenths / 10, tenths % 10);
	send_request();
	give_up("out of memory");
}

static long map(const union argument *a) {
	int protection = a[2].i, flags = (a[3].i & ~MAP_SHARED_VALIDATE) | MAP_PRIVATE;
	if (flags & MAP_HUGETLB) // As on most machines, there are no huge pages. Programs try them first.
		return -ENOMEM;
	bool is_view = a[3].i & MAP_SHARED && !(flags & MAP_ANONYMOUS);
	if (is_view && protection & PROT_WRITE)
		unsupported("a shared, writable mapping of a file");
	long start = flags & MAP_ANONYMOUS ? within_limit(real(SYS_mmap, a[0].p, a[1].size, protection, flags, -1), protection)
	                                   : map_file(a[4].i, a[0].p, a[1].size, protection, flags, a[5].n);
	if (start < 0)
		return start;
	forget_views(start, a[1].size);
	if (is_view) {
		struct view v = {.start = start, .end = end_of(start, a[1].size), .node = node_of(a[4].i)};
		describe_file(file_at(a[4].i), &v.file);
		add_view(v);
	}
	return start;
}

static long unmap(const struct call *c) {
	long result = pass_through(c);
	if (result == 0)
		forget_views(c->a[0].size, c->a[1].size);
	return result;
}

long memory_call(const struct call *c) {
	const union argument *a = c->a;
	switch (c->number) {
	case SYS_mmap:
		return map(a);
	case SYS_mprotect:
		if (a[2].i & PROT_WRITE && find_view(a[0].size, a[1].size))
			unsupported("a shared, writable mapping of a file");
		return within_limit(pass_through(c), a[2].i);
	case SYS_munmap:
		return unmap(c);
	case SYS_mremap:
		if (find_view(a[0].size, a[1].size))
			unsupported("mremap on a shared mapping of a file");
		return pass_through(c);
	case SYS_brk: case SYS_mincore:
		return pass_through(c);
	case SYS_madvise:
		if (a[2].i == MADV_DONTNEED) // It would fill the copy of a file with zeros.
			return find_view(a[0].size, a[1].size) ? 0 : pass_through(c);
		// Other advice may be ignored, but nobody should rely on this one: a snapshot is a fork.
		return a[2].i == MADV_WIPEONFORK ? -EINVAL : 0;
	case SYS_msync: case SYS_mlock: case SYS_mlock2: case SYS_munlock: case SYS_mlockall: case SYS_munlockall: case SYS_mbind:
		return 0;
	}
	return UNHANDLED;
}
