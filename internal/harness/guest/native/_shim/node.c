// Node.js has no stack to walk: a write leaves long after the call that issued it. A script inside the process
// (guest/node/bootstrap/native.cjs) follows the calls instead, and describes each to the device /dev/locksim.
#include "callers.h"

// caller holds the JSON fields for the next requests of its thread, and steps those that the simulator has not heard of.
static struct buffer caller, steps;
static struct thread *described;

bool is_node;

// A message is the new steps, a line break, and the fields. Without fields it ends the last description.
static long describe(struct file *f, const void *data, size_t size) {
	(void)f;
	const char *end = memchr(data, '\n', size);
	if (!end)
		return -EINVAL;
	size_t length = end - (const char *)data;
	if (steps.size > 0 && length > 0)
		append(&steps, ",", 1);
	append(&steps, data, length);
	caller.size = 0;
	append(&caller, end + 1, size - length - 1);
	described = current;
	return size;
}

const struct file_type caller_device = {S_IFCHR, .write = describe};

bool add_described_caller(const struct caller *from) {
	if (!described)
		return false;
	if (described != current || caller.size == 0) {
		add_json(",\"thread\":%d", from->actor->id);
		return true;
	}
	add_json(",");
	add_raw(&caller);
	add_json(",\"newSteps\":[");
	add_raw(&steps);
	add_json("]");
	steps.size = 0;
	return true;
}
