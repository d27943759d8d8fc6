// Writes the tasks' system call filter to standard output, in the form that the kernel loads. `embed` runs this program
// when the helper is built, so that a host needs no libseccomp and no task can start without the filter.
//
// The baseline is Docker's default profile for a container without capabilities. A call that is newer than this list
// fails with ENOSYS, which makes C libraries fall back to an older call.
#include <errno.h>
#include <linux/sched.h>
#include <seccomp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/personality.h>
#include <sys/socket.h>

#define COUNT(list) (sizeof(list) / sizeof *(list))

/// The last call that was reviewed for this list: `futex_requeue` of Linux 6.7, on every architecture.
enum { LAST_JUDGED_CALL = 456 };

/// These calls fail with EPERM.
static const char *const refused[] = {
    // Namespaces and mounts: in a user namespace a task would have every capability.
    "unshare", "setns", "chroot", "pivot_root", "mount", "umount2", "mount_setattr", "move_mount", "open_tree", "fsopen",
    "fsconfig", "fsmount", "fspick", "open_by_handle_at", "sethostname", "setdomainname",
    // Keyrings belong to a user, and are shared across sandboxes.
    "add_key", "request_key", "keyctl",
    // Large parts of the kernel that need no capability and are often attacked.
    "bpf", "perf_event_open", "userfaultfd", "io_uring_setup", "io_uring_enter", "io_uring_register", "fanotify_init",
    // Other processes, and the placement of the host's memory.
    "kcmp", "pidfd_getfd", "process_madvise", "mbind", "get_mempolicy", "set_mempolicy", "set_mempolicy_home_node",
    "migrate_pages", "move_pages",
    // The administration of the host.
    "acct", "reboot", "kexec_load", "kexec_file_load", "init_module", "finit_module", "delete_module", "swapon", "swapoff",
    "quotactl", "quotactl_fd", "syslog", "settimeofday", "clock_settime", "iopl", "ioperm", "vhangup",
    // Obsolete calls.
    "_sysctl", "sysfs", "uselib", "ustat", "lookup_dcookie", "nfsservctl", "create_module", "query_module",
    "get_kernel_syms", "afs_syscall", "getpmsg", "putpmsg", "security", "tuxcall", "vserver",
};

static void check(int result) {
    if (result == 0) return;
    fprintf(stderr, "the filter of system calls cannot be made: %s\n", strerror(-result));
    exit(1);
}

static int is_refused(const char *name) {
    for (size_t at = 0; at < COUNT(refused); at++) if (strcmp(name, refused[at]) == 0) return 1;
    return 0;
}

/// Allows new processes and threads, but no new namespaces.
static void judge_clone(scmp_filter_ctx filter) {
    const scmp_datum_t namespaces =
        CLONE_NEWUSER | CLONE_NEWNS | CLONE_NEWPID | CLONE_NEWNET | CLONE_NEWIPC | CLONE_NEWUTS | CLONE_NEWCGROUP;
    check(seccomp_rule_add(filter, SCMP_ACT_ALLOW, SCMP_SYS(clone), 1, SCMP_A0(SCMP_CMP_MASKED_EQ, namespaces, 0)));
    for (scmp_datum_t flag = 1; flag <= namespaces; flag <<= 1) {
        if ((flag & namespaces) == 0) continue;
        check(seccomp_rule_add(filter, SCMP_ACT_ERRNO(EPERM), SCMP_SYS(clone), 1, SCMP_A0(SCMP_CMP_MASKED_EQ, flag, flag)));
    }
}

/// Refuses sockets to the hypervisor and to the kernel's ciphers. The kernel ignores the upper half of the argument; so
/// does the mask.
static void judge_socket(scmp_filter_ctx filter) {
    for (int family = 0; family < AF_MAX; family++) {
        unsigned action = family == AF_VSOCK || family == AF_ALG ? SCMP_ACT_ERRNO(EPERM) : SCMP_ACT_ALLOW;
        check(seccomp_rule_add(filter, action, SCMP_SYS(socket), 1, SCMP_A0(SCMP_CMP_MASKED_EQ, 0xffffffff, family)));
    }
}

/// Allows querying the personality, and personalities that change only the output of `uname`.
static void judge_personality(scmp_filter_ctx filter) {
    const scmp_datum_t allowed[] = {0xffffffff, PER_LINUX, PER_LINUX32, UNAME26, UNAME26 | PER_LINUX32};
    for (size_t at = 0; at < COUNT(allowed); at++)
        check(seccomp_rule_add(filter, SCMP_ACT_ALLOW, SCMP_SYS(personality), 1, SCMP_A0(SCMP_CMP_EQ, allowed[at])));
}

int main(void) {
    // The filter is for the hosts' kernels. A build under emulation would otherwise find that its own has no seccomp.
    check(seccomp_api_set(3 /* Linux 4.14 */));
    scmp_filter_ctx filter = seccomp_init(SCMP_ACT_ERRNO(ENOSYS));
    if (filter == NULL) check(-ENOMEM);
    // The calls of 32-bit programs have different numbers, and would bypass every rule.
    check(seccomp_attr_set(filter, SCMP_FLTATR_ACT_BADARCH, SCMP_ACT_KILL_PROCESS));
    check(seccomp_attr_set(filter, SCMP_FLTATR_CTL_OPTIMIZE, 2 /* a binary tree */));
    for (int call = 0; call <= LAST_JUDGED_CALL; call++) {
        char *name = seccomp_syscall_resolve_num_arch(SCMP_ARCH_NATIVE, call);
        if (call == SCMP_SYS(clone)) judge_clone(filter);
        else if (call == SCMP_SYS(socket)) judge_socket(filter);
        else if (call == SCMP_SYS(personality)) judge_personality(filter);
        // A filter cannot read the flags of `clone3`, which also starts a child in another control group.
        else if (name != NULL && call != SCMP_SYS(clone3))
            check(seccomp_rule_add(filter, is_refused(name) ? SCMP_ACT_ERRNO(EPERM) : SCMP_ACT_ALLOW, call, 0));
        free(name);
    }
    check(seccomp_export_bpf(filter, 1));
    return 0;
}
