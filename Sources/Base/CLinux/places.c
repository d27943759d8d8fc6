#include "CLinux.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/magic.h>
#include <linux/openat2.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <sys/syscall.h>
#include <unistd.h>

static int is_shared_file_system(const char *path) {
    enum { GFS2 = 0x01161970, LUSTRE = 0x0BD00BD0 };
    static const uint32_t kinds[] = {NFS_SUPER_MAGIC,  SMB_SUPER_MAGIC,   CIFS_SUPER_MAGIC, SMB2_SUPER_MAGIC, CEPH_SUPER_MAGIC,
                                     FUSE_SUPER_MAGIC, OCFS2_SUPER_MAGIC, AFS_FS_MAGIC,     GFS2,             LUSTRE};
    struct statfs system;
    if (statfs(path, &system) != 0) return 0;
    for (size_t each = 0; each < sizeof kinds / sizeof *kinds; each++)
        if ((uint32_t)system.f_type == kinds[each]) return 1;
    return 0;
}

// A new file system and a fresh checkout have entries that are no data.
static int has_content(const char *path) {
    static const char *const fillers[] = {".", "..", "lost+found", ".gitkeep", ".gitignore", ".keep", 0};
    DIR *folder = opendir(path);
    if (folder == 0) return 0;
    int found = 0;
    for (struct dirent *entry; !found && (entry = readdir(folder)) != 0;) {
        const char *const *filler = fillers;
        while (*filler != 0 && strcmp(*filler, entry->d_name) != 0) filler++;
        found = *filler == 0;
    }
    closedir(folder);
    return found;
}

int cl_examine_place(const char *path, cl_place *place) {
    struct statx status;
    if (statx(AT_FDCWD, path, 0, STATX_TYPE | STATX_INO | STATX_BTIME, &status) != 0) return -errno;
    place->is_file = S_ISREG(status.stx_mode);
    int is_data = place->is_file || S_ISDIR(status.stx_mode);
    place->is_share = is_data && is_shared_file_system(path);
    place->is_elsewhere = !is_data || place->is_share;
    if (place->is_elsewhere) return 0;
    place->has_content = place->is_file || has_content(path);
    int has_birth = (status.stx_mask & STATX_BTIME) != 0 && status.stx_btime.tv_sec != 0;
    place->birth = has_birth ? (uint64_t)status.stx_btime.tv_sec * 1000000000 + status.stx_btime.tv_nsec : status.stx_ino;
    return 0;
}

int cl_is_other_file(const char *source, const char *root, const char *target) {
    struct stat wanted, seen;
    if (stat(source, &wanted) != 0) return -errno;
    if (!S_ISDIR(wanted.st_mode) && !S_ISREG(wanted.st_mode)) return 0;
    int folder = open(root, O_PATH | O_DIRECTORY | O_CLOEXEC);
    if (folder < 0) return -errno;
    // The process's own links must not lead out of its root.
    struct open_how how = {.flags = O_PATH | O_CLOEXEC, .resolve = RESOLVE_IN_ROOT | RESOLVE_NO_MAGICLINKS};
    int file = (int)syscall(SYS_openat2, folder, target, &how, sizeof how);
    int error = file < 0 || fstat(file, &seen) != 0 ? errno : 0;
    if (file >= 0) close(file);
    close(folder);
    return error != 0 ? -error : seen.st_dev != wanted.st_dev || seen.st_ino != wanted.st_ino;
}

// The C library would change the groups of all threads.
int cl_read_files_as(uint32_t uid, uint32_t gid, const uint32_t *groups, size_t count) {
    int is_dumpable = prctl(PR_GET_DUMPABLE);
    if (syscall(SYS_setgroups, count, groups) != 0) return -errno;
    syscall(SYS_setfsgid, gid);
    syscall(SYS_setfsuid, uid);
    // The change has set this to the host's default for the whole process, which may allow core files.
    if (is_dumpable == 0) prctl(PR_SET_DUMPABLE, 0);
    return (uint32_t)syscall(SYS_setfsuid, -1) == uid ? 0 : -EPERM;
}
