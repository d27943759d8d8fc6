import Model
import Text
import Wire

/// Reads one entry of a stack file's top-level `networks`.
struct NetworkReader {
    var section: Section
    let stack: String

    /// The network of services that list no networks, unless the file declares it.
    static func defaultNetwork(of stack: String) -> NetworkSpec { spec("\(stack)_default", stack) }

    private static func spec(_ name: String, _ stack: String) -> NetworkSpec {
        NetworkSpec {
            $0.name = name
            $0.labels[StackLabel.namespace] = stack
        }
    }

    /// - Returns: the network's name in the cluster, and its spec unless it is external or built in.
    mutating func readNetwork(_ key: String) -> (name: String, spec: NetworkSpec?) {
        defer { section.reportUnknownKeys() }
        let (name, isExternal) = section.objectName(key, in: stack)
        guard !isExternal, !Network.builtInNames.contains(name) else {
            let own = "the network does not belong to the stack"
            section.noteIgnoredKeys([
                "driver": own, "driver_opts": own, "ipam": own, "internal": own, "attachable": own, "labels": own,
            ])
            reportAddressFamilies()
            return (name, nil)
        }
        var spec = Self.spec(name, stack)
        for (label, value) in section.pairs("labels") where label != StackLabel.namespace {
            spec.labels[label] = value ?? ""
        }
        spec.driver = readDriver()
        spec.isInternal = section.boolean("internal") ?? false
        spec.isAttachable = section.boolean("attachable") ?? false
        for (option, value) in section.pairs("driver_opts") {
            spec.options[option] = value ?? ""
            // Traffic between nodes is always encrypted.
            if option != "encrypted" {
                section.note(
                    "driver_opts",
                    "has no effect with \(option.printable): the cluster configures the network interfaces itself")
            }
        }
        if let ipam = section.section("ipam") { spec.subnet = readSubnet(ipam) }
        reportAddressFamilies()
        return (name, spec)
    }

    private mutating func readDriver() -> String {
        let driver = section.text("driver") ?? ""
        guard !["", "overlay", "bridge"].contains(driver) else { return driver }
        section.note(
            "driver",
            "\(driver.printable) is read as overlay; to use that driver, create the network in each node's engine, "
                + "and write external: true")
        return "overlay"
    }

    /// The first IPv4 subnet; empty: there is none.
    private func readSubnet(_ given: Section) -> String {
        var ipam = given
        if let driver = ipam.text("driver"), !["", "default"].contains(driver) {
            ipam.note("driver", "is ignored: the managers assign the addresses")
        }
        var first: Subnet?
        for (index, item) in ipam.items("config").enumerated() {
            guard var pool = Section(item, path: ipam.name("config[\(index)]"), report: ipam.report) else { continue }
            let reason = "the managers divide the subnet among the nodes"
            pool.reportUnsupportedKeys(["gateway": reason, "ip_range": reason, "aux_addresses": reason])
            if let text = pool.text("subnet"), !text.isEmpty {
                if first != nil || text.contains(":") {
                    pool.note("subnet", "is ignored: a network has one subnet, of IPv4 addresses")
                } else if let subnet = Subnet(text), Subnet.networkPrefixes.contains(subnet.prefix) {
                    first = subnet
                } else {
                    pool.report.error(
                        pool.mark(of: "subnet"),
                        "\(pool.name("subnet")) must be a subnet such as 10.9.0.0/24, with a prefix from /8 to /28")
                }
            }
            pool.reportUnknownKeys()
        }
        ipam.reportUnsupportedKeys(["options": "the managers assign the addresses"])
        ipam.reportUnknownKeys()
        return first?.description ?? ""
    }

    private mutating func reportAddressFamilies() {
        let reason = "a network has IPv4 addresses only"
        if section.boolean("enable_ipv4") == false {
            section.report.unsupported(
                section.mark(of: "enable_ipv4"), "\(section.name("enable_ipv4")) is not supported: \(reason)")
        }
        section.reportUnsupportedKeys(["enable_ipv6": reason])
    }
}
