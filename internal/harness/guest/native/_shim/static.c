// Nothing can be preloaded into a statically linked command, such as ldconfig. So the simulator starts another executable with
// the command's arguments, and the shim does the kernel's work: it maps the command, and jumps to it before the other has begun.
#include "processes.h"
#include <asm/prctl.h>
#include <elf.h>
#include <sys/mman.h>

#define MAX_SEGMENTS 32

// The program has a C library of its own, so the thread pointer changes at each system call.
static uint64_t shim_tls;

__attribute__((no_stack_protector)) static void on_static_call(int signal, siginfo_t *info, void *context) {
	greg_t *r = ((ucontext_t *)context)->uc_mcontext.gregs;
	uint64_t program_tls;
	__asm__ volatile("rdfsbase %0; wrfsbase %1" : "=&r"(program_tls) : "r"(shim_tls) : "memory");
	int call = info->si_syscall;
	if (call == SYS_arch_prctl && r[REG_RDI] == ARCH_SET_FS) {
		program_tls = r[REG_RSI];
		r[REG_RAX] = 0;
	} else if (call == SYS_set_tid_address) {
		r[REG_RAX] = process_id;
	} else if (call == SYS_clone || call == SYS_fork || call == SYS_vfork) {
		unsupported("a thread or a fork in a statically linked executable");
	} else {
		on_system_call(signal, info, context);
	}
	__asm__ volatile("wrfsbase %0" : : "r"(program_tls) : "memory");
}

static void read_exactly(long fd, void *to, size_t size, size_t offset) {
	if (real(SYS_pread64, fd, to, size, offset) != (long)size)
		give_up("the executable cannot be read");
}

// map_segments returns what is to be added to the addresses in the file.
static uintptr_t map_segments(long fd, const Elf64_Ehdr *header, const Elf64_Phdr *segments) {
	uintptr_t low = UINTPTR_MAX, high = 0;
	for (const Elf64_Phdr *s = segments; s < segments + header->e_phnum; s++) {
		if (s->p_type == PT_LOAD) {
			low = MIN(low, s->p_vaddr - s->p_vaddr % EXEC_PAGESIZE);
			high = MAX(high, s->p_vaddr + s->p_memsz);
		}
	}
	int flags = MAP_PRIVATE | MAP_ANONYMOUS | (header->e_type == ET_EXEC ? MAP_FIXED_NOREPLACE : 0);
	long start = real(SYS_mmap, low, high - low, PROT_READ | PROT_WRITE | PROT_EXEC, flags, -1);
	if (start < 0)
		give_up("the executable cannot be mapped");
	for (const Elf64_Phdr *s = segments; s < segments + header->e_phnum; s++)
		if (s->p_type == PT_LOAD)
			read_exactly(fd, (void *)(start - low + s->p_vaddr), s->p_filesz, s->p_offset);
	return start - low;
}

static char **skip_list(char **list) {
	while (*list)
		list++;
	return list + 1;
}

void run_static_program(char **arguments) {
	static Elf64_Ehdr header;
	static Elf64_Phdr segments[MAX_SEGMENTS];
	if (!answer_field("static"))
		return;
	struct buffer path = {0};
	take_bytes("static", &path);
	append(&path, "", 1);
	long fd = real(SYS_open, path.data, O_RDONLY);
	read_exactly(fd, &header, sizeof header, 0);
	if (header.e_phnum > MAX_SEGMENTS)
		give_up("the executable has too many segments");
	read_exactly(fd, segments, header.e_phnum * sizeof *segments, header.e_phoff);
	uintptr_t entry = map_segments(fd, &header, segments) + header.e_entry;
	real(SYS_close, fd);

	// The stack holds the number of arguments, the arguments, the environment and the auxiliary vector.
	for (Elf64_auxv_t *v = (Elf64_auxv_t *)skip_list(skip_list(arguments)); v->a_type != AT_NULL; v++) {
		switch (v->a_type) {
		case AT_PHDR: v->a_un.a_val = (uintptr_t)segments; break;
		case AT_PHNUM: v->a_un.a_val = header.e_phnum; break;
		case AT_ENTRY: v->a_un.a_val = entry; break;
		case AT_BASE: v->a_un.a_val = 0; break;
		}
	}
	shim_tls = current->tls;
	start_signals(on_static_call);
	__asm__ volatile("mov %0, %%rsp; jmp *%1" : : "r"(arguments - 1), "r"(entry), "d"(0L) : "memory");
	__builtin_unreachable();
}
