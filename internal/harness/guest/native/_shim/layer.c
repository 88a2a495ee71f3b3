// The private layer over the real file system. It takes every change, and replaces the files that describe the real machine.
#include "sockets.h"
#include <dirent.h>

#define MAX_LINKS 40
#define LAYER_DEVICE 0x10c

// An entry without a node hides a real file. A folder's node hides the content of a real folder, unless it was copied up.
static struct entry {
	struct entry *next;
	char *path;
	struct node *node;
	bool opaque;
	enum { BY_PROGRAM, BY_SHIM, BY_PARENT } made;
} *entries;

char working_folder[PATH_MAX];
// Until the program changes something, the kernel can resolve most paths.
static bool changed;

// These are the only real files below /proc, /sys and /dev that a program sees.
static const char *const revealed[] = {"/proc/self/exe", "/proc/self/maps", "/proc/self/cmdline", "/proc/self/fd/4"};

static const struct {
	const char *path, *content;
} replacements[] = {
	{"/etc/hosts", "127.0.0.1 localhost\n"},
	{"/etc/resolv.conf", "nameserver " NAME_SERVER "\n"},
	{"/etc/nsswitch.conf", "passwd: files\ngroup: files\nhosts: files dns\nservices: files\nprotocols: files\n"},
	{"/sys/devices/system/cpu/online", "0\n"},
	{"/sys/devices/system/cpu/possible", "0\n"},
};

static struct entry *find_entry(const char *path) {
	struct entry *e = entries;
	while (e && strcmp(e->path, path))
		e = e->next;
	return e;
}

bool is_below(const char *path, const char *folder) { return has_prefix(path, folder) && path[strlen(folder)] == '/'; }

bool is_same_file(const struct stat *a, const struct stat *b) { return a->st_dev == b->st_dev && a->st_ino == b->st_ino; }

const char *moved_path(const char *path, const char *from, const char *to) {
	static char moved[PATH_MAX];
	if (strcmp(path, from) && !is_below(path, from))
		return NULL;
	if (snprintf(moved, sizeof moved, "%s%s", to, path + strlen(from)) >= PATH_MAX)
		unsupported("a path of more than %d bytes", PATH_MAX);
	return moved;
}

static bool is_system_path(const char *path) { return is_below(path, "/proc") || is_below(path, "/sys") || is_below(path, "/dev"); }

static bool is_revealed(const char *path) {
	for (size_t i = 0; i < COUNT(revealed); i++)
		if (!strcmp(path, revealed[i]))
			return true;
	return false;
}

struct node *new_node(mode_t mode) {
	static ino_t created;
	struct node *n = allocate(sizeof *n);
	n->mode = mode;
	n->number = ++created;
	return n;
}

void touch(struct node *n) { n->modified = to_timespec(wall_time()); }

void describe_node(const struct node *n, struct stat *info) {
	*info = (struct stat){
		.st_dev = LAYER_DEVICE, .st_ino = n->number, .st_mode = n->mode, .st_nlink = 1, .st_uid = real(SYS_geteuid),
		.st_gid = real(SYS_getegid), .st_size = n->content.size, .st_blksize = EXEC_PAGESIZE,
		.st_blocks = howmany(n->content.size, DEV_BSIZE), .st_atim = n->modified, .st_mtim = n->modified, .st_ctim = n->modified,
	};
}

static struct entry *put_entry(const char *path, struct node *n) {
	end_if_probe();
	struct entry *e = find_entry(path);
	if (!e) {
		e = allocate(sizeof *e);
		*e = (struct entry){.next = entries, .path = copy_string(path)};
		entries = e;
	}
	e->node = n;
	e->opaque = true;
	e->made = BY_PROGRAM;
	changed = true;
	return e;
}

void set_entry(const char *path, struct node *n) { put_entry(path, n); }

static void provide(const char *path, const char *content) {
	struct node *n = new_node(S_IFREG | 0644);
	append(&n->content, content, strlen(content));
	set_entry(path, n);
}

void start_layer(void) {
	if (real(SYS_getcwd, working_folder, sizeof working_folder) < 0)
		give_up("the working folder is gone");
	for (size_t i = 0; i < COUNT(replacements); i++)
		provide(replacements[i].path, replacements[i].content);
	provide("/etc/hostname", host_name);
	set_entry("/dev/shm", new_node(S_IFDIR | S_ISVTX | 0777));
	put_entry("/proc/self", new_node(S_IFDIR | 0555))->opaque = false;
	for (struct entry *e = entries; e; e = e->next)
		e->made = BY_SHIM;
	changed = false;
}

void mark_foreign(const char *path) { put_entry(path, NULL)->made = BY_PARENT; }

static void refuse_foreign(const struct entry *e) {
	if (e && e->made == BY_PARENT)
		unsupported("its parent's changes to %s", e->path);
}

void list_changes(struct buffer *paths, bool with_foreign) {
	for (const struct entry *e = entries; e; e = e->next) {
		struct stat hidden;
		bool is_own = e->made == BY_PROGRAM && (e->node || real(SYS_lstat, e->path, &hidden) == 0);
		if (is_own || (with_foreign && e->made == BY_PARENT))
			append(paths, e->path, strlen(e->path) + 1);
	}
}

static bool is_hidden(const char *path) {
	for (struct entry *e = entries; e; e = e->next)
		if (e->opaque && is_below(path, e->path))
			return true;
	return is_system_path(path) && !is_revealed(path);
}

// look_up fills in a place from its path.
static long look_up(struct place *p, bool follows_link) {
	struct entry *e = find_entry(p->path);
	refuse_foreign(e);
	p->node = e ? e->node : NULL;
	p->info = (struct stat){0};
	if (p->node)
		describe_node(p->node, &p->info);
	else if (is_device(p->path))
		p->info = (struct stat){.st_mode = S_IFCHR | 0666, .st_nlink = 1};
	if (e || p->info.st_mode || is_hidden(p->path))
		return 0;
	long result = real(follows_link ? SYS_stat : SYS_lstat, p->path, &p->info);
	return result == -ENOENT ? 0 : result;
}

// follow_link puts the target of the link at p before the rest of a path.
static long follow_link(const struct place *p, char rest[PATH_MAX]) {
	static char target[PATH_MAX];
	long size = p->node ? (long)peek(&p->node->content, 0, target, sizeof target) : real(SYS_readlink, p->path, target, sizeof target);
	if (size < 0)
		return size;
	if (size + strlen(rest) >= PATH_MAX)
		return -ENAMETOOLONG;
	memmove(rest + size, rest, strlen(rest) + 1);
	memcpy(rest, target, size);
	return 0;
}

// descend moves the first name of rest to the end of path. The root is the empty path.
static long descend(char path[PATH_MAX], char *rest) {
	char *name = rest + strspn(rest, "/"), *last = strrchr(path, '/');
	size_t size = strcspn(name, "/"), length = strlen(path);
	if (length + 1 + size >= PATH_MAX)
		return -ENAMETOOLONG;
	if (size == 2 && has_prefix(name, "..")) {
		if (last)
			*last = 0;
	} else if (size > 1 || (size == 1 && *name != '.')) {
		snprintf(path + length, PATH_MAX - length, "/%.*s", (int)size, name);
	}
	memmove(rest, name + size, strlen(name + size) + 1);
	return 0;
}

// walk resolves an absolute path name by name, and consumes it.
static long walk(struct place *p, char rest[PATH_MAX], bool follows_last) {
	p->path[0] = 0;
	for (int links = 0;;) {
		long result = descend(p->path, rest);
		bool last = rest[strspn(rest, "/")] == 0;
		if (last && p->path[0] == 0)
			strcpy(p->path, "/");
		if (result == 0 && !last && (p->path[0] == 0 || (is_system_path(p->path) && !find_entry(p->path))))
			continue;
		if (result < 0 || (result = look_up(p, follows_last && is_revealed(p->path))) < 0)
			return result;
		if (S_ISLNK(p->info.st_mode) && (*rest || follows_last)) {
			if ((result = ++links > MAX_LINKS ? -ELOOP : follow_link(p, rest)) < 0)
				return result;
			*(*rest == '/' ? p->path : strrchr(p->path, '/')) = 0;
		} else if (*rest && p->info.st_mode && !S_ISDIR(p->info.st_mode)) {
			return -ENOTDIR;
		} else if (last || !p->info.st_mode) {
			return last ? 0 : -ENOENT;
		}
	}
}

long resolve(struct place *p, int folder, const char *path, int how) {
	static char whole[PATH_MAX];
	if (!path || !*path)
		return path ? -ENOENT : -EFAULT;
	const char *base = *path == '/' ? "" : folder == AT_FDCWD ? working_folder : path_of(folder);
	if (!base)
		return file_at(folder) ? -ENOTDIR : -EBADF;
	if (*path != '/' && is_unlinked(folder))
		return -ENOENT;
	bool needs_slash = *base && strcmp(base, "/");
	if (snprintf(whole, sizeof whole, "%s%s%s", base, needs_slash ? "/" : "", path) >= PATH_MAX)
		return -ENAMETOOLONG;
	bool is_plain = !strstr(whole, "//") && !strstr(whole, "/.") && whole[strlen(whole) - 1] != '/';
	if (changed || how & FOR_CHANGE || !is_plain)
		return walk(p, whole, how & FOLLOW_LINK);
	strcpy(p->path, whole);
	long result = look_up(p, false);
	bool must_walk = result == 0 && (S_ISDIR(p->info.st_mode) || (S_ISLNK(p->info.st_mode) && how & FOLLOW_LINK));
	return must_walk ? walk(p, whole, how & FOLLOW_LINK) : result;
}

long resolve_existing(struct place *p, int folder, const char *path, int how) {
	long result = resolve(p, folder, path, how);
	return result == 0 && !p->info.st_mode ? -ENOENT : result;
}

long copy_up(struct place *p, bool with_content) {
	if (p->node)
		return 0;
	struct node *n = new_node(p->info.st_mode);
	n->modified = p->info.st_mtim;
	long result = 0;
	if (S_ISREG(n->mode) && with_content) {
		long fd = real(SYS_open, p->path, O_RDONLY);
		result = fd < 0 ? fd : append_file(&n->content, fd);
		real(SYS_close, fd);
	} else if (S_ISLNK(n->mode)) {
		resize(&n->content, PATH_MAX);
		result = real(SYS_readlink, p->path, n->content.data, PATH_MAX);
		resize(&n->content, MAX(0, result));
	} else if (!S_ISREG(n->mode) && !S_ISDIR(n->mode)) {
		return -EPERM;
	}
	if (result < 0)
		return result;
	put_entry(p->path, p->node = n)->opaque = false;
	redirect_readers(&p->info, n);
	redirect_mappings(&p->info, n);
	describe_node(n, &p->info);
	return 0;
}

long move_folder(const char *from, const char *to) {
	struct entry *folder = find_entry(from);
	if (!folder || !folder->opaque)
		return -EXDEV; // As on overlayfs. Callers then copy.
	for (struct entry *e = entries; e; e = e->next) {
		const char *moved = e->node ? moved_path(e->path, from, to) : NULL;
		if (!moved)
			continue;
		set_entry(moved, e->node);
		e->node = NULL;
	}
	const char *moved = moved_path(working_folder, from, to);
	if (moved)
		strcpy(working_folder, moved);
	return 0;
}

static void add_name(struct buffer *names, const char *name, unsigned char type) {
	struct listed_name listed = {.type = type};
	snprintf(listed.name, sizeof listed.name, "%s", name);
	append(names, &listed, sizeof listed);
}

static long list_real_names(const char *folder, struct buffer *names) {
	static _Alignas(struct dirent64) char records[1 << 14];
	static char path[PATH_MAX + NAME_MAX + 2];
	long fd = real(SYS_open, *folder ? folder : "/", O_RDONLY | O_DIRECTORY), size;
	if (fd < 0)
		return fd;
	while ((size = real(SYS_getdents64, fd, records, sizeof records)) > 0) {
		for (struct dirent64 *d = (void *)records; (char *)d < records + size; d = (void *)((char *)d + d->d_reclen)) {
			snprintf(path, sizeof path, "%s/%s", folder, d->d_name);
			if (strcmp(d->d_name, ".") && strcmp(d->d_name, "..") && !find_entry(path) && !is_hidden(path))
				add_name(names, d->d_name, d->d_type);
		}
	}
	real(SYS_close, fd);
	return size;
}

// sort_names is Shell's method. The C library's qsort allocates.
static void sort_names(struct listed_name *names, size_t count) {
	for (size_t gap = count / 2; gap > 0; gap = gap == 2 ? 1 : gap * 5 / 11) {
		for (size_t i = gap; i < count; i++) {
			struct listed_name moving = names[i];
			size_t at = i;
			for (; at >= gap && strcmp(names[at - gap].name, moving.name) > 0; at -= gap)
				names[at] = names[at - gap];
			names[at] = moving;
		}
	}
}

long list_folder(const char *path, struct buffer *names) {
	const struct entry *own = find_entry(path);
	const char *folder = strcmp(path, "/") ? path : "";
	long result = own && own->opaque ? 0 : list_real_names(folder, names);
	for (struct entry *e = entries; e; e = e->next) {
		if (!is_below(e->path, folder) || strchr(e->path + strlen(folder) + 1, '/'))
			continue;
		refuse_foreign(e);
		if (e->node)
			add_name(names, e->path + strlen(folder) + 1, IFTODT(e->node->mode));
	}
	add_name(names, ".", DT_DIR);
	add_name(names, "..", DT_DIR);
	sort_names((struct listed_name *)names->data, names->size / sizeof(struct listed_name));
	return result;
}
