/// A kind of processor that nodes may have, by the name that images and Debian give it.
package enum Processor: String, CaseIterable, Sendable {
    case amd64, arm64

    /// The one that this program runs on.
    #if arch(arm64)
        package static let own = Processor.arm64
    #else
        package static let own = Processor.amd64
    #endif

    /// Takes the images' name or the kernel's.
    package init?(named name: some StringProtocol) {
        guard let found = Self.allCases.first(where: { $0.rawValue == name || $0.kernelName == name }) else {
            return nil
        }
        self = found
    }

    /// The name in `uname -m`, in `docker info` and in `node.platform.arch`.
    package var kernelName: String { self == .amd64 ? "x86_64" : "aarch64" }

    /// Whether an image's `Architecture` is this processor's, or that of its 32-bit programs.
    package func runs(imageFor architecture: String) -> Bool {
        Processor(named: architecture) == self || architecture == (self == .amd64 ? "386" : "arm")
    }
}
