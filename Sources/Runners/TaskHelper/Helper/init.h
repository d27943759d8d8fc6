// Process 1 of a sandbox: starts the task's program, copies its output to the log, reaps, and exits with its code.
//
// The program gets a pipe, never the log's descriptor, with which it could reserve the whole disk. This process does
// the copying, not the daemon, whose death would block the task. It interprets nothing that the task writes.
//
// bwrap's own process 1 is user 0 without capabilities, so a task of user 0 could trace it and open its executable on
// the host. This process keeps its capabilities and is not dumpable; either is enough for the kernel to refuse both.

enum { MOST_COVERS = 4, OUTPUT_BYTES = 65536, TRIM_BYTES = 1 << 20 };

struct output {
    int pipe, log;
    long kept;       // Bytes at the log's end that this process never frees.
    long untrimmed;  // Bytes written since the last trim.
};

/// A file of the task's own, `source`, which is shown in place of the host's `target`.
struct cover { const char *source, *target; };

/// Frees the disk space of the log's oldest bytes. The daemon does so earlier, but it may be slow or dead.
static void trim_log(struct output *output) {
    output->untrimmed = 0;
    long old = CALL3(lseek, output->log, 0, 2 /* SEEK_END */) - output->kept;
    if (old <= 0) return;
    // On a file system without holes, the old output is dropped so that the size limit holds.
    if (CALL4(fallocate, output->log, 3 /* KEEP_SIZE, PUNCH_HOLE */, 0, old) < 0) CALL2(ftruncate, output->log, 0);
}

/// Copies one chunk from the pipe to the log and returns its length. A full disk loses output but never stops the task.
static long carry_output(struct output *output) {
    static byte bytes[OUTPUT_BYTES];
    long got = CALL3(read, output->pipe, bytes, sizeof bytes);
    if (got <= 0) return 0;
    for (long done = 0, put; done < got; done += put)
        if ((put = CALL3(write, output->log, bytes + done, got - done)) <= 0) break;
    if ((output->untrimmed += got) >= TRIM_BYTES) trim_log(output);
    return got;
}

/// Copies only the bytes that are in the pipe now: children of the program may keep writing.
static void drain_output(struct output *output) {
    int left = 0;
    CALL3(ioctl, output->pipe, FIONREAD, &left);
    for (long got = 1; left > 0 && got > 0; left -= (int)got) got = carry_output(output);
}

static int is_same_file(const char *left, const char *right) {
    struct statx one, other;
    return CALL5(statx, AT_FDCWD, left, 0, STATX_INO, &one) == 0 && CALL5(statx, AT_FDCWD, right, 0, STATX_INO, &other) == 0 &&
           one.stx_ino == other.stx_ino && one.stx_dev_major == other.stx_dev_major && one.stx_dev_minor == other.stx_dev_minor;
}

/// Mounts the covers that are missing, and returns 0 or an error. The kernel removes a cover whenever the host
/// replaces the file below it, as `useradd` does. The list ends with a cover without a source.
static long mount_covers(const struct cover *cover) {
    long error = 0;
    for (; cover->source != 0; cover++) {
        long result = is_same_file(cover->source, cover->target) ? 0 : CALL5(mount, cover->source, cover->target, 0, MS_BIND, 0);
        if (result < 0) error = result;
    }
    return error;
}

/// Protects the files of the host that bwrap leaves to their owner, user 0.
static void protect_kernel_files(const struct drop *drop) {
    // These are the host's device nodes. On a read-only mount a device is still writable, but its mode is fixed.
    static const char *const devices[] = {"/dev/null", "/dev/zero", "/dev/full", "/dev/random", "/dev/urandom", "/dev/tty", 0};
    static const char *const hidden[] = {"/proc/keys", "/proc/timer_list", "/proc/sched_debug", 0};
    long result;
    for (const char *const *path = devices; *path != 0; path++) {
        result = CALL5(mount, 0, *path, 0, MS_REMOUNT | MS_BIND | MS_RDONLY | MS_NOSUID | MS_NOEXEC, 0);
        if (result < 0) fail(drop, "cannot protect the host's devices", result, 125);
    }
    for (const char *const *path = hidden; *path != 0; path++) {
        result = CALL5(mount, "/dev/null", *path, 0, MS_BIND, 0);
        if (result < 0 && result != -ENOENT) fail(drop, "cannot hide a file of /proc", result, 125);
    }
    // A file mode that is changed in one /proc changes in every /proc.
    word flags = MS_REMOUNT | MS_BIND | MS_RDONLY | MS_NOSUID | MS_NODEV | MS_NOEXEC;
    if (drop->uid == 0 && (result = CALL5(mount, 0, "/proc", 0, flags, 0)) < 0) fail(drop, "cannot protect /proc", result, 125);
}

/// Forks the program, which writes to `pipe`, and returns its PID.
///
/// `streams`: the first of three pipes to a client, which become the program's standard streams instead; or -1.
static long fork_program(const struct drop *drop, int pipe, int streams, char **environment) {
    long child = CALL5(clone, SIGCHLD, 0, 0, 0, 0);
    if (child < 0) fail(drop, "cannot fork", child, 125);
    if (child > 0) return child;
    // A signal to the program's process group must not reach bwrap's monitor outside.
    CALL1(setsid, 0);
    // The inherited standard input was opened on the host's writable mount.
    long result = CALL4(openat, AT_FDCWD, "/dev/null", O_RDONLY | O_CLOEXEC, 0);
    if (result >= 0) result = CALL3(dup3, result, 0, 0);
    for (int each = 1; result >= 0 && each < 3; each++) result = CALL3(dup3, pipe, each, 0);
    for (int each = 0; streams >= 0 && result >= 0 && each < 3; each++) {
        result = CALL3(dup3, streams + each, each, 0);
        CALL3(fchown, each, drop->uid, drop->gid);
    }
    if (result < 0) fail(drop, "cannot open the standard streams", result, 125);
    // The program must own the pipe to reopen it as /dev/stdout.
    CALL3(fchown, pipe, drop->uid, drop->gid);
    drop_and_execute(drop, environment);
}

/// Whether the `wait4` status means that `child` has ended. A child that asked to be traced also reports stops, and is
/// detached.
static int has_ended(long child, int status) {
    if ((status & 0xff) != 0x7f) return 1;
    CALL4(ptrace, 17 /* PTRACE_DETACH */, child, 0, (status >> 8) & 0xff);
    return 0;
}

/// Serves until `program` has ended. `children` is a signalfd of SIGCHLD, `mounts` the open table of mounts.
__attribute__((noreturn)) static void serve_program(
    long program, struct output *output, const struct cover *covers, int children, int mounts
) {
    for (int is_uncovered = 0;;) {
        struct pollfd polls[3] = {{output->pipe, POLLIN, 0}, {children, POLLIN, 0}, {mounts, POLLPRI, 0}};
        struct timespec { long seconds, nanoseconds; } pause = {0, 100000000};
        CALL5(ppoll, polls, 3, is_uncovered ? &pause : 0, 0, 0);
        if (polls[0].revents != 0) carry_output(output);
        if (polls[2].revents != 0 || is_uncovered) is_uncovered = mount_covers(covers) < 0;
        if (polls[1].revents == 0) continue;
        byte signal[128];
        CALL3(read, children, signal, sizeof signal);
        int status = 0;
        for (long ended; (ended = CALL4(wait4, -1, &status, WNOHANG | __WALL, 0)) > 0;) {
            if (!has_ended(ended, status) || ended != program) continue;
            drain_output(output);
            leave_like(status);
        }
    }
}

__attribute__((noreturn)) static void init_main(char **words, char **environment) {
    static struct cover covers[MOST_COVERS + 1];
    struct drop drop;
    struct output output = {-1, -1, 0, 0};
    int ok = 1, cover_count = 0, streams = -1, ends[2];
    char **options = words;
    const char *value;
    long result;
    drop_defaults(&drop);
    for (; *words != 0 && !same(*words, "--"); words++) {
        if ((value = after(*words, "log="))) output.log = (int)number(&value, &ok);
        else if ((value = after(*words, "streams="))) streams = (int)number(&value, &ok);
        else if ((value = after(*words, "kept="))) output.kept = (long)number(&value, &ok);
        else if ((value = after(*words, "cover=")) && cover_count < MOST_COVERS) covers[cover_count++].target = value;
        else if ((value = after(*words, "with=")) && cover_count > 0) covers[cover_count - 1].source = value;
        else if (!after(*words, "mount=") && !after(*words, "nested=")) ok = drop_option(&drop, *words);
        if (!ok) fail(&drop, "an option of the helper is wrong", 0, 125);
    }
    if (*words == 0 || words[1] == 0 || drop.has_user != 3 || output.log < 0)
        fail(&drop, "log, user or command is missing", 0, 125);
    drop.command = words + 1;

    // First, since a change of the file system user makes a process dumpable where `fs.suid_dumpable` says so.
    attach_mounts(&drop, options);
    // `prlimit` needs no capability if all the target's IDs are the caller's. No task has two different group IDs.
    if ((result = CALL3(setresgid, 65534, 0, 0)) < 0) fail(&drop, "cannot change the group", result, 125);
    forbid_tracing(&drop);
    protect_kernel_files(&drop);
    long mounts = CALL4(openat, AT_FDCWD, "/proc/self/mounts", O_RDONLY | O_CLOEXEC, 0);
    if ((result = mount_covers(covers)) < 0) fail(&drop, "cannot show the task's own files in /etc", result, 125);
    word child_signal = 1ul << (SIGCHLD - 1);
    CALL4(rt_sigprocmask, SIG_BLOCK, &child_signal, 0, 8);
    long children = CALL4(signalfd4, -1, &child_signal, 8, O_CLOEXEC | O_NONBLOCK);
    if (children < 0) fail(&drop, "cannot watch the program", children, 125);
    if ((result = CALL2(pipe2, ends, O_CLOEXEC)) < 0) fail(&drop, "cannot open a pipe", result, 125);
    // Non-blocking, because the task can read its own pipe and take bytes that `poll` reported here.
    output.pipe = ends[0];
    CALL3(fcntl, output.pipe, F_SETFL, O_NONBLOCK);
    long program = fork_program(&drop, ends[1], streams, environment);
    // The daemon waits until its descriptors are closed. The pipe keeps a writer, so that it never reports EOF.
    for (int each = 0; each < 64; each++)
        if (each != output.log && each != ends[0] && each != ends[1] && each != children && each != mounts) CALL1(close, each);
    serve_program(program, &output, covers, (int)children, (int)mounts);
}
