import Bytes
import Containers
import DockerJSON
import HostAccess
import Meanings
import Model
import Platform
import Text
import Wire

// MARK: - Proving a successor

extension ContainerRunner {
    typealias ProofResult = Result<PreparedTask, ProofFailure>

    /// The proof of an image and of networks, which the tasks of one service share: registries count requests.
    struct SharedProof {
        let key: String
        let credentials: SecretBox?
        let prover: ContainerTask
        var waiting: [(ProofResult, _ architecture: String) -> Void]
    }

    package func proveTask(
        _ launch: TaskLaunch, credentials: SecretBox?, done: @escaping (Result<PreparedTask, ProofFailure>) -> Void
    ) {
        joinProof(of: launch, credentials: credentials) { [weak self] result, architecture in
            switch result {
            case .success: self?.checkProcessor(architecture, of: launch, otherwise: result, done: done)
            // Passing the successor on would not help if no node can have the image's processor.
            case .failure(let failure) where failure.error.reason == .wrongProcessor && Self.suitsNoNode(architecture):
                self?.checkProcessor(architecture, of: launch, otherwise: result, done: done)
            case .failure: done(result)
            }
        }
    }

    private func joinProof(
        of launch: TaskLaunch, credentials: SecretBox?, done: @escaping (ProofResult, _ architecture: String) -> Void
    ) {
        let container = launch.spec.container ?? ContainerSpec()
        let networks = launch.networks.map(\.network?.id)
        let key = "\(launch.service) \(container.lookup) \(container.image) \(networks) \(launch.mayPassOn)"
        // A retry with another login must not inherit the refusal of the first.
        if let index = proofs.firstIndex(where: { $0.key == key && $0.credentials == credentials }) {
            return proofs[index].waiting.append(done)
        }
        let prover = ContainerTask(launch, runner: self)
        proofs.append(SharedProof(key: key, credentials: credentials, prover: prover, waiting: [done]))
        prover.prove(credentials: credentials) { [weak self, unowned prover] result in
            let architecture = prover.lifecycle.imageArchitecture
            prover.cleanUp { [weak self, id = ObjectIdentifier(prover)] _ in
                guard let self, let index = proofs.firstIndex(where: { ObjectIdentifier($0.prover) == id }) else {
                    return
                }
                for done in proofs.remove(at: index).waiting { done(result, architecture) }
            }
        }
    }

    // MARK: - The image's processor

    private static func suitsNoNode(_ architecture: String) -> Bool {
        !architecture.isEmpty && !Processor.allCases.contains { $0.runs(imageFor: architecture) }
    }

    /// - Parameter result: the answer if this host can run the image.
    private func checkProcessor(
        _ architecture: String, of launch: TaskLaunch, otherwise result: ProofResult,
        done: @escaping (ProofResult) -> Void
    ) {
        guard !architecture.isEmpty, !Processor.own.runs(imageFor: architecture) else { return done(result) }
        let image = launch.spec.container?.image ?? ""
        let own = Processor.own.rawValue
        let refusal = SystemError(
            "run the image", image,
            detail: "it is built for \(architecture.printable), which this \(own) node does not emulate; "
                + "build it with --platform linux/\(own)")
        host.work.diskJob { [folder = options.emulatorsFolder] in
            Self.readEmulators(in: folder)
        } done: { [weak self] emulators in
            guard !emulators.run(imageFor: architecture, on: .own) else { return done(result) }
            // An image may name the wrong processor, or bring its own emulator. A running predecessor shows that.
            self?.findArchitecture(of: launch.predecessorImage) {
                done($0 == architecture ? result : .failure(ProofFailure(refusal, isNoPull: true)))
            }
        }
    }

    private static func readEmulators(in folder: String) -> Emulators {
        var files: [String: String] = [:]
        for entry in (try? Folder(folder).entries()) ?? [] {
            files[entry.name] = SmallFile.text("\(folder)/\(entry.name)")
        }
        return Emulators(files: files)
    }

    private func findArchitecture(of image: String, done: @escaping (String?) -> Void) {
        guard let engine, !image.isEmpty else { return done(nil) }
        engine.send(.inspectImage(ImageName(image))) { done((try? $0.get())?["Architecture"]?.string) }
    }

    // MARK: - Mounts

    package func proveMounts(of launch: TaskLaunch, done: @escaping (Fault?) -> Void) {
        binds.proveSources(of: launch, engineSocket: engineSocket) { [weak self] refusal in
            guard refusal == nil else { return done(refusal) }
            self?.proveVolumes((launch.spec.program?.mounts ?? []).filter { $0.type == .volume }[...], done: done)
        }
    }

    /// An engine ignores the options of a volume that it has already, so that volume's own folder counts.
    private func proveVolumes(_ volumes: ArraySlice<Mount>, done: @escaping (Fault?) -> Void) {
        guard let wanted = volumes.first else { return done(nil) }
        guard let engine else { return done(Fault(.engineFailed, text: unavailable ?? "")) }
        engine.send(.inspectVolume(wanted.source)) { [weak self] answer in
            var volume = wanted
            switch answer {
            case .success(let found):
                volume.volumeDriver = found["Driver"]?.string ?? ""
                for key in ["type", "device", "o"] { volume.volumeOptions[key] = found["Options"]?[key]?.string }
            case .failure(let error) where error.isMissing: break
            case .failure(let error): return done(error.fault)
            }
            self?.findMissingFolder(of: volume) { [weak self] fault in
                guard fault == nil else { return done(fault) }
                self?.proveVolumes(volumes.dropFirst(), done: done)
            }
        }
    }

    private func findMissingFolder(of volume: Mount, done: @escaping (Fault?) -> Void) {
        guard volume.storage == .host, let path = volume.volumeOptions["device"], PlaceName(path).isPath else {
            return done(nil)
        }
        let files = host.files
        host.work.diskJob {
            files.examinePlace(path).exists
        } done: { exists in
            done(exists ? nil : Fault(text: "the device of volume \(volume.source) does not exist: \(path)"))
        }
    }
}
