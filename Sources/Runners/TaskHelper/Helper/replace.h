// Replaces one file that is mounted into a running container.
//
//   task=N        a pidfd of the container's first process
//   target=PATH   where the container sees the file
//   old=INODE     a file that may be mounted there now; once for each
//   file=PATH     on the host: the new file. It is mounted beneath the old one, which is then unmounted, so a reader
//                 finds one of the two at any moment and the number of mounts stays the same. Needs Linux 6.5.
//   link=PATH     on the host: a symbolic link to the container's own view of the current generation. It is mounted
//                 over the old file if `file` can't go beneath it. That happens once: the link follows later changes.
//
// The container controls every folder and link on the path to the target. So the path is resolved once, inside the
// container's root; the result must be a mount of an `old` file; and all further calls use descriptors. This process
// joins only the mount namespace: the container's processes can't see it.

/// Exit codes, as `MountedFiles` reads them. Any other is an `errno`, and no mount has changed.
enum { REPLACED = 0, TARGET_IS_LINK = 200, TARGET_IS_FOREIGN = 201, OLD_FILE_STAYS = 202 };
enum { MOVE_BENEATH = 0x200 };

static long or_leave(long result) {
    if (result < 0) leave((int)-result);
    return result;
}

static struct statx facts_of(long file) {
    struct statx facts;
    memset(&facts, 0, sizeof facts);
    or_leave(CALL5(statx, file, "", AT_EMPTY_PATH | AT_STATX_DONT_SYNC, STATX_INO, &facts));
    return facts;
}

static int is_old_file(char **words, word inode) {
    for (int ok = 1; *words != 0; words++) {
        const char *value = after(*words, "old=");
        if (value != 0 && number(&value, &ok) == inode) return ok;
    }
    return 0;
}

/// Mounts `file` read-only beneath the mount `old`. Returns 0 if the kernel does not support that.
static int mount_beneath(long file, long old) {
    struct mount_attr closed = {.attr_set = MOUNT_ATTR_RDONLY};
    long result = CALL5(mount_setattr, file, "", AT_EMPTY_PATH, &closed, sizeof closed);
    if (result == 0) result = CALL5(move_mount, file, "", old, "", MOVE_BY_DESCRIPTORS | MOVE_BENEATH);
    return result != -ENOSYS && result != -EINVAL && or_leave(result) == 0;
}

__attribute__((noreturn)) static void replace_main(char **words) {
    int task = -1, ok = 1;
    const char *target = 0, *file_path = 0, *link_path = 0, *value;
    for (char **each = words; *each != 0; each++) {
        if ((value = after(*each, "task="))) task = (int)number(&value, &ok);
        else if ((value = after(*each, "target="))) target = value;
        else if ((value = after(*each, "file="))) file_path = value;
        else if ((value = after(*each, "link="))) link_path = value;
        else if (!after(*each, "old=")) ok = 0;
    }
    if (!ok || task < 0 || target == 0 || link_path == 0) leave(EINVAL);

    long file = file_path == 0 ? -1 : or_leave(CALL3(open_tree, AT_FDCWD, file_path, OPEN_TREE_CLONE));
    long link = or_leave(CALL3(open_tree, AT_FDCWD, link_path, OPEN_TREE_CLONE | AT_SYMLINK_NOFOLLOW));
    // `umount2` takes only a path, and the container's /proc is not to be trusted.
    long descriptors = or_leave(CALL3(openat, AT_FDCWD, "/proc/self/fd", O_PATH | O_DIRECTORY));
    or_leave(CALL2(setns, task, CLONE_NEWNS));

    long old = open_in_root(target);
    if (leads_nowhere(old)) leave(TARGET_IS_FOREIGN);
    struct statx found = facts_of(or_leave(old)), ours = facts_of(file < 0 ? link : file);
    if (found.stx_dev_major != ours.stx_dev_major || found.stx_dev_minor != ours.stx_dev_minor) leave(TARGET_IS_FOREIGN);
    if (!(found.stx_attributes & STATX_ATTR_MOUNT_ROOT)) leave(TARGET_IS_LINK);
    if (found.stx_ino == ours.stx_ino) leave(REPLACED);
    if (!is_old_file(words, found.stx_ino)) leave(TARGET_IS_FOREIGN);

    or_leave(CALL3(dup3, old, 20, 0));
    or_leave(CALL1(fchdir, descriptors));
    if (file >= 0 && mount_beneath(file, old)) leave(CALL2(umount2, "20", 2 /* MNT_DETACH */) < 0 ? OLD_FILE_STAYS : REPLACED);
    or_leave(CALL5(move_mount, link, "", old, "", MOVE_BY_DESCRIPTORS));
    leave(TARGET_IS_LINK);
}
