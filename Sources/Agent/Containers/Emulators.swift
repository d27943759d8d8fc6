import Meanings
import Model

/// The processors that a host runs containers for: its own, and those that `binfmt_misc` has an emulator for.
package struct Emulators: Sendable {
    /// The bytes at the start of a file by which the kernel chooses an emulator.
    private struct Pattern {
        var magic: [UInt8]
        var mask: [UInt8]

        func matches(_ header: [UInt8]) -> Bool {
            zip(header, zip(magic, mask)).allSatisfy { byte, wanted in (byte ^ wanted.0) & wanted.1 == 0 }
        }
    }

    /// How ELF describes a processor's programs.
    private struct Machine {
        var number: UInt16
        var is64Bit = true
        var isBigEndian = false

        /// The first 20 bytes of a program: `e_ident`, `e_type` and `e_machine`.
        var header: [UInt8] {
            func bytes(_ value: UInt16) -> [UInt8] {
                let little = [UInt8(value & 0xff), UInt8(value >> 8)]
                return isBigEndian ? little.reversed() : little
            }
            let identity: [UInt8] = [0x7f, 0x45, 0x4c, 0x46, is64Bit ? 2 : 1, isBigEndian ? 2 : 1, 1]
            return identity + [UInt8](repeating: 0, count: 9) + bytes(2) + bytes(number)
        }
    }

    /// By the names in an image's `Architecture`.
    private static let machines = [
        "amd64": Machine(number: 62), "386": Machine(number: 3, is64Bit: false), "arm64": Machine(number: 183),
        "arm": Machine(number: 40, is64Bit: false), "riscv64": Machine(number: 243), "ppc64le": Machine(number: 21),
        "s390x": Machine(number: 22, isBigEndian: true), "mips64le": Machine(number: 8),
        "loong64": Machine(number: 258),
    ]

    private let patterns: [Pattern]

    /// - Parameter files: the texts in `/proc/sys/fs/binfmt_misc`, by their names.
    package init(files: [String: String]) {
        patterns = files["status"] == "enabled\n" ? files.values.compactMap(Self.pattern) : []
    }

    /// Whether an image with this `Architecture` may run. A name that is not known here is left to the start.
    package func run(imageFor architecture: String, on processor: Processor) -> Bool {
        let name = Processor(named: architecture)?.rawValue ?? architecture
        guard !processor.runs(imageFor: name), let machine = Self.machines[name] else { return true }
        return patterns.contains { $0.matches(machine.header) }
    }

    /// Without the flag `F`, the kernel looks for the emulator inside the container, which does not have it.
    private static func pattern(of entry: String) -> Pattern? {
        let lines = entry.split(separator: "\n")
        func value(_ key: String) -> Substring? { lines.first { $0.hasPrefix(key) }?.dropFirst(key.count) }
        guard lines.first == "enabled", value("flags: ")?.contains("F") == true, value("offset ") == "0",
            let magic = value("magic ").map(bytes), !magic.isEmpty
        else { return nil }
        return Pattern(magic: magic, mask: value("mask ").map(bytes) ?? magic.map { _ in 0xff })
    }

    private static func bytes(inHex text: Substring) -> [UInt8] {
        let digits = text.compactMap(\.hexDigitValue)
        return stride(from: 0, to: digits.count - 1, by: 2).map { UInt8(digits[$0] << 4 | digits[$0 + 1]) }
    }
}
