import CommandLine
import Compose
import DockerJSON
import Model
import Wire

/// The options for a task's name servers, log driver, kernel settings and devices, and the plain options.
enum RuntimeFlags {
    static let create: [Flag] =
        [
            .list("dns", nil, "list", "Address of a DNS server for names outside the cluster"),
            .list("dns-search", nil, "list", "DNS search domain"),
            .list("dns-option", nil, "list", "DNS option, such as ndots:2"),
            .list("sysctl", nil, "list", "Kernel parameter (sysctl) of the containers, as NAME=value"),
            .list("device", nil, "list", "Host device to add to the containers, as PATH[:TARGET][:rwm]").offering([
                .absolutePaths
            ]),
        ] + shared + PlainOption.all.compactMap(\.commandLineFlag)

    static let update: [Flag] =
        [
            .list("dns-add", nil, "list", "Add a DNS server by its address"),
            .list("dns-rm", nil, "list", "Remove a DNS server by its address"),
            .list("dns-search-add", nil, "list", "Add a DNS search domain"),
            .list("dns-search-rm", nil, "list", "Remove a DNS search domain"),
            .list("dns-option-add", nil, "list", "Add a DNS option, such as ndots:2"),
            .list("dns-option-rm", nil, "list", "Remove a DNS option"),
            .list("sysctl-add", nil, "list", "Add or change a kernel parameter (sysctl), as NAME=value"),
            .list("sysctl-rm", nil, "list", "Remove a kernel parameter (sysctl) by its name"),
            .list("device-add", nil, "list", "Add or change a device, as PATH[:TARGET][:rwm]")
                .offering([.absolutePaths]),
            .list("device-rm", nil, "list", "Remove a device by its path"),
        ] + shared + PlainOption.all.compactMap(\.commandLineFlag)

    private static let shared: [Flag] = [
        .text("log-driver", nil, "string", "Log driver of the containers (default: that of the node's engine)")
            .offering([.words(["json-file", "local", "journald", "syslog", "fluentd", "gelf", "none"])]),
        .list("log-opt", nil, "list", "Option of the log driver, as key=value"),
    ]

    /// Applies the given options to a task's spec; the rest is unchanged.
    static func applyRuntimeFlags(_ task: inout TaskSpec, _ session: Session) throws(Failure) {
        var program = task.program ?? ProgramSpec()
        changeDNS(&program, session)
        for text in session.parsed.list("sysctl-rm") { program.sysctls[String(text.prefix { $0 != "=" })] = nil }
        for flag in ["sysctl", "sysctl-add"] { try addPairs(to: &program.sysctls, flag, session) }
        changeDevices(&program, session)
        for option in PlainOption.all {
            guard let flag = option.commandLineFlag, session.parsed.isGiven(flag.name) else { continue }
            let text =
                flag.value != .boolean ? session.parsed.text(flag.name) ?? "" : "\(session.parsed.has(flag.name))"
            if let wanted = option.set(text, in: &program) { throw session.invalid(text, flag.name, "give \(wanted)") }
        }
        task.program = program
        try changeLogging(&task, session)
    }

    private static func changeDNS(_ program: inout ProgramSpec, _ session: Session) {
        func changed(_ old: [String], _ flag: String) -> [String] {
            let removed = session.parsed.list("\(flag)-rm")
            return old.without(removed)
                .joined(with: session.parsed.list(flag) + session.parsed.list("\(flag)-add"))
        }
        let old = program.dns ?? DNSConfig()
        var dns = old
        dns.servers = changed(dns.servers, "dns")
        dns.search = changed(dns.search, "dns-search")
        dns.options = changed(dns.options, "dns-option")
        if dns != old { program.dns = dns == DNSConfig() ? nil : dns }
    }

    private static func changeDevices(_ program: inout ProgramSpec, _ session: Session) {
        let removed = session.parsed.list("device-rm")
        let added = (session.parsed.list("device") + session.parsed.list("device-add")).map(Device.init(text:))
        program.devices = program.devices.without(removed, by: \.source).without(removed, by: \.target)
            .replacing(with: added, by: \.effectiveTarget)
    }

    /// As in Docker, a driver that is named starts without options.
    private static func changeLogging(_ task: inout TaskSpec, _ session: Session) throws(Failure) {
        guard session.parsed.isGiven("log-driver") || session.parsed.isGiven("log-opt") else { return }
        var logging =
            session.parsed.text("log-driver").map { name in LogDriver { $0.name = name } } ?? task.logging
            ?? LogDriver()
        try addPairs(to: &logging.options, "log-opt", session)
        task.logging = logging == LogDriver() ? nil : logging
    }

    private static func addPairs(to map: inout StringMap, _ flag: String, _ session: Session) throws(Failure) {
        let words = session.parsed.list(flag)
        for word in words where !word.contains("=") { throw session.invalid(word, flag, "write it as NAME=value") }
        for pair in session.labels(words).pairs { map[pair.key] = pair.value }
    }
}

extension PlainOption {
    fileprivate var commandLineFlag: Flag? {
        guard let flag else { return nil }
        switch field {
        case .onOff, .optionalOnOff: return .boolean(flag.name, flag.short, flag.help)
        case .size: return .text(flag.name, flag.short, "bytes", flag.help)
        case .number: return .text(flag.name, flag.short, "int", flag.help)
        case .text:
            let offers: [Offer] = flag.suggestions.isEmpty ? [] : [.words(flag.suggestions)]
            return Flag.text(flag.name, flag.short, "string", flag.help).offering(offers)
        }
    }
}
