import Bytes
import Compose
import Model

extension FuzzTarget {
    /// The text of `--publish`, or of an item of `ports`.
    static let ports = FuzzTarget(
        name: "ports", variants: 5,
        seeds: {
            [
                "80", "127.0.0.1:8000-8003:9000-9003/udp", "[fe80::1]:1-2:80/tcp",
                "published=8080,target=80,protocol=udp,mode=host,address=::1,name=web",
            ].map { Bytes(utf8: $0) }
        },
        run: { (input) throws(Broken) in
            guard let ports = try? PortSyntax.read(unsafe String(decoding: input, as: UTF8.self)) else { return }
            try Broken.unless((1...StoreLimits.ports).contains(ports.count), "\(ports.count) ports")
            for port in ports.prefix(1) + ports.suffix(1) {
                try Broken.unless((1...65535).contains(port.target) && port.published <= 65535, "out of range")
                let text =
                    "published=\(port.published),target=\(port.target),protocol=\(port.protocolName),"
                    + "mode=\(port.isHostMode ? "host" : "ingress"),address=\(port.address),name=\(port.name)"
                try Broken.unless((try? PortSyntax.read(text)) == [port], "\(text) is another port")
            }
        })
}
