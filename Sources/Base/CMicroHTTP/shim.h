#include <linux/sockios.h>
#include <malloc.h>
#include <microhttpd.h>
#include <sys/ioctl.h>

// Serves a listening socket, or with -1 only added connections, from the thread that calls MHD_run.
// Swift can't call the variadic function itself.
static inline struct MHD_Daemon *cm_start(
    int socket, unsigned connections, unsigned idle_seconds, MHD_AccessHandlerCallback handler,
    MHD_NotifyConnectionCallback notify, void *context) {
    return MHD_start_daemon(
        MHD_USE_EPOLL | MHD_ALLOW_SUSPEND_RESUME | MHD_ALLOW_UPGRADE | (socket < 0 ? MHD_USE_NO_LISTEN_SOCKET : 0),
        0, NULL, NULL, handler, context,
        MHD_OPTION_CONNECTION_LIMIT, connections, MHD_OPTION_CONNECTION_TIMEOUT, idle_seconds,
        MHD_OPTION_NOTIFY_CONNECTION, notify, context,
        socket < 0 ? MHD_OPTION_END : MHD_OPTION_LISTEN_SOCKET, socket, MHD_OPTION_END);
}

// The descriptor that is readable when MHD_run has work.
static inline int cm_events(struct MHD_Daemon *daemon) {
    return MHD_get_daemon_info(daemon, MHD_DAEMON_INFO_EPOLL_FD)->epoll_fd;
}

static inline int cm_socket(struct MHD_Connection *connection) {
    return MHD_get_connection_info(connection, MHD_CONNECTION_INFO_CONNECTION_FD)->connect_fd;
}

static inline void cm_add(struct MHD_Daemon *daemon, int socket) {
    struct sockaddr address = {.sa_family = AF_UNIX};
    MHD_add_connection(daemon, socket, &address, sizeof address);
}

static inline void cm_never_time_out(struct MHD_Connection *connection) {
    MHD_set_connection_option(connection, MHD_CONNECTION_OPTION_TIMEOUT, 0u);
}

static inline void cm_end_upgrade(struct MHD_UpgradeResponseHandle *handle) {
    MHD_upgrade_action(handle, MHD_UPGRADE_ACTION_CLOSE);
}

// Whether the peer of a unix socket has yet to read something.
static inline int cm_has_unread(int socket) {
    int bytes = 0;
    return ioctl(socket, SIOCOUTQ, &bytes) == 0 && bytes > 0;
}

static inline void cm_overwrite_freed(void) { mallopt(M_PERTURB, 0xa5); }

// The names under which Swift imports these constants differ between versions of the library.
static const enum MHD_Result cm_yes = MHD_YES, cm_no = MHD_NO;
static const enum MHD_ValueKind cm_header = MHD_HEADER_KIND;
static const enum MHD_ValueKind cm_headers_and_arguments = MHD_HEADER_KIND | MHD_GET_ARGUMENT_KIND;
static const enum MHD_ConnectionNotificationCode cm_started = MHD_CONNECTION_NOTIFY_STARTED;
static const enum MHD_ResponseMemoryMode cm_copy = MHD_RESPMEM_MUST_COPY;
