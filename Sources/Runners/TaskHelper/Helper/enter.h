// Runs an additional program in a running task: joins its namespaces, forks a child that drops privileges, waits for
// the child, and forwards signals.
//
// With `terminal` the child gets a terminal of the sandbox's own /dev/pts, so that `tty` and `ttyname` work;
// this process then carries bytes between it and its own standard descriptors. With the options of `view.h` the child
// sees staged files.

enum { PUMP_BYTES = 16384, DRAIN_ROUNDS = 64 };

/// A message from the daemon on the control pipe: 8 bytes, little-endian.
struct control {
    byte kind;  // 's': send signal `first`; 'w': the window has `first` rows and `second` columns
    byte zero;
    unsigned short first, second, zeros;
};

struct pump {
    byte bytes[PUMP_BYTES];
    word start, end;
    int from, to;  // -1: ended
};

struct window { unsigned short rows, columns, x, y; };

/// Opens a terminal of the sandbox. Returns the master and stores the other end in `slave`.
static int open_terminal(const struct drop *drop, int *slave) {
    int unlock = 0;
    long master = CALL4(openat, AT_FDCWD, "/dev/pts/ptmx", O_RDWR | O_NOCTTY | O_NONBLOCK | O_CLOEXEC, 0);
    if (master < 0) fail(drop, "the task has no terminals", master, 125);
    long result = CALL3(ioctl, master, TIOCSPTLCK, &unlock);
    if (result < 0) fail(drop, "cannot unlock a terminal", result, 125);
    result = CALL3(ioctl, master, TIOCGPTPEER, O_RDWR | O_NOCTTY | O_CLOEXEC);
    if (result < 0) fail(drop, "cannot open a terminal", result, 125);
    *slave = (int)result;
    // The program may open its terminal by name, so the task's user must own it.
    CALL3(fchown, *slave, drop->uid, drop->gid);
    return (int)master;
}

static void pump_fill(struct pump *pump) {
    long got = CALL3(read, pump->from, pump->bytes, PUMP_BYTES);
    if (got == -EAGAIN || got == -EINTR) return;
    if (got <= 0) { pump->from = -1; return; }
    pump->start = 0;
    pump->end = (word)got;
}

static void pump_flush(struct pump *pump) {
    long put = CALL3(write, pump->to, pump->bytes + pump->start, pump->end - pump->start);
    if (put == -EAGAIN || put == -EINTR) return;
    if (put < 0) { pump->to = -1; pump->start = pump->end = 0; return; }
    pump->start += (word)put;
}

/// The event that `poll` should wait for on this pump, one descriptor at a time.
static struct pollfd pump_polled(const struct pump *pump) {
    struct pollfd polled = {-1, 0, 0};
    if (pump->start < pump->end) { polled.fd = pump->to; polled.events = POLLOUT; }
    else if (pump->to >= 0) { polled.fd = pump->from; polled.events = POLLIN; }
    return polled;
}

static void pump_turn(struct pump *pump, struct pollfd event) {
    if (event.revents == 0) return;
    if (pump->start < pump->end) pump_flush(pump); else pump_fill(pump);
}

static struct pump inward, outward;

/// Signals all of the program's processes, or only the child if it does not lead their group yet.
static void signal_program(long child, int number) {
    if (CALL2(kill, -child, number) < 0) CALL2(kill, child, number);
}

/// Serves child, control pipe and terminal until the child has ended. Never returns.
__attribute__((noreturn)) static void attend(const struct drop *drop, long child, int control, int master) {
    long handle = CALL2(pidfd_open, child, 0);
    struct control order;
    word have = 0;
    int status = 0;
    inward.from = master >= 0 ? 0 : -1;
    inward.to = master;
    outward.from = master;
    outward.to = 1;
    // A paused reader must not keep the child from being reaped: the sandbox can't end before that.
    if (master >= 0) CALL3(fcntl, 1, F_SETFL, O_NONBLOCK);
    for (;;) {
        struct pollfd polls[4] = {
            {(int)handle, POLLIN, 0}, {control, POLLIN, 0}, pump_polled(&inward), pump_polled(&outward)};
        long ready = CALL5(ppoll, polls, 4, 0, 0, 0);
        if (ready < 0 && ready != -EINTR) signal_program(child, SIGKILL);
        if (polls[1].revents != 0) {
            long got = CALL3(read, control, (byte *)&order + have, sizeof order - have);
            if (got > 0) have += (word)got;
            if (got == 0 || (got < 0 && got != -EAGAIN && got != -EINTR)) {
                // The client that asked for the program is gone. A tool first removes the file that it was writing.
                signal_program(child, drop->is_tool ? SIGTERM : SIGKILL);
                control = -1;
            }
            if (have == sizeof order) {
                have = 0;
                struct window window = {order.first, order.second, 0, 0};
                // A relay sends SIGKILL for a client that it has lost, and a tool may have a write to finish.
                int is_softened = drop->is_tool && order.first == SIGKILL;
                if (order.kind == 's' && order.first < 65) signal_program(child, is_softened ? SIGTERM : order.first);
                if (order.kind == 'w' && master >= 0) CALL3(ioctl, master, TIOCSWINSZ, &window);
            }
        }
        pump_turn(&inward, polls[2]);
        pump_turn(&outward, polls[3]);
        // A process that a verification leaves behind would keep the view's mounts for as long as the task lives.
        if (polls[0].revents != 0 && view.count > 0) signal_program(child, SIGKILL);
        long ended = polls[0].revents == 0 ? 0 : CALL4(wait4, child, &status, WNOHANG, 0);
        if (ended == child) break;
    }
    if (master >= 0) CALL3(fcntl, 1, F_SETFL, 0);
    // Drains the output written before the exit; does not wait for a background process that keeps the terminal.
    for (int round = 0; master >= 0 && round < DRAIN_ROUNDS && outward.to >= 0; round++) {
        struct pollfd polled = pump_polled(&outward);
        if (polled.fd < 0) break;
        struct timespec { long seconds, nanoseconds; } none = {0, 0};
        // A paused reader still gets all output; a reader that is gone ends this loop by closing the pipe.
        if (CALL5(ppoll, &polled, 1, polled.events == POLLOUT ? 0 : &none, 0, 0) <= 0) break;
        pump_turn(&outward, polled);
    }
    leave_like(status);
}

enum { TASK_NAMESPACES = CLONE_NEWPID | CLONE_NEWNS | CLONE_NEWIPC | CLONE_NEWUTS | CLONE_NEWNET };

static void join_namespaces(const struct drop *drop, int task, word kinds) {
    long result = CALL2(setns, task, kinds);
    if (result == -ESRCH) fail(drop, "the task has ended", 0, 125);
    if (result < 0) fail(drop, "cannot join the task's namespaces", result, 125);
}

/// Lets the program reopen its pipes as /dev/stdout and the like, as a server does that logs there.
static void share_streams(void) {
    for (int each = 0; each < 3; each++) CALL2(fchmod, each, each == 0 ? 0444 : 0222);
}

__attribute__((noreturn)) static void enter_main(char **words, char **environment) {
    struct drop drop;
    int task = -1, control = -1, terminal = 0, master = -1, slave = -1, ok = 1;
    struct window window = {24, 80, 0, 0};
    const char *value;
    drop_defaults(&drop);
    drop.report = 2;
    drop.dies_with_parent = 1;
    give_up_oom_protection();
    for (; *words != 0 && !same(*words, "--"); words++) {
        if ((value = after(*words, "task="))) task = (int)number(&value, &ok);
        else if ((value = after(*words, "control="))) control = (int)number(&value, &ok);
        else if ((value = after(*words, "terminal="))) {  // ROWSxCOLUMNS
            terminal = 1;
            window.rows = (unsigned short)number(&value, &ok);
            if (*value++ != 'x') ok = 0;
            else window.columns = (unsigned short)number(&value, &ok);
        } else if (!view_option(*words) && !drop_option(&drop, *words)) ok = 0;
        if (!ok) fail(&drop, "an option of the helper is wrong", 0, 125);
    }
    if (*words == 0 || words[1] == 0 || drop.has_user != 3 || task < 0)
        fail(&drop, "task, user or command is missing", 0, 125);
    drop.command = words + 1;

    copy_staged(&drop);
    join_namespaces(&drop, task, TASK_NAMESPACES);
    show_staged(&drop);
    share_streams();
    CALL1(chdir, "/");
    if (terminal) {
        master = open_terminal(&drop, &slave);
        CALL3(ioctl, master, TIOCSWINSZ, &window);
    }
    long child = CALL5(clone, SIGCHLD, 0, 0, 0, 0);
    if (child < 0) fail(&drop, "cannot fork", child, 125);
    if (child == 0) {
        CALL1(setsid, 0);
        if (terminal) {
            for (int each = 0; each < 3; each++) CALL3(dup3, slave, each, 0);
            CALL3(ioctl, 0, TIOCSCTTY, 0);
        }
        drop_and_execute(&drop, environment);
    }
    // Only the program may hold its end of a pipe, or the reader would wait for this process too.
    if (slave >= 0) CALL1(close, slave);
    if (!terminal) for (int each = 0; each < 3; each++) CALL1(close, each);
    for (int each = 3; each < 1024; each++) if (each != control && each != master) CALL1(close, each);
    attend(&drop, child, control, master);
}
