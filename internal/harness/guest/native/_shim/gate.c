// Syscall User Dispatch turns every system call into SIGSYS, except those made between gate_start and gate_end.
#include "shim.h"
#include <sys/prctl.h>

extern char gate_start[], gate_end[];

__asm__(".text\n"
	".globl gate, return_from_signal\n"
	".hidden gate, return_from_signal\n"
	"gate_start:\n"
	"gate:\n"
	// A cancelled thread unwinds from its signal handler through the shim, to run its destructors.
	"	.cfi_startproc\n"
	"	mov %rdi, %rax; mov %rsi, %rdi; mov %rdx, %rsi; mov %rcx, %rdx; mov %r8, %r10; mov %r9, %r8; mov 8(%rsp), %r9\n"
	"	syscall\n"
	"	ret\n"
	"	.cfi_endproc\n"
	// Unwinders look up the byte before a return address, which must not belong to gate.
	"	nop\n"
	// Unwinders recognize a signal frame by exactly these two instructions.
	"return_from_signal:\n"
	"	movq $15, %rax\n"
	"	syscall\n"
	"	hlt\n"
	"gate_end:\n");

void give_up(const char *why) {
	real(SYS_write, STDERR_FILENO, why, strlen(why));
	for (;;)
		real(SYS_exit_group, EXIT_FAILURE);
}

// A fork inherits neither setting, and calls this again.
void trap_system_calls(void) {
	enum { SET_SYSCALL_USER_DISPATCH = 59, DISPATCH_ON = 1 };
	if (real(SYS_prctl, PR_SET_PDEATHSIG, SIGKILL) < 0)
		give_up("the process cannot be tied to the simulator");
	if (real(SYS_prctl, SET_SYSCALL_USER_DISPATCH, DISPATCH_ON, gate_start, (uintptr_t)gate_end - (uintptr_t)gate_start) < 0)
		give_up("the kernel lacks Syscall User Dispatch: want Linux 5.11 or later");
}
