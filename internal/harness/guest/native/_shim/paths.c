// The system calls that take a path. Changes need no permission, because they reach only the private layer.
#include "files.h"
#include <sys/statfs.h>

static mode_t creation_mask = 022;
// No thread switch happens in this file, and the stacks of some threads are small.
static struct place place, second;

static struct node *create(struct place *p, mode_t format, mode_t permissions) {
	p->node = new_node(format | (permissions & ALLPERMS & ~creation_mask));
	p->node->created = true;
	touch(p->node);
	set_entry(p->path, p->node);
	return p->node;
}

static long open_path(int folder, const char *path, int flags, mode_t permissions) {
	bool writes = (flags & O_ACCMODE) != O_RDONLY, exclusive = flags & O_CREAT && flags & O_EXCL;
	if ((flags & O_TMPFILE) == O_TMPFILE)
		return -EOPNOTSUPP;
	int how = (flags & O_NOFOLLOW || exclusive ? 0 : FOLLOW_LINK) | (writes || flags & O_CREAT ? FOR_CHANGE : 0);
	long result = resolve(&place, folder, path, how);
	mode_t mode = place.info.st_mode;
	if (result < 0)
		return result;
	if ((flags & (O_ACCMODE | O_DIRECTORY | O_PATH)) == O_RDONLY && (!mode || S_ISREG(mode)))
		note_read(place.path, place.node);
	if (!mode) {
		if (!(flags & O_CREAT))
			return -ENOENT;
		create(&place, S_IFREG, permissions)->scratch = exclusive && is_below(place.path, P_tmpdir) && permissions == (S_IRUSR | S_IWUSR);
		note_write(place.path, place.node, !(flags & O_APPEND));
		return open_place(&place, flags);
	}
	if (exclusive)
		return -EEXIST;
	if (S_ISLNK(mode))
		return -ELOOP;
	if (S_ISDIR(mode))
		return writes ? -EISDIR : open_place(&place, flags);
	if (flags & O_DIRECTORY)
		return -ENOTDIR;
	if (is_device(place.path))
		return open_device(place.path, flags);
	if (!S_ISREG(mode))
		unsupported("the special file %s", place.path);
	if (writes && (result = copy_up(&place, !(flags & O_TRUNC))) == 0 && flags & O_TRUNC) {
		note_write(place.path, place.node, true);
		result = truncate_node(place.node, 0);
	}
	return result < 0 ? result : open_place(&place, flags);
}

static int how_of(int flags) { return flags & AT_SYMLINK_NOFOLLOW ? 0 : FOLLOW_LINK; }

static long describe_path(int folder, const char *path, struct stat *info, int flags) {
	if (flags & AT_EMPTY_PATH && (!path || !*path))
		return folder == AT_FDCWD ? describe_path(folder, ".", info, 0) : describe_file(file_at(folder), info);
	long result = resolve_existing(&place, folder, path, how_of(flags));
	if (result == 0)
		*info = place.info;
	return result;
}

static long check_access(int folder, const char *path, int wanted, int flags) {
	long result = resolve_existing(&place, folder, path, how_of(flags));
	if (result < 0 || !(wanted & (R_OK | X_OK)) || S_ISLNK(place.info.st_mode) || is_device(place.path))
		return result;
	if (place.node)
		return wanted & X_OK && !(place.node->mode & S_IXUSR) ? -EACCES : 0;
	return real(SYS_access, place.path, wanted & ~W_OK);
}

static long read_link(int folder, const char *path, char *to, size_t size) {
	static const char aside[] = "/proc/locksim/aside/"; // A bootstrap cannot call the shim, but it can read a link.
	if (path && has_prefix(path, aside) && !strchr(path, '\n'))
		return ask_aside(path + strlen(aside), to, size);
	long result = resolve_existing(&place, folder, path, 0);
	if (result < 0 || !S_ISLNK(place.info.st_mode))
		return result < 0 ? result : -EINVAL;
	return place.node ? (long)peek(&place.node->content, 0, to, size) : real(SYS_readlink, place.path, to, size);
}

// make creates a folder, or a symbolic link if there is a target.
static long make(int folder, const char *path, mode_t permissions, const char *target) {
	long result = resolve(&place, folder, path, FOR_CHANGE);
	if (result < 0 || place.info.st_mode)
		return result < 0 ? result : -EEXIST;
	struct node *n = create(&place, target ? S_IFLNK : S_IFDIR, permissions);
	if (target)
		append(&n->content, target, strlen(target));
	return 0;
}

static long check_removable(const struct place *p, bool as_folder) {
	if (S_ISDIR(p->info.st_mode) != as_folder)
		return as_folder ? -ENOTDIR : -EISDIR;
	struct buffer names = {0};
	long result = as_folder ? list_folder(p->path, &names) : 0;
	deallocate(names.data);
	return result == 0 && names.size > 2 * sizeof(struct listed_name) ? -ENOTEMPTY : result;
}

static long remove_path(int folder, const char *path, bool as_folder) {
	long result = resolve_existing(&place, folder, path, FOR_CHANGE);
	if (result == 0 && (result = check_removable(&place, as_folder)) == 0) {
		if (S_ISREG(place.info.st_mode))
			note_removal(place.path, place.node);
		unlink_descriptors(&place.info);
		set_entry(place.path, NULL);
	}
	return result;
}

static long move_file(struct place *from, const char *to) {
	long result = copy_up(from, true);
	if (result < 0)
		return result;
	// A log that is rotated was never whole, unlike a new version of a file that takes the place of the old.
	if (!from->node->appended) {
		note_removal(from->path, from->node);
		from->node->scratch = false;
		note_write(to, from->node, true);
	}
	set_entry(to, from->node);
	set_entry(from->path, NULL);
	return 0;
}

static long move(int from_folder, const char *from, int to_folder, const char *to, int flags) {
	long result = flags & ~RENAME_NOREPLACE ? -EINVAL : resolve_existing(&place, from_folder, from, FOR_CHANGE);
	if (result < 0 || (result = resolve(&second, to_folder, to, FOR_CHANGE)) < 0 || !strcmp(place.path, second.path))
		return result;
	bool is_folder = S_ISDIR(place.info.st_mode);
	if (second.info.st_mode && (result = flags ? -EEXIST : check_removable(&second, is_folder)) < 0)
		return result;
	if (is_folder && is_below(second.path, place.path))
		return -EINVAL;
	result = is_folder ? move_folder(place.path, second.path) : move_file(&place, second.path);
	if (result < 0)
		return result;
	if (second.info.st_mode)
		unlink_descriptors(&second.info);
	move_descriptors(&place.info, place.path, second.path);
	return 0;
}

// prepare_change leaves a node in place. A NULL path means the descriptor itself.
static long prepare_change(int folder, const char *path, int flags) {
	if (!path && node_of(folder)) {
		place.node = node_of(folder);
		return 0;
	}
	if (!path && is_unlinked(folder))
		unsupported("a change of the deleted file %s", path_of(folder));
	if (!path && !(path = path_of(folder)))
		return file_at(folder) ? -EPERM : -EBADF;
	long result = resolve_existing(&place, folder, path, how_of(flags) | FOR_CHANGE);
	return result < 0 ? result : copy_up(&place, true);
}

static long set_permissions(int folder, const char *path, mode_t permissions) {
	long result = prepare_change(folder, path, 0);
	if (result == 0)
		place.node->mode = (place.node->mode & S_IFMT) | (permissions & ALLPERMS);
	return result;
}

static long set_times(int folder, const char *path, const struct timespec *times, int flags) {
	long result = prepare_change(folder, path, flags);
	if (result == 0 && (!times || times[1].tv_nsec == UTIME_NOW))
		touch(place.node);
	else if (result == 0 && times[1].tv_nsec != UTIME_OMIT)
		place.node->modified = times[1];
	return result;
}

static long truncate_path(const char *path, off_t size) {
	long result = prepare_change(AT_FDCWD, path, 0);
	return result < 0 ? result : S_ISDIR(place.node->mode) ? -EISDIR : truncate_node(place.node, size);
}

static long change_folder(const char *path) {
	long result = resolve_existing(&place, AT_FDCWD, path, FOLLOW_LINK);
	if (result < 0 || !S_ISDIR(place.info.st_mode))
		return result < 0 ? result : -ENOTDIR;
	strcpy(working_folder, place.path);
	return 0;
}

static long get_folder(char *to, size_t room) {
	if (strlen(working_folder) >= room)
		return -ERANGE;
	return strlen(strcpy(to, working_folder)) + 1;
}

// Real figures would change from run to run.
static long describe_file_system(long found, struct statfs *info) {
	enum { OVERLAYFS = 0x794c7630, BLOCKS = 1 << 22 };
	if (found == 0)
		*info = (struct statfs){.f_type = OVERLAYFS, .f_bsize = EXEC_PAGESIZE, .f_frsize = EXEC_PAGESIZE, .f_blocks = BLOCKS,
		                        .f_bfree = BLOCKS / 2, .f_bavail = BLOCKS / 2, .f_namelen = NAME_MAX};
	return found;
}

static long set_creation_mask(mode_t mask) {
	mode_t before = creation_mask;
	creation_mask = mask & ACCESSPERMS;
	return before;
}

long path_call(const struct call *c) {
	const union argument *a = c->a;
	switch (c->number) {
	case SYS_open: return open_path(AT_FDCWD, a[0].p, a[1].i, a[2].i);
	case SYS_openat: return open_path(a[0].i, a[1].p, a[2].i, a[3].i);
	case SYS_creat: return open_path(AT_FDCWD, a[0].p, O_WRONLY | O_CREAT | O_TRUNC, a[1].i);
	case SYS_stat: return describe_path(AT_FDCWD, a[0].p, a[1].p, 0);
	case SYS_lstat: return describe_path(AT_FDCWD, a[0].p, a[1].p, AT_SYMLINK_NOFOLLOW);
	case SYS_newfstatat: return describe_path(a[0].i, a[1].p, a[2].p, a[3].i);
	case SYS_access: return check_access(AT_FDCWD, a[0].p, a[1].i, 0);
	case SYS_faccessat: return check_access(a[0].i, a[1].p, a[2].i, 0);
	case SYS_faccessat2: return check_access(a[0].i, a[1].p, a[2].i, a[3].i);
	case SYS_readlink: return read_link(AT_FDCWD, a[0].p, a[1].p, a[2].size);
	case SYS_readlinkat: return read_link(a[0].i, a[1].p, a[2].p, a[3].size);
	case SYS_mkdir: return make(AT_FDCWD, a[0].p, a[1].i, NULL);
	case SYS_mkdirat: return make(a[0].i, a[1].p, a[2].i, NULL);
	case SYS_symlink: return make(AT_FDCWD, a[1].p, ACCESSPERMS, a[0].p);
	case SYS_symlinkat: return make(a[1].i, a[2].p, ACCESSPERMS, a[0].p);
	case SYS_unlink: return remove_path(AT_FDCWD, a[0].p, false);
	case SYS_rmdir: return remove_path(AT_FDCWD, a[0].p, true);
	case SYS_unlinkat: return remove_path(a[0].i, a[1].p, a[2].i & AT_REMOVEDIR);
	case SYS_rename: return move(AT_FDCWD, a[0].p, AT_FDCWD, a[1].p, 0);
	case SYS_renameat: return move(a[0].i, a[1].p, a[2].i, a[3].p, 0);
	case SYS_renameat2: return move(a[0].i, a[1].p, a[2].i, a[3].p, a[4].i);
	case SYS_chmod: return set_permissions(AT_FDCWD, a[0].p, a[1].i);
	case SYS_fchmod: return set_permissions(a[0].i, NULL, a[1].i);
	case SYS_fchmodat: return set_permissions(a[0].i, a[1].p, a[2].i);
	case SYS_chown: case SYS_lchown: return resolve_existing(&place, AT_FDCWD, a[0].p, 0);
	case SYS_fchownat: return resolve_existing(&place, a[0].i, a[1].p, 0);
	case SYS_fchown: return file_at(a[0].i) ? 0 : -EBADF;
	case SYS_utimensat: return set_times(a[0].i, a[1].p, a[2].p, a[3].i);
	case SYS_truncate: return truncate_path(a[0].p, a[1].n);
	case SYS_chdir: return change_folder(a[0].p);
	case SYS_fchdir: return path_of(a[0].i) ? change_folder(path_of(a[0].i)) : -EBADF;
	case SYS_getcwd: return get_folder(a[0].p, a[1].size);
	case SYS_statfs: return describe_file_system(resolve_existing(&place, AT_FDCWD, a[0].p, FOLLOW_LINK), a[1].p);
	case SYS_fstatfs: return describe_file_system(file_at(a[0].i) ? 0 : -EBADF, a[1].p);
	case SYS_umask: return set_creation_mask(a[0].i);
	case SYS_getxattr: case SYS_lgetxattr: case SYS_fgetxattr: case SYS_listxattr: case SYS_llistxattr: case SYS_flistxattr:
		return -EOPNOTSUPP;
	}
	return UNHANDLED;
}
