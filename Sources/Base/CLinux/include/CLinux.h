#pragma once
// The Linux interfaces that Swift can't express: address structures, variadic calls, the code between clone and exec.
// Every function returns 0 or a useful number, or a negative errno. Descriptors are made close-on-exec.
#include <malloc.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

// Sockets, non-blocking. `ip` is numeric.
int cl_is_numeric(const char *ip);
// Numeric addresses of `host`, one per line.
int cl_resolve(const char *host, char *out, size_t size);
int cl_tcp_listen(const char *ip, uint16_t port);
int cl_tcp_connect(const char *ip, uint16_t port);
int cl_unix_listen(const char *path);
int cl_unix_connect(const char *path);
// Sends one datagram without waiting. A path that begins with @ is in the abstract namespace.
int cl_unix_send(const char *path, const void *bytes, size_t count);
int cl_accept(int fd);
int cl_socket_error(int fd);
int cl_socket_name(int fd, bool peer, char *ip, size_t size, uint16_t *port);
// TCP_NODELAY, keepalive, and a 15 s timeout for unacknowledged data.
void cl_tcp_options(int fd);
// Removes that timeout, which also ends a connection whose peer does not read.
void cl_tcp_allow_stalls(int fd);
// The close that follows sends a reset.
void cl_tcp_reset(int fd);
int cl_peer_credentials(int fd, uint32_t *uid, uint32_t *gid, int32_t *pid);
// The host's addresses, without loopback, link-local ones and those of container engines' bridges: "ADDRESS INTERFACE"
// on each line.
int cl_addresses(char *out, size_t size);
// The host's own address on the route to the numeric `ip`. No packet is sent.
int cl_source_address(const char *ip, char *out, size_t size);

// A level-triggered epoll set. The events have libuv's values.
#define CL_READABLE 1
#define CL_WRITABLE 2
#define CL_DISCONNECT 4
#define CL_EPOLL_BATCH 16
struct cl_ready {
    int fd;
    int events;
    bool failed;
};
int cl_epoll_create(void);
// Waits for `events` of `fd` in place of `before`; no events: `fd` is not in the set.
int cl_epoll_change(int set, int fd, int before, int events);
// Stores at most CL_EPOLL_BATCH ready descriptors, without waiting, and returns their number.
int cl_epoll_take(int set, struct cl_ready *out);

int cl_is_socket(int fd);
int cl_set_nonblocking(int fd);
int cl_random(void *out, size_t count);
const char *cl_error_text(int code);

// Terminals.
int cl_get_window(int fd, uint16_t *rows, uint16_t *columns);
// Makes the terminal raw, or turns its echo off. Its state comes back by cl_restore, at exit, and before a signal
// ends the process. One terminal at a time: -EBUSY.
int cl_make_raw(int fd);
int cl_hide_input(int fd);
int cl_restore(void);
bool cl_can_read(int fd);
// Waits until `fd` can be read or written, or `wake` can be read. 1: `fd`; 0: `wake`, or the time is over.
int cl_wait(int fd, bool write, int wake, int milliseconds);

// Processes.
struct cl_spawn_arguments {
    const char *program;
    char *const *argv;
    char *const *envp;
    const char *directory;  // or null
    const int *child_fds;   // numbers in the child
    const int *our_fds;     // the descriptors that they copy
    int fd_count;           // at most 24
    bool dies_with_parent;
};
enum cl_stage { CL_CLONE = 1, CL_SESSION, CL_DESCRIPTORS, CL_DIRECTORY, CL_EXECUTE };
// Starts a child that executes a program in a session of its own, without waiting for it. Returns the pid, and sets
// `pidfd` and `report`: a pipe that ends empty once the program runs, or brings the `cl_stage` that failed and its errno.
int cl_spawn(const struct cl_spawn_arguments *request, int *pidfd, int *report);
int cl_pidfd_open(int pid);
int cl_pidfd_signal(int pidfd, int signal);
// Reaps a child that has ended. 1: `code` exited; 2: killed by signal `code`; 0: still runs; -ECHILD: not ours.
int cl_reap(int pidfd, int *code);

// Re-executes the program with every symbol of every library bound and without crash reports, unless it was started
// that way; returns only then (0), or on failure (-errno). No core files from then on.
int cl_leave_no_traces(void);

// The arguments of the process, its own name first, up to a null pointer.
char *const *cl_arguments(void);
// The variables of the process, up to a null pointer.
char *const *cl_environment(void);
// Enters a mount namespace in which /run is a new folder with the old one's entries, except `secrets` and `configs`.
// Anybody but root gets a user namespace too, so the process must have one thread.
int cl_enter_own_run(void);
// Shows the folder `source` at the new folder `target`, read-only.
int cl_bind_read_only(const char *source, const char *target);
// Core files off, not dumpable, SIGPIPE ignored, umask 077, limits for descriptors and locked memory raised.
int cl_harden(void);
// The kernel's ID of the calling thread.
int cl_thread_id(void);
// Names a thread; at most 15 bytes.
void cl_name_thread(unsigned long thread, const char *name);
// Makes a sealed, unchangeable file in memory; its descriptor is above those that `cl_spawn` gives to a child.
int cl_seal_program(const char *name, const void *bytes, size_t count);
// Opens a pipe: read end, write end.
int cl_pipe(int *ends);
// The name in a `struct dirent`, valid as long as the entry is.
const char *cl_entry_name(const void *entry);

// A thread's current work item; kind 0: none that is worth a record.
typedef struct {
    uint64_t kind, high, low, revision;
} cl_work_item;
// One record of a file of crashes, in this host's byte order; the time is that of CLOCK_BOOTTIME.
typedef struct {
    cl_work_item work_item;
    uint64_t milliseconds;
} cl_crash;
// Sets the calling thread's work item, and returns the previous one.
cl_work_item cl_exchange_work_item(cl_work_item work_item);
// From now on a thread that traps, aborts or faults in a work item appends a record to the file at `path`. Once per process.
int cl_record_crashes(const char *path);

// What lies at the source of a bind mount.
typedef struct {
    // `is_elsewhere`: it is neither a folder nor a regular file, or `is_share`.
    // `is_share`: it is on a network or cluster file system.
    int is_file, has_content, is_elsewhere, is_share;
    // Its creation time in nanoseconds or, where that is not kept, its inode.
    uint64_t birth;
} cl_place;
int cl_examine_place(const char *path, cl_place *place);
// Whether `source` is a folder or regular file, and another one than the process with the root `root` has at `target`.
// Returns 1 if so, 0 if not, or a negative errno.
int cl_is_other_file(const char *source, const char *root, const char *target);

// Makes a fanotify group that only reports, and never holds a process up.
int cl_opens_create(void);
// Reports each open of the file at `path`.
int cl_opens_watch(int group, const char *path);
// Stops reporting the opens of an open file.
void cl_opens_unwatch(int group, int file);
// One open: the file, which the caller closes, and the process. A negative file means that opens were lost.
typedef struct {
    int file, pid;
} cl_open;
enum { CL_OPENS_BATCH = 32 };
// Takes at most `CL_OPENS_BATCH` opens, and returns their number.
int cl_opens_take(int group, cl_open *opens);

// Gives the calling thread, and no other, the rights of this user over files, for good.
int cl_read_files_as(uint32_t uid, uint32_t gid, const uint32_t *groups, size_t count);
