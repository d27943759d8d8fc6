/// Reads resolv.conf(5).
package enum HostResolvers {
    /// The addresses after `nameserver`, in order. Whether they are addresses shows when they are dialled.
    package static func servers(in file: [UInt8]) -> [String] {
        file.split(separator: UInt8(ascii: "\n")).compactMap { line in
            let words = line.prefix { !"#;".utf8.contains($0) }.split { " \t\r".utf8.contains($0) }
            guard words.count >= 2, words[0].elementsEqual("nameserver".utf8) else { return nil }
            return String(decoding: words[1], as: UTF8.self)
        }
    }
}
