#include <microhttpd.h>

// Serves a listening socket from the thread that calls MHD_run_wait. Swift can't call the variadic function itself.
static inline struct MHD_Daemon *cm_start(
    int socket, unsigned connections, unsigned idle_seconds, MHD_AccessHandlerCallback handler, void *context) {
    return MHD_start_daemon(
        MHD_USE_EPOLL, 0, NULL, NULL, handler, context, MHD_OPTION_LISTEN_SOCKET, socket, MHD_OPTION_CONNECTION_LIMIT,
        connections, MHD_OPTION_CONNECTION_TIMEOUT, idle_seconds, MHD_OPTION_END);
}

// The names under which Swift imports these constants differ between versions of the library.
static const enum MHD_Result cm_yes = MHD_YES, cm_no = MHD_NO;
static const enum MHD_ValueKind cm_header = MHD_HEADER_KIND;
static const enum MHD_ResponseMemoryMode cm_copy = MHD_RESPMEM_MUST_COPY;
