// The system calls that are not simulated.
#include "callers.h"
#include <stdarg.h>

#define NAME(call) [SYS_##call] = #call

// The calls of Linux 5.11 that no module serves, and that an application may make.
static const char *const names[] = {
	NAME(add_key), NAME(adjtimex), NAME(bpf), NAME(capset), NAME(chroot), NAME(clock_adjtime), NAME(clock_settime), NAME(fanotify_init),
	NAME(fremovexattr), NAME(fsetxattr), NAME(get_robust_list), NAME(inotify_add_watch), NAME(inotify_init), NAME(inotify_init1),
	NAME(io_setup), NAME(ioprio_get), NAME(ioprio_set), NAME(kcmp), NAME(keyctl), NAME(link), NAME(linkat), NAME(lremovexattr),
	NAME(lsetxattr), NAME(memfd_create), NAME(mknod), NAME(mknodat), NAME(modify_ldt), NAME(mount), NAME(mq_open), NAME(mq_unlink),
	NAME(msgctl), NAME(msgget), NAME(msgrcv), NAME(msgsnd), NAME(name_to_handle_at), NAME(perf_event_open), NAME(personality),
	NAME(pivot_root), NAME(preadv), NAME(preadv2), NAME(process_vm_readv), NAME(process_vm_writev), NAME(ptrace),
	NAME(pwritev), NAME(pwritev2), NAME(reboot), NAME(recvmmsg), NAME(removexattr), NAME(request_key),
	NAME(rt_sigreturn), NAME(sched_getattr), NAME(sched_setattr), NAME(seccomp), NAME(semctl), NAME(semget),
	NAME(semop), NAME(semtimedop), NAME(setdomainname), NAME(setgid), NAME(setgroups), NAME(sethostname), NAME(setns), NAME(setregid),
	NAME(setresgid), NAME(setresuid), NAME(setreuid), NAME(settimeofday), NAME(setuid), NAME(setxattr), NAME(shmat), NAME(shmctl),
	NAME(shmdt), NAME(shmget), NAME(signalfd), NAME(signalfd4), NAME(splice), NAME(syslog), NAME(tee), NAME(umount2), NAME(unshare),
	NAME(userfaultfd), NAME(vmsplice),
};

void unsupported(const char *format, ...) {
	char what[400];
	va_list values;
	va_start(values, format);
	vsnprintf(what, sizeof what, format, values);
	va_end(values);
	begin_request("unsupported");
	add_json(",");
	add_string("text", what);
	send_request();
	give_up(what);
}

void report_refusal(const char *what, const char *remedy, const struct caller *from) {
	begin_request("refused");
	add_json(",");
	add_string("text", what);
	add_json(",");
	add_string("remedy", remedy);
	add_caller(from);
	send_request();
}

long unsupported_call(const struct call *c) {
	switch (c->number) {
	case SYS_execve:
		unsupported("exec to start %s", (char *)c->a[0].p);
	// Libraries fall back to older calls if a kernel lacks these.
	case SYS_clone3: case SYS_close_range: case SYS_copy_file_range: case SYS_get_mempolicy: case SYS_io_uring_setup: case SYS_membarrier:
	case SYS_openat2: case SYS_pidfd_open: case SYS_pkey_alloc: case SYS_rseq: case SYS_statx:
		return -ENOSYS;
	case SYS_sendfile:
		return -EINVAL;
	}
	if ((size_t)c->number < COUNT(names) && names[c->number])
		unsupported("the system call %s", names[c->number]);
	unsupported("the system call %ld", c->number);
}
