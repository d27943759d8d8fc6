// Unix sockets, and a relay that copies bytes between two of them without looking at any.

enum { UNIX_FAMILY = 1, STREAM_KIND = 1, END_READING = 0, END_WRITING = 1, RELAY_BYTES = 65536 };

struct unix_address {
    unsigned short family;
    char path[108];
};

/// A new socket on which `call`, which is bind or connect, was made with `path`; or an error.
static long socket_at(long call, const char *path, int flags) {
    struct unix_address address = {.family = UNIX_FAMILY};
    if (length(path) >= sizeof address.path) return -ENAMETOOLONG;
    memcpy(address.path, path, length(path));
    long made = CALL3(socket, UNIX_FAMILY, STREAM_KIND | O_CLOEXEC | flags, 0);
    long result = made < 0 ? made : kernel(call, (word)made, (word)&address, sizeof address, 0, 0);
    return result < 0 ? result : made;
}

/// One direction of a relay. The bytes from `sent` to `held` wait for the receiver.
struct flow {
    long sent, held;
    int is_over;
    byte bytes[RELAY_BYTES];
};

static void advance_flow(struct flow *flow, int from, int to) {
    if (flow->is_over) return;
    if (flow->sent == flow->held) {
        long got = CALL3(read, from, flow->bytes, RELAY_BYTES);
        if (got == -EAGAIN) return;
        if (got <= 0) {
            CALL2(shutdown, to, END_WRITING);
            flow->is_over = 1;
            return;
        }
        flow->sent = 0;
        flow->held = got;
    }
    long put = CALL3(write, to, flow->bytes + flow->sent, flow->held - flow->sent);
    if (put >= 0) flow->sent += put;
    if (put >= 0 || put == -EAGAIN) return;
    CALL2(shutdown, from, END_READING);
    flow->is_over = 1;
}

/// Exits when both directions have ended. A half-close is passed on, as `docker exec` needs it. SIGPIPE must be blocked.
__attribute__((noreturn)) static void relay(int first, int second) {
    static struct flow flows[2];
    int ends[2] = {first, second};
    for (int side = 0; side < 2; side++) CALL3(fcntl, ends[side], F_SETFL, O_NONBLOCK);
    while (!flows[0].is_over || !flows[1].is_over) {
        struct pollfd polls[2];
        for (int side = 0; side < 2; side++) {
            const struct flow *out = &flows[side], *in = &flows[1 - side];
            short events = !out->is_over && out->sent == out->held ? POLLIN : 0;
            if (!in->is_over && in->sent < in->held) events |= POLLOUT;
            // A hang-up is reported unasked, and again at each call.
            polls[side] = (struct pollfd){events == 0 && in->is_over ? -1 : ends[side], events, 0};
        }
        CALL5(ppoll, polls, 2, 0, 0, 0);
        for (int side = 0; side < 2; side++) {
            if (polls[side].revents & POLLHUP) flows[1 - side].is_over = 1;
            advance_flow(&flows[side], ends[side], ends[1 - side]);
        }
    }
    leave(0);
}
