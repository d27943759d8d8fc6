// Records a daemon's crashes: in C, because only a few calls are allowed in a signal handler.
#include "CLinux.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <time.h>
#include <unistd.h>

static __thread cl_work_item current;
static int file = -1;
static pid_t owner;
static struct sigaction earlier[NSIG];

cl_work_item cl_exchange_work_item(cl_work_item work_item) {
    cl_work_item outer = current;
    current = work_item;
    return outer;
}

static void record(int number) {
    // A child has this handler too, until it starts its program.
    if (current.kind != 0 && getpid() == owner) {
        struct timespec now;
        clock_gettime(CLOCK_BOOTTIME, &now);
        cl_crash crash = {current, (uint64_t)now.tv_sec * 1000 + (uint64_t)now.tv_nsec / 1000000};
        (void)!write(file, &crash, sizeof crash);
    }
    sigaction(number, &earlier[number], NULL);
    raise(number);
}

int cl_record_crashes(const char *path) {
    file = open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC | O_NOFOLLOW, 0600);
    if (file < 0) return -errno;
    owner = getpid();
    // The handler needs a stack when the loop has overflowed its own.
    static char spare[1 << 16];
    const stack_t stack = {.ss_sp = spare, .ss_size = sizeof spare};
    if (sigaltstack(&stack, NULL) != 0) return -errno;
    const struct sigaction action = {.sa_handler = record, .sa_flags = SA_ONSTACK};
    const int faults[] = {SIGILL, SIGTRAP, SIGABRT, SIGBUS, SIGFPE, SIGSEGV};
    for (unsigned number = 0; number < sizeof faults / sizeof *faults; number++) {
        if (sigaction(faults[number], &action, &earlier[faults[number]]) != 0) return -errno;
    }
    return 0;
}
