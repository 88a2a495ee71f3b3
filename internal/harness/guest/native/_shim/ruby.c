// The stack of a Ruby thread, through the interface for profilers, which needs no interpreter lock.
#include "callers.h"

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
			add_script_site(&c->stack, rb_string_value_ptr(&path), lines[i]);
	}
}
