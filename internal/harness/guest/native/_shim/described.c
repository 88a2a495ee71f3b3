// Node.js and Python leave requests to event loops and tasks, which no walk of a stack can follow. A script inside the
// process follows them instead, and describes each caller: guest/node/bootstrap/native.cjs through the device
// /dev/locksim, and guest/python/native.py through python.c.
#include "callers.h"

// The threads that the script knows nothing of are numbered apart from its own actors.
#define FIRST_UNDESCRIBED (1 << 30)

// caller holds the JSON fields for the next requests of its thread, and steps those that the simulator has not heard of.
static struct buffer caller, steps;
static struct thread *described;

bool is_node, described_crash;

// A message is the new steps, a line break, and the fields. Without fields it ends the last description.
long describe_caller(const void *data, size_t size) {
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

static bool is_word(const void *data, size_t size, const char *word) { return size == strlen(word) && !memcmp(data, word, size); }

// The device also takes the word "crash" for an uncaught exception, and "message" for one from a worker to its master.
static long write_description(struct file *f, const void *data, size_t size) {
	(void)f;
	if (is_word(data, size, "crash"))
		described_crash = true;
	else if (is_word(data, size, "message"))
		report_refusal("a message to the cluster's primary", "", &(struct caller){.actor = current->actor});
	else
		return describe_caller(data, size);
	return size;
}

const struct file_type caller_device = {S_IFCHR, .write = write_description};

bool add_described_caller(const struct caller *from) {
	if (!described)
		return false;
	if (described != current || caller.size == 0) {
		add_json(",\"thread\":%d", FIRST_UNDESCRIBED + from->actor->id);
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
