import Text

/// The file of `cluster up`: the hosts of a cluster, and the package that they run.
///
///     package: conclave_0.12.0-1_amd64.deb
///     recovery-key: recovery.key
///     managers:
///       m1: 10.0.0.11
///       m2: { address: 10.0.0.12, ssh: admin@m2.example.org }
///     workers:
///       w1: 10.0.0.21
package struct HostsFile: Equatable, Sendable {
    package struct Host: Hashable, Sendable {
        /// The name of the host's node.
        package var name: String
        /// An IPv4 address or a host name, at which the other hosts reach it.
        package var address: String
        /// The destination for ssh; the address, unless the file names another.
        package var destination: String
        package var isManager: Bool
    }

    /// A Debian package, as its file's name describes it: `conclave_VERSION_ARCHITECTURE.deb`.
    package struct Package: Equatable, Sendable {
        package var path: String
        package var version: String
        package var architecture: String
    }

    /// Managers first; at least one.
    package var hosts: [Host] = []
    /// One for each architecture.
    package var packages: [Package] = []
    /// The file for `ssh -F`; `nil`: the user's own.
    package var sshConfig: String?
    /// The file for the recovery key; `nil`: `cluster up` shows one on a terminal.
    package var recoveryKey: String?
    /// The file for the unlock key; `nil`: the managers are not locked by `cluster up`.
    package var unlockKey: String?
    /// The hosts' names, by their lowercase form and by their address.
    private var byName: [String: String] = [:]
    private var byAddress: [String: String] = [:]

    /// - Parameter folder: the path that relative paths start from.
    /// - Throws: the file's first error.
    package init(_ file: StackReader.File, folder: String) throws(ComposeError) {
        let report = Report()
        let start = Mark(file.name, line: 1, column: 1)
        guard let node = try YAMLNode.read(file.text, file: file.name), case .mapping(let mapping) = node.content else {
            throw ComposeError(start, "the file must be a mapping with package, managers and workers")
        }
        func located(_ path: String) -> String { path.hasPrefix("/") ? path : "\(folder)/\(path)" }
        var top = Section(mapping, path: "", mark: node.mark, report: report)
        for node in top.oneOrMore("package") {
            if let path = Section.text(node, "package", report) { addPackage(located(path), node.mark, report) }
        }
        sshConfig = top.text("ssh-config").map(located)
        recoveryKey = top.text("recovery-key").map(located)
        unlockKey = top.text("unlock-key").map(located)
        for role in ["managers", "workers"] { addHosts(role, &top) }
        top.reportUnknownKeys()
        if let problem = report.problems.first { throw ComposeError(problem.mark, problem.message) }
        guard hosts.first?.isManager == true else {
            throw ComposeError(start, "the file must name at least one manager")
        }
        guard !packages.isEmpty else { throw ComposeError(start, "the file must name the package to install") }
    }

    private mutating func addPackage(_ path: String, _ mark: Mark, _ report: Report) {
        let parts = (path.split(separator: "/").last ?? "").dropLast(".deb".count).split(separator: "_").map(
            String.init)
        guard path.hasSuffix(".deb"), parts.count == 3, parts[0] == "conclave" else {
            return report.error(mark, "a package's file must be named conclave_VERSION_ARCHITECTURE.deb")
        }
        guard packages.allSatisfy({ $0.version == parts[1] && $0.architecture != parts[2] }) else {
            return report.error(mark, "the packages must have one version, and different architectures")
        }
        packages.append(Package(path: path, version: parts[1], architecture: parts[2]))
    }

    private mutating func addHosts(_ role: String, _ top: inout Section) {
        guard let node = top.node(role), !node.asksNothing else { return }
        guard case .mapping(let mapping) = node.content else {
            return top.report.error(node.mark, "\(role) must be a mapping from names to addresses")
        }
        for pair in mapping.pairs {
            var address = ""
            var destination = String?.none
            if case .scalar(let scalar) = pair.value.content {
                address = scalar.isNull ? "" : scalar.text
            } else if var section = Section(pair.value, path: "\(role).\(pair.key.printable)", report: top.report) {
                address = section.text("address") ?? ""
                destination = section.text("ssh")
                section.reportUnknownKeys()
            }
            let host = Host(
                name: pair.key, address: address, destination: destination ?? address, isManager: role == "managers")
            if let fault = fault(of: host) { top.report.error(pair.mark, "host \(host.name.printable) \(fault)") }
            hosts.append(host)
            byName[host.name.lowercased()] = host.name
            byAddress[host.address] = host.name
        }
    }

    private func fault(of host: Host) -> String? {
        func isWord(_ text: String, also marks: String) -> Bool {
            func isPlain(_ character: Character) -> Bool {
                let isAlphanumeric = character.isLetter || character.isNumber
                return character.isASCII && isAlphanumeric
            }
            return text.count <= 253 && text.first.map(isPlain) == true
                && text.allSatisfy { isPlain($0) || marks.contains($0) }
        }
        guard isWord(host.name, also: "-_.") else { return "must have a name of letters, digits, -, _ and ." }
        guard isWord(host.address, also: "-.") else {
            return "must have an IPv4 address or a host name, without a port"
        }
        guard isWord(host.destination, also: "-_.@:/[]") else {
            return "must have an ssh destination such as admin@host"
        }
        let twin = byName[host.name.lowercased()] ?? byAddress[host.address]
        return twin.map { "has the same name or address as \($0)" }
    }
}
