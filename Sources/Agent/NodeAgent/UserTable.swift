import Bytes
import Glibc
import Platform

/// Looks up users and groups in `/etc/passwd` and `/etc/group`. Safe on any thread.
enum UserTable {
    struct User: Hashable, Sendable {
        var uid: UInt32
        var gid: UInt32
        /// Supplementary groups.
        var groups: [UInt32] = []
    }

    /// The largest table; a host with more accounts keeps them elsewhere.
    private static let maxBytes = 4 << 20

    /// The user of `uid`, `uid:gid`, or a name with or without `:gid` or `:group`. A number without a group gets the
    /// group of its account, and without an account the group of the same number.
    ///
    /// - Throws: naming the user or group that does not exist.
    static func resolveUser(_ text: String, in files: any Files) throws(SystemError) -> User {
        let parts = text.split(separator: ":", maxSplits: 1, omittingEmptySubsequences: false).map { String($0) }
        var uid = number(parts[0])
        var gid = uid
        if let uid { gid = try primaryGroup(of: uid, in: files) ?? uid }
        if uid == nil, let line = try line(of: parts[0], in: "/etc/passwd", files), line.count >= 4 {
            uid = number(line[2])
            gid = number(line[3])
        }
        guard let uid else { throw SystemError("find the user", parts[0], detail: "it does not exist on this node") }
        if parts.count == 2 { gid = try group(parts[1], in: files) }
        guard let gid else {
            throw SystemError("find the group", parts[parts.count - 1], detail: "it does not exist on this node")
        }
        return User(uid: uid, gid: gid)
    }

    /// The group of a number or a name.
    ///
    /// - Throws: when the group does not exist.
    static func group(_ text: String, in files: any Files) throws(SystemError) -> UInt32 {
        if let number = number(text) { return number }
        guard let line = try line(of: text, in: "/etc/group", files), let number = number(line[2]) else {
            throw SystemError("find the group", text, detail: "it does not exist on this node")
        }
        return number
    }

    /// Parses a decimal ID; rejects `UInt32.max`, which means "none" to the kernel.
    static func number(_ text: String) -> UInt32? {
        guard !text.isEmpty, text.utf8.allSatisfy({ (UInt8(ascii: "0")...UInt8(ascii: "9")).contains($0) }) else {
            return nil
        }
        return UInt32(text).flatMap { $0 == .max ? nil : $0 }
    }

    /// The group of the account `uid`; `nil`: there is no such account.
    static func primaryGroup(of uid: UInt32, in files: any Files) throws(SystemError) -> UInt32? {
        try rows(of: "/etc/passwd", in: files).first { $0.count >= 4 && number($0[2]) == uid }.flatMap { number($0[3]) }
    }

    /// The lines of a table that have three fields or more; none when there is no such file.
    ///
    /// - Throws: when the file can't be read: an unreadable table must not pass for an empty one.
    static func rows(of path: String, in files: any Files) throws(SystemError) -> [[String]] {
        let bytes: Bytes
        do { bytes = try files.read(path, limit: maxBytes) } catch {
            guard error.code == ENOENT else { throw error }
            return []
        }
        // Split as bytes, since a carriage return and a line feed form one `Character`.
        return bytes.array.split(separator: UInt8(ascii: "\n")).map { String(decoding: $0, as: UTF8.self) }
            .filter { !$0.hasPrefix("#") }
            .map { $0.split(separator: ":", omittingEmptySubsequences: false).map { String($0) } }
            .filter { $0.count >= 3 }
    }

    private static func line(of name: String, in path: String, _ files: any Files) throws(SystemError) -> [String]? {
        try rows(of: path, in: files).first { !name.isEmpty && $0[0] == name }
    }
}
