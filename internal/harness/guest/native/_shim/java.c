// The stack of a Java thread, through the JVM Tool Interface. The shim is also loaded as an agent.
//
// The interface may be used only by a thread that is running a native method. That holds for every write to a socket or
// an eventfd, but the JVM also prints and starts threads itself.
#include "java.h"
#include "callers.h"
#include <dlfcn.h>
#include <link.h>
#include <pthread.h>

enum { TOOL_VERSION = 0x30010200, CAN_GET_SOURCE_FILE_NAME = 1 << 11, CAN_GET_LINE_NUMBERS = 1 << 12 };

struct frame {
	void *method;
	int64_t location;
};

struct line_entry {
	int64_t start;
	int line;
};

void *vm, *tool;
// The code of the JVM itself lies between these addresses.
static uintptr_t vm_start, vm_end;
// sources holds pairs of strings: a package's path with a file name, and where the user keeps that file.
static struct buffer sources;

#define PER_THREAD static __thread __attribute__((tls_model("initial-exec")))
PER_THREAD bool writing_from_library, vm_starts_thread;
// starter is the caller of Thread.start while that is running.
PER_THREAD const struct caller *starter;
// Virtual threads share a carrier, whose actor only the first of them gets.
PER_THREAD bool actor_taken;

static const char *find_source(const char *signature, const char *file) {
	const char *slash = strrchr(signature, '/');
	char key[PATH_MAX];
	snprintf(key, sizeof key, "%.*s%s", slash ? (int)(slash - signature) : 0, signature + 1, file);
	for (size_t at = 0; at < sources.size;) {
		const char *candidate = sources.data + at, *path = candidate + strlen(candidate) + 1;
		if (!strcmp(candidate, key))
			return path;
		at = path + strlen(path) + 1 - sources.data;
	}
	return NULL;
}

const char *source_of_class(void *class, const char *signature) {
	char *file = NULL;
	const char *source = GetSourceFileName(tool, class, &file) == 0 ? find_source(signature, file) : NULL;
	Deallocate(tool, file);
	return source;
}

// source_of returns NULL for a method of a library.
static const char *source_of(void *jni, void *method) {
	static struct known {
		void *method;
		const char *source;
	} cache[4093];
	struct known *k = &cache[(uintptr_t)method % COUNT(cache)];
	if (k->method == method)
		return k->source;
	void *class = NULL;
	char *signature = NULL;
	bool described = GetMethodDeclaringClass(tool, method, &class) == 0 && GetClassSignature(tool, class, &signature, NULL) == 0;
	const char *source = described ? source_of_class(class, signature) : NULL;
	DeleteLocalRef(jni)(jni, class);
	Deallocate(tool, signature);
	*k = (struct known){method, source};
	return source;
}

static int line_of(struct frame frame) {
	struct line_entry *table = NULL, best = {-1, 0};
	int count = 0;
	if (GetLineNumberTable(tool, frame.method, &count, &table) != 0)
		return 0;
	for (int i = 0; i < count; i++)
		if (table[i].start <= frame.location && table[i].start > best.start)
			best = table[i];
	Deallocate(tool, table);
	return best.line;
}

static struct actor *actor_of_java_thread(void) {
	struct actor *a = NULL;
	if (GetThreadLocalStorage(tool, NULL, &a) == 0 && a)
		return a;
	a = actor_taken ? new_actor(NULL) : current->actor;
	actor_taken = true;
	return SetThreadLocalStorage(tool, NULL, a) == 0 ? a : current->actor;
}

bool starts_housekeeper(void) { return vm_starts_thread && !starter; }

void walk_java(struct caller *c, enum occasion occasion) {
	if (occasion == ON_THREAD_START && starter)
		*c = *starter;
	if (occasion == ON_THREAD_START || (occasion == ON_PRINT && !writing_from_library))
		return;
	struct frame frames[MAX_FRAMES];
	void *jni = NULL;
	int count = 0;
	if (!tool || GetEnv(vm, &jni, JNI_VERSION) != 0 || GetStackTrace(tool, NULL, 0, MAX_FRAMES, frames, &count) != 0)
		return;
	c->actor = actor_of_java_thread();
	for (int i = 0; i < count; i++) {
		const char *source = source_of(jni, frames[i].method);
		int line = source ? line_of(frames[i]) : 0;
		if (line > 0)
			add_site(&c->stack, source, line);
	}
}

static int note_vm_code(struct dl_phdr_info *library, size_t size, void *inside) {
	(void)size;
	for (int i = 0; i < library->dlpi_phnum; i++) {
		vm_start = library->dlpi_addr + library->dlpi_phdr[i].p_vaddr;
		vm_end = vm_start + library->dlpi_phdr[i].p_memsz;
		if (library->dlpi_phdr[i].p_type == PT_LOAD && vm_start <= (uintptr_t)inside && (uintptr_t)inside < vm_end)
			return 1;
	}
	return 0;
}

EXPORT int Agent_OnLoad(void *loading_vm, char *options, void *reserved) {
	static const uint32_t capabilities[4] = {CAN_GET_SOURCE_FILE_NAME | CAN_GET_LINE_NUMBERS};
	(void)options, (void)reserved;
	vm = loading_vm;
	if (!dl_iterate_phdr(note_vm_code, __builtin_return_address(0)) || append_file(&sources, SOURCES_FD) < 0)
		return -1;
	return GetEnv(vm, &tool, TOOL_VERSION) != 0 ? -1 : AddCapabilities(tool, capabilities);
}

static bool is_in_vm(const void *code) { return vm_start <= (uintptr_t)code && (uintptr_t)code < vm_end; }

// These wrap the C library's functions, to learn who calls them.
EXPORT ssize_t write(int fd, const void *data, size_t size) {
	static ssize_t (*wrapped)(int, const void *, size_t);
	if (!wrapped)
		wrapped = dlsym(RTLD_NEXT, "write");
	writing_from_library = !is_in_vm(__builtin_return_address(0));
	ssize_t result = wrapped(fd, data, size);
	writing_from_library = false;
	return result;
}

EXPORT int pthread_create(pthread_t *thread, const pthread_attr_t *attributes, void *(*run)(void *), void *argument) {
	static int (*wrapped)(pthread_t *, const pthread_attr_t *, void *(*)(void *), void *);
	if (!wrapped)
		wrapped = dlsym(RTLD_NEXT, "pthread_create");
	vm_starts_thread = is_in_vm(__builtin_return_address(0));
	int result = wrapped(thread, attributes, run, argument);
	vm_starts_thread = false;
	return result;
}

// This wraps the native method behind Thread.start.
EXPORT void JVM_StartThread(void *jni, void *thread) {
	static void (*wrapped)(void *, void *);
	if (!wrapped)
		wrapped = dlsym(RTLD_NEXT, "JVM_StartThread");
	struct caller from = find_caller(ON_SEND);
	starter = &from;
	wrapped(jni, thread);
	starter = NULL;
}

static bool halted;

// This wraps the native method at the end of System.exit, Runtime.halt and the handler of SIGTERM.
EXPORT void JVM_Halt(int status) {
	halted = true;
	((void (*)(int))dlsym(RTLD_NEXT, "JVM_Halt"))(status);
}

// Without a halt, the launcher exits with 1 if main has thrown.
bool java_crashed(int status) { return status == 1 && vm && !halted; }
