#pragma once
// The Linux interfaces of conclave-net that Swift can't express. The program has no use for the daemon's event loop and
// libraries, and must stay small. Every function returns 0 or a useful number, or a negative errno. Descriptors do not
// block, and are close-on-exec.
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

// An address and a port, in the host's byte order. An IPv4 address is in `low`.
typedef struct {
    uint64_t high, low;
    uint32_t scope;
    uint16_t port;
    bool is_ipv6;
} cs_endpoint;

// Reads a numeric address; one of IPv6 may end in %INTERFACE.
int cs_parse(const char *text, cs_endpoint *out);

// An IPv6 socket takes no IPv4. A TCP socket has TCP_NODELAY and keepalive, and tries to connect for 15 seconds.
int cs_socket(bool is_ipv6, bool is_udp);
enum cs_option { CS_REUSE_ADDRESS, CS_REUSE_PORT, CS_FREE_BIND, CS_RESET_ON_CLOSE };
int cs_set_option(int fd, enum cs_option option, bool value);
// Among the `count` IPv4 sockets that share the port of `fd`, a datagram goes to the one that its source address selects.
int cs_steer_by_source(int fd, uint32_t count);
int cs_bind(int fd, cs_endpoint local);
// Succeeds once the attempt is under way.
int cs_connect(int fd, cs_endpoint peer);
int cs_accept(int fd, cs_endpoint *peer);
// `local` is the address that the datagram was sent to, without the port; a reply names it as its source.
long cs_receive_from(int fd, void *bytes, size_t size, cs_endpoint *peer, cs_endpoint *local);
long cs_send_to(int fd, const void *bytes, size_t count, cs_endpoint peer, cs_endpoint local);

// A level-triggered epoll set. A descriptor that waits for nothing still reports its failure, once.
#define CS_EPOLL_BATCH 64
typedef struct {
    uint64_t token;
    bool has_failed;
} cs_ready;
int cs_epoll_create(void);
int cs_epoll_set(int set, int fd, bool is_new, uint64_t token, bool reads, bool writes);
// Stores at most CS_EPOLL_BATCH ready descriptors, and returns their number.
int cs_epoll_wait(int set, cs_ready *out, int milliseconds);

// A descriptor that becomes readable when a file is written or renamed into `folder`, or `folder` may have been removed.
int cs_watch_folder(int folder);
// Moves the process into a new network namespace.
int cs_leave_network(void);
// Raises the limit of descriptors as far as the process may.
void cs_raise_descriptor_limit(void);
// Becomes `uid` and `gid` for good: no other group, no capability but perhaps that to bind low ports, not dumpable.
int cs_drop_privileges(uint32_t uid, uint32_t gid, bool binds_low_ports);
