import Glibc
import Model
import NodeAgent
import Platform

/// The users and groups that the options name, as this host knows them.
struct Accounts {
    let hookUser: (uid: UInt32, gid: UInt32)
    let socketGroup: UInt32?
    let monitorGroup: UInt32?
    let pluginGroup: UInt32?
    let gatewayUser: UInt32?

    /// - Throws: `invalid` for a name that the host lacks, or a range of task users that it has given to others.
    init(_ options: DaemonOptions, _ files: any Files) throws(Failure) {
        try options.taskUsers.checkRange(in: files)
        hookUser = try options.taskUsers.hookUser(named: options.hookUser, in: files)
        let gateway = options.gatewayUser.isEmpty ? "conclave-gateway" : options.gatewayUser
        let account = unsafe getpwnam(gateway)?.pointee.pw_uid
        gatewayUser = account ?? UInt32(gateway)
        if gatewayUser == nil, !options.gatewayUser.isEmpty {
            throw Failure(.invalid, "there is no user \(gateway)", try: "--gateway-user")
        }
        // The gateway joins the socket's group, so the socket needs one. The group named after the gateway has no other member.
        let own = account == nil ? nil : try? Self.groupID(gateway, of: "gateway-user")
        let chosen = try Self.groupID(options.socketGroup, of: "socket-group")
        socketGroup = chosen ?? own
        monitorGroup = try Self.groupID(options.monitorGroup, of: "monitor-group")
        let packaged = options.hasPlugin ? try? Self.groupID("conclave-volumes", of: "plugin-group") : nil
        let named = try Self.groupID(options.pluginGroup, of: "plugin-group")
        pluginGroup = named ?? packaged
    }

    private static func groupID(_ name: String, of flag: String) throws(Failure) -> UInt32? {
        guard !name.isEmpty else { return nil }
        if let number = UInt32(name) { return number }
        guard let entry = unsafe getgrnam(name) else {
            throw Failure(.invalid, "there is no group \(name)", try: "--\(flag)")
        }
        return unsafe entry.pointee.gr_gid
    }
}
