// Mappings. All are private, because forks must share nothing and files must not change.
#include "files.h"
#include <sys/mman.h>

// within_limit keeps a program from taking the limit of the simulator for its own lack of memory.
static long within_limit(long result, int protection) {
	if (result == -ENOMEM && protection & PROT_WRITE)
		unsupported("more memory than a simulated process may have");
	return result;
}

static long map(const union argument *a) {
	int protection = a[2].i, flags = (a[3].i & ~MAP_SHARED_VALIDATE) | MAP_PRIVATE;
	if (flags & MAP_ANONYMOUS)
		return within_limit(real(SYS_mmap, a[0].p, a[1].size, protection, flags, -1), protection);
	if (a[3].i & MAP_SHARED && protection & PROT_WRITE)
		unsupported("a shared, writable mapping of a file");
	return map_file(a[4].i, a[0].p, a[1].size, protection, flags, a[5].n);
}

long memory_call(const struct call *c) {
	const union argument *a = c->a;
	switch (c->number) {
	case SYS_mmap:
		return map(a);
	case SYS_mprotect:
		return within_limit(pass_through(c), a[2].i);
	case SYS_munmap: case SYS_mremap: case SYS_brk: case SYS_mincore:
		return pass_through(c);
	case SYS_madvise:
		if (a[2].i == MADV_DONTNEED)
			return pass_through(c);
		// Other advice may be ignored, but nobody should rely on this one: a snapshot is a fork.
		return a[2].i == MADV_WIPEONFORK ? -EINVAL : 0;
	case SYS_msync: case SYS_mlock: case SYS_mlock2: case SYS_munlock: case SYS_mlockall: case SYS_munlockall: case SYS_mbind:
		return 0;
	}
	return UNHANDLED;
}
