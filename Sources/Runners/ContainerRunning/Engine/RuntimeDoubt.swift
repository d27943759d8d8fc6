import Platform

/// Notices an engine that answers but can start no container, as when its runtime is broken.
///
/// After several refused starts in a row, an `EngineSelfTest` distinguishes a service's mistake from a fault of the
/// host. The engine counts as broken only while the self-test is refused with the same error, so a policy that forbids
/// only the self-test changes nothing.
final class RuntimeDoubt {
    /// Why the engine starts no container; `nil`: it is not known to be broken.
    private(set) var reason: String?
    private let host: any Host
    private let finder: EngineFinder
    private let folder: String
    private var refusals = 0
    private var selfTest: EngineSelfTest?

    private static let refusalsBeforeSelfTest = 3
    private static let pause = Duration.seconds(10)
    /// A refusal begins with the container's ID and paths, and ends with its cause.
    private static let causeCharacters = 30

    init(host: any Host, finder: EngineFinder, folder: String) {
        self.host = host
        self.finder = finder
        self.folder = folder
    }

    func containerStarted() { refusals = 0 }

    func startRefused(_ why: String) {
        refusals += 1
        if refusals >= Self.refusalsBeforeSelfTest, selfTest == nil {
            tryEngine(cause: String(why.suffix(Self.causeCharacters)))
        }
    }

    private func tryEngine(cause: String) {
        refusals = 0
        EngineSelfTest.makeFolder(folder, on: host)
        selfTest = EngineSelfTest(sockets: finder.socket.map { [$0] } ?? [], folder: folder, host: host)
        selfTest?.runSelfTest { [weak self] outcome in
            guard let self else { return }
            let wasBroken = reason != nil
            reason = outcome.failure?.hasSuffix(cause) == true ? reason ?? outcome.failure : nil
            if wasBroken != (reason != nil) { finder.changed() }
            host.time.after(Self.pause) { [weak self] in
                if self?.reason == nil { self?.selfTest = nil } else { self?.tryEngine(cause: cause) }
            }
        }
    }
}
