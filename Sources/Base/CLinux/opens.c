// fanotify, whose header Swift's Glibc lacks.
#include "CLinux.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/fanotify.h>
#include <unistd.h>

int cl_opens_create(void) {
    int flags = FAN_CLASS_NOTIF | FAN_CLOEXEC | FAN_NONBLOCK | FAN_UNLIMITED_MARKS;
    int group = fanotify_init(flags, O_RDONLY | O_CLOEXEC);
    return group < 0 ? -errno : group;
}

int cl_opens_watch(int group, const char *path) {
    return fanotify_mark(group, FAN_MARK_ADD | FAN_MARK_DONT_FOLLOW, FAN_OPEN, AT_FDCWD, path) < 0 ? -errno : 0;
}

void cl_opens_unwatch(int group, int file) { fanotify_mark(group, FAN_MARK_REMOVE, FAN_OPEN, file, NULL); }

int cl_opens_take(int group, cl_open *opens) {
    struct fanotify_event_metadata events[CL_OPENS_BATCH];
    ssize_t bytes = read(group, events, sizeof events);
    if (bytes < 0) return -errno;
    int count = 0;
    for (struct fanotify_event_metadata *event = events; FAN_EVENT_OK(event, bytes); event = FAN_EVENT_NEXT(event, bytes))
        opens[count++] = (cl_open){event->fd, event->pid};
    return count;
}
