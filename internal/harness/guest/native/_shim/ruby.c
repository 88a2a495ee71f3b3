// The stack of a Ruby thread, through the interface for profilers, which needs no interpreter lock.
#include "callers.h"
#include <dlfcn.h>

typedef uintptr_t value;

// nil and the other constants are small numbers.
static bool is_object(value v) { return v > 0xff; }

void walk_ruby(struct caller *c, enum occasion occasion) {
	IMPORT(int, ruby_native_thread_p, void);
	IMPORT(int, rb_profile_frames, int start, int limit, value *frames, int *lines);
	IMPORT(value, rb_profile_frame_path, value frame);
	IMPORT(char *, rb_string_value_ptr, value *string);
	value frames[MAX_FRAMES];
	int lines[MAX_FRAMES];
	(void)occasion;
	int count = ruby_native_thread_p() ? rb_profile_frames(0, MAX_FRAMES, frames, lines) : 0;
	for (int i = 0; i < count; i++) {
		value path = lines[i] > 0 ? rb_profile_frame_path(frames[i]) : 0;
		if (is_object(path))
			add_script_site(c, rb_string_value_ptr(&path), lines[i]);
	}
}

static bool raised;

static void note_exception(value unused) {
	IMPORT(value, rb_errinfo, void);
	IMPORT(value, rb_obj_is_kind_of, value object, value class);
	const value *system_exit = symbol("rb_eSystemExit");
	(void)unused;
	raised = is_object(rb_errinfo()) && !rb_obj_is_kind_of(rb_errinfo(), *system_exit);
}

// This wraps the function with which the interpreter runs a script, to add a handler as at_exit does.
EXPORT int ruby_run_node(void *script) {
	IMPORT(void, rb_set_end_proc, void (*handler)(value), value argument);
	rb_set_end_proc(note_exception, 0);
	return ((int (*)(void *))dlsym(RTLD_NEXT, "ruby_run_node"))(script);
}

bool ruby_crashed(int status) { return status == 1 && raised; }
