// The tools behind `conclave cp`: one end packs, and the other unpacks. `proto/README.md` has the format.
//
// An archive may be hostile. Each of its entries is one plain name in a folder that is already open, and no link is
// followed below the path that the user named. So nothing is written outside that path, but for the nameless files of
// `spool.h`.
#include <linux/falloc.h>

enum { PIECE_BYTES = 65536, NAME_BYTES = 256, DEEPEST = 256 };
/// The exit code of `unpack` for an archive that ends too early. Its sender has the reason.
enum { CUT_SHORT = 3 };
/// The exit code of `unpack` for a file that it could only overwrite in place, which the user has not allowed.
enum { NO_ROOM = 4 };
/// A record's flag: the user allows the file to be overwritten as it arrives. It is not an argument of `unpack`, since
/// the helper of release 0.10.0 refuses a further argument. That helper ignores the flag, and always overwrites.
enum { IN_PLACE = 1 };

/// Both processors are little-endian.
struct record {
    byte kind, flags;
    unsigned short mode;
    unsigned int size;
    long seconds;
};

static struct { struct record head; char payload[PIECE_BYTES + 1]; } piece;
/// The entry that is being copied, for messages.
static char shown_path[PATH_BYTES];
static int has_skipped;
/// Whether this is the client's end, which has the user's options. It takes no flags from a task.
static int is_client;
static byte client_flags;

/// Returns the earlier length, to which the caller cuts the path again.
static word extend_path(const char *name) {
    word before = length(shown_path), at = before;
    if (at > 0 && at < PATH_BYTES - 1 && shown_path[at - 1] != '/') shown_path[at++] = '/';
    for (; *name != 0 && at < PATH_BYTES - 1; name++) shown_path[at++] = *name == '\n' ? ' ' : *name;
    shown_path[at] = 0;
    return before;
}

static long write_all(long file, const char *bytes, long count) {
    for (long done = 0, put; done < count; done += put)
        if ((put = CALL3(write, file, bytes + done, count - done)) <= 0) return put == 0 ? -EIO : put;
    return 0;
}

static int is_dots(const char *name) { return same(name, ".") || same(name, ".."); }

// ---- Packing ----

/// Sends `piece`, whose payload is filled in.
static void send_record(byte kind, long size, const struct statx *status) {
    piece.head = (struct record){kind, client_flags, status ? status->stx_mode & 0777 : 0, (unsigned int)size,
                                 status ? status->stx_mtime.tv_sec : 0};
    if (write_all(1, (char *)&piece, (long)sizeof piece.head + size) < 0) leave(1);
}

static void send_name(byte kind, const char *name, const struct statx *status) {
    memcpy(piece.payload, name, length(name));
    send_record(kind, (long)length(name), status);
}

static void skip_entry(long error) {
    explain_name(2, "cannot read ", shown_path, error);
    has_skipped = 1;
}

static void pack_entry(long folder, const char *name, int depth);

static long pack_listing(long folder, int depth) {
    long listing[256], got;
    while ((got = CALL3(getdents64, folder, listing, sizeof listing)) > 0) {
        // `linux_dirent64`: the entry's size is at 16, and its name at 19.
        for (char *entry = (char *)listing; entry < (char *)listing + got; entry += (byte)entry[16] | (byte)entry[17] << 8) {
            if (is_dots(entry + 19)) continue;
            word before = extend_path(entry + 19);
            pack_entry(folder, entry + 19, depth + 1);
            shown_path[before] = 0;
        }
    }
    return got;
}

/// The outermost entry is followed if it is a link, and read if it is a pipe or a device.
static void pack_entry(long folder, const char *name, int depth) {
    static char target[PATH_BYTES];
    struct statx status;
    long result = CALL5(statx, folder, name, depth > 0 ? AT_SYMLINK_NOFOLLOW : 0, STATX_BASIC_STATS, &status);
    if (result < 0 || depth > DEEPEST) return skip_entry(result < 0 ? result : -ENAMETOOLONG);
    int kind = status.stx_mode & S_IFMT;
    if (kind == S_IFLNK) {
        if ((result = CALL4(readlinkat, folder, name, target, sizeof target - 1)) < 0) return skip_entry(result);
        target[result] = 0;
        send_name('l', name, 0);
        return send_name('c', target, 0);
    }
    if (depth > 0 && kind != S_IFDIR && kind != S_IFREG)
        return explain_name(2, "left out a socket, pipe or device: ", shown_path, 0);
    long file = CALL3(openat, folder, name, O_RDONLY | O_NOCTTY | (depth > 0 ? O_NOFOLLOW | O_NONBLOCK : 0));
    if (file < 0) return skip_entry(file);
    send_name(kind == S_IFDIR ? 'd' : 'f', depth > 0 ? name : ".", &status);
    if (kind == S_IFDIR) result = pack_listing(file, depth);
    else while ((result = CALL3(read, file, piece.payload, PIECE_BYTES)) > 0) send_record('c', result, 0);
    if (result < 0) skip_entry(result);
    // Half a file must not look whole.
    if (result < 0 && kind != S_IFDIR) leave(1);
    send_record('e', 0, 0);
    CALL1(close, file);
}

__attribute__((noreturn)) static void pack_main(const char *path) {
    CALL2(mlock, &piece, sizeof piece);
    extend_path(path);
    pack_entry(AT_FDCWD, path, 0);
    leave(has_skipped);
}

// ---- Unpacking ----

/// A file is written under this name, and renamed when it is whole.
static char partial_name[40] = ".conclave-cp-";
static volatile long partial_folder = -1;

__attribute__((noreturn)) static void give_up(int code) {
    if (partial_folder != -1) CALL3(unlinkat, partial_folder, partial_name, 0);
    leave(code);
}

static long require(long result) {
    if (result >= 0) return result;
    explain_name(2, "cannot write ", shown_path, result);
    give_up(1);
}

__attribute__((noreturn)) static void refuse_archive(void) {
    explain(2, "the other end has sent an invalid archive", 0);
    give_up(1);
}

static void read_all(char *bytes, long count) {
    for (long done = 0, got; done < count; done += got)
        if ((got = CALL3(read, 0, bytes + done, count - done)) <= 0) give_up(CUT_SHORT);
}

/// Reads a record into `piece`, with a zero after its payload, and returns its kind.
static byte receive_record(void) {
    read_all((char *)&piece.head, sizeof piece.head);
    if (piece.head.size > PIECE_BYTES) refuse_archive();
    read_all(piece.payload, piece.head.size);
    piece.payload[piece.head.size] = 0;
    return piece.head.kind;
}

static int is_plain_name(const char *name) {
    for (const char *at = name; *at != 0; at++) if (*at == '/') return 0;
    return *name != 0 && length(name) < NAME_BYTES && !is_dots(name);
}

static void publish_partial(long folder, const char *name) {
    require(CALL5(renameat2, folder, partial_name, folder, name, 0));
    partial_folder = -1;
}

__attribute__((noreturn)) static void refuse_for_room(void) {
    explain_name(2, "no room for a second copy, which keeps an interruption from damaging ", shown_path, 0);
    give_up(NO_ROOM);
}

/// Writes the spool over the file's content. Returns 0 or an error.
static long write_spool(long file, long old_bytes) {
    for (int at = 0; at < spool.count; at++) {
        for (long done = 0, got; done < spool.parts[at].bytes; done += got) {
            got = CALL4(pread64, spool.parts[at].file, piece.payload, PIECE_BYTES, done);
            if (got <= 0) return got == 0 ? -EIO : got;
            long result = write_all(file, piece.payload, got);
            if (result < 0) return result;
        }
    }
    long result = old_bytes > spool.bytes ? CALL2(ftruncate, file, spool.bytes) : 0;
    if (result == 0) result = CALL1(fsync, file);
    // The kernel's own files have nothing to sync.
    return result == -EINVAL ? 0 : result;
}

/// Receives all of a file's content, and only then writes it over the old one.
static void overwrite_when_whole(long folder, long file) {
    open_spool(folder, file, !is_client);
    while (receive_record() == 'c') if (!append_to_spool(piece.payload, piece.head.size, partial_name)) refuse_for_room();
    if (piece.head.kind != 'e') refuse_archive();
    if (!settle_spool()) refuse_for_room();
    struct statx old;
    require(CALL5(statx, file, "", AT_EMPTY_PATH, STATX_SIZE, &old));

    // From here on, stopping would leave a mixture. A lost client sends a signal, and the node kills this process's
    // parent a few seconds later; both must wait.
    word all = ~0ul, before;
    int parent_signal = 0;
    CALL4(rt_sigprocmask, SIG_BLOCK, &all, &before, 8);
    CALL2(prctl, PR_GET_PDEATHSIG, &parent_signal);
    CALL2(prctl, PR_SET_PDEATHSIG, 0);
    // A file that grows gets its blocks before its first byte changes. Not every file system can promise them.
    long reserved = spool.bytes == 0 ? 0 : CALL4(fallocate, file, FALLOC_FL_KEEP_SIZE, 0, spool.bytes);
    if (reserved == -ENOSPC || reserved == -EDQUOT) {
        // Gives back the blocks that it did get.
        if (CALL5(statx, file, "", AT_EMPTY_PATH, STATX_SIZE, &old) == 0) CALL2(ftruncate, file, old.stx_size);
        refuse_for_room();
    }
    require(write_spool(file, (long)old.stx_size));
    require(CALL1(close, file));
    close_spool();
    CALL2(prctl, PR_SET_PDEATHSIG, parent_signal);
    CALL4(rt_sigprocmask, SIG_SETMASK, &before, 0, 8);
}

static int is_mounted_file(long folder, const char *name) {
    struct statx status;
    if (CALL5(statx, folder, name, 0, STATX_TYPE, &status) < 0) return 0;
    return (status.stx_mode & S_IFMT) == S_IFREG && (status.stx_attributes & STATX_ATTR_MOUNT_ROOT) != 0;
}

/// `is_named`: the user wrote this very path, so a link or a device there is written through.
static void unpack_file(long folder, const char *name, int is_named) {
    struct { long seconds, nanoseconds; } times[2] = {{piece.head.seconds, 0}, {piece.head.seconds, 0}};
    struct statx old;
    int kind = CALL5(statx, folder, name, AT_SYMLINK_NOFOLLOW, STATX_BASIC_STATS, &old) < 0 ? 0 : old.stx_mode & S_IFMT;
    if (kind == S_IFDIR) require(-EISDIR);
    int in_place = kind == S_IFREG ? (old.stx_attributes & STATX_ATTR_MOUNT_ROOT) != 0 : kind != 0 && is_named;
    long file = in_place ? -1 : CALL4(openat, folder, partial_name, O_WRONLY | O_CREAT | O_EXCL, piece.head.mode & 0777);
    // A file may be writable in a folder that is not.
    if (kind == S_IFREG && (file == -EACCES || file == -EROFS)) in_place = 1;
    int opening = O_WRONLY | O_NOCTTY | (is_named ? 0 : O_NOFOLLOW);
    int allows_in_place = (is_client ? client_flags : piece.head.flags) & IN_PLACE;
    // Any other link, such as /dev/stdout, stands for a stream.
    if (in_place && !allows_in_place && (kind == S_IFREG || is_mounted_file(folder, name)))
        return overwrite_when_whole(folder, require(CALL3(openat, folder, name, opening)));
    if (in_place) file = CALL3(openat, folder, name, opening | O_TRUNC);
    else if (file >= 0) partial_folder = folder;
    require(file);
    // The file's reader must not lose it. Only a privileged user can give it away.
    if (!in_place && kind == S_IFREG) CALL3(fchown, file, old.stx_uid, old.stx_gid);
    while (receive_record() == 'c') require(write_all(file, piece.payload, piece.head.size));
    if (piece.head.kind != 'e') refuse_archive();
    if (!in_place) CALL4(utimensat, file, 0, times, 0);
    // The old content must not be replaced by something that a power cut would lose.
    if (!in_place && kind == S_IFREG) require(CALL1(fsync, file));
    require(CALL1(close, file));
    if (!in_place) publish_partial(folder, name);
}

/// Stores the entry whose first record is in `piece`.
static void unpack_entry(long folder, const char *name, int is_named, int depth) {
    if (piece.head.kind == 'f') return unpack_file(folder, name, is_named);
    // A later copy to the same path would follow an outermost link.
    if (piece.head.kind == 'l' && depth > 0) {
        if (receive_record() != 'c') refuse_archive();
        require(CALL3(symlinkat, piece.payload, folder, partial_name));
        partial_folder = folder;
        return publish_partial(folder, name);
    }
    if (piece.head.kind != 'd' || depth > DEEPEST) refuse_archive();
    long made = CALL3(mkdirat, folder, name, (piece.head.mode & 0777) | 0700);
    long inner = CALL3(openat, folder, name, O_PATH | O_DIRECTORY | O_NOFOLLOW);
    require(inner == -ENOENT && made < 0 ? made : inner);
    while (receive_record() != 'e') {
        char child[NAME_BYTES];
        if (!is_plain_name(piece.payload)) refuse_archive();
        memcpy(child, piece.payload, length(piece.payload) + 1);
        word before = extend_path(child);
        unpack_entry(inner, child, 0, depth + 1);
        shown_path[before] = 0;
    }
    CALL1(close, inner);
}

static void give_up_on_signals(void) {
    // The handler does not return, but x86-64 wants a restorer.
    struct { void (*handler)(int); word flags; void (*restorer)(int); word mask; } action = {give_up, SA_RESTORER, give_up, 0};
    int numbers[] = {SIGHUP, SIGINT, SIGTERM, SIGXFSZ};
    for (int at = 0; at < 4; at++) CALL4(rt_sigaction, numbers[at], &action, 0, 8);
}

/// As `docker cp` does: stores the archive as `name` in the folder `path`, or else as `path`. The name `.` merges.
__attribute__((noreturn)) static void unpack_main(char *path, const char *name) {
    word chance = 0;
    CALL3(getrandom, &chance, sizeof chance, 0);
    put_number(partial_name, length(partial_name), chance);
    CALL2(mlock, &piece, sizeof piece);
    give_up_on_signals();
    extend_path(path);
    if (!is_plain_name(name) && !same(name, ".")) require(-EINVAL);
    byte kind = receive_record();
    long folder = CALL3(openat, AT_FDCWD, path, O_PATH | O_DIRECTORY);
    if (folder >= 0) {
        if (!same(name, ".")) extend_path(name);
        unpack_entry(folder, name, 0, 0);
        leave(0);
    }
    char *last = path + length(path);
    if (last == path || (kind != 'd' && last[-1] == '/')) require(folder);
    while (last > path + 1 && last[-1] == '/') *--last = 0;
    while (last > path && last[-1] != '/') last--;
    if (last == path) folder = AT_FDCWD;
    else {
        char first = *last;
        *last = 0;
        folder = require(CALL3(openat, AT_FDCWD, path, O_PATH | O_DIRECTORY));
        *last = first;
    }
    unpack_entry(folder, last, 1, 0);
    leave(0);
}

/// The client's end of a copy: MODE, and then the words of `pack` or `unpack`. MODE is `whole` or `in-place`.
__attribute__((noreturn)) static void copy_main(char **words) {
    is_client = 1;
    client_flags = same(words[0], "in-place") ? IN_PLACE : 0;
    tool_main(words + 1);
}
