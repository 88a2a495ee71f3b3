// Turns a call of execve into the command of lockstep/subprocess.go.
#include "processes.h"

static bool copy_words(char *const *list, struct words *to) {
	for (to->size = 0; list && *list; list++) {
		size_t size = strlen(*list) + 1;
		if (size > sizeof to->text - to->size)
			return false;
		memcpy(to->text + to->size, *list, size);
		to->size += size;
	}
	return true;
}

long describe_command(const struct call *c, struct command *to) {
	static struct place program;
	if (!c->a[0].p)
		return -EFAULT;
	snprintf(to->path, sizeof to->path, "%s", (char *)c->a[0].p);
	long result = resolve_existing(&program, AT_FDCWD, c->a[0].p, FOLLOW_LINK);
	if (result < 0)
		return result;
	// The simulator has neither the private layer nor this process's /proc/self.
	if (program.node || is_below(program.path, "/proc") || !S_ISREG(program.info.st_mode) || real(SYS_access, program.path, X_OK) < 0)
		return -EACCES;
	if (!copy_words(c->a[1].p, &to->arguments) || !copy_words(c->a[2].p, &to->environment))
		return -E2BIG;
	strcpy(to->folder, working_folder);
	for (int fd = 0; fd < STANDARD_STREAMS; fd++)
		to->streams[fd] = survives_exec(fd) && !is_null_device(file_at(fd)) ? file_at(fd) : NULL;
	for (int fd = STANDARD_STREAMS; fd < MAX_DESCRIPTORS; fd++)
		to->inherited[fd] = survives_exec(fd);
	return 0;
}

void add_command(const struct command *command) {
	add_json(",\"command\":{");
	add_string("path", command->path);
	add_json(",");
	add_string("folder", command->folder);
	add_named_bytes("argv", command->arguments.text, command->arguments.size);
	add_named_bytes("environ", command->environment.text, command->environment.size);

	struct buffer changed = {0};
	list_changes(&changed, true);
	add_named_bytes("changed", changed.data, changed.size);
	deallocate(changed.data);

	bool merged = command->streams[STDOUT_FILENO] == command->streams[STDERR_FILENO];
	add_json(",\"merged\":%s,\"inherited\":[", merged ? "true" : "false");
	for (int fd = 0, listed = 0; fd < MAX_DESCRIPTORS; fd++)
		if (command->inherited[fd])
			add_json("%s%d", listed++ ? "," : "", fd);
	add_json("]}");
}
