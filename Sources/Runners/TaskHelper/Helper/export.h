// The program of the task through which `conclave import swarm` reads a Swarm's secrets. It is all that the task's image has.
#pragma once
#include "kernel.h"

/// Keeps the task alive for an hour, so that an import that was killed leaves nothing running.
__attribute__((noreturn)) static void linger_main(void) {
    long time[2] = {3600, 0};
    while (CALL2(nanosleep, time, time) == -EINTR) {}
    leave(0);
}

static void export_bytes(const char *bytes, long count) {
    for (long done = 0, put; done < count; done += put)
        if ((put = CALL3(write, 1, bytes + done, count - done)) <= 0) leave(125);
}

/// Prints a file and then its path, by which the reader knows that nothing was cut off.
__attribute__((noreturn)) static void export_main(const char *path) {
    char bytes[4096];
    CALL2(mlock, bytes, sizeof bytes);
    long file = CALL3(openat, AT_FDCWD, path, O_RDONLY), got;
    if (file < 0) leave(125);
    while ((got = CALL3(read, file, bytes, sizeof bytes)) > 0) export_bytes(bytes, got);
    if (got < 0) leave(125);
    export_bytes(path, (long)length(path));
    leave(0);
}
