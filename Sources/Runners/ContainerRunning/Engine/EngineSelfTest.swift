import Bytes
import HTTP
import Model
import Platform
import SecretFiles
import Supervision
import Text

/// Finds the engine as a daemon does, and has it run a `SelfTestTask` from an empty image that is imported for the moment.
package final class EngineSelfTest {
    package struct Outcome: Equatable {
        /// `docker` or `podman`; `nil`: no usable engine has answered.
        package var engine: String?
        /// `nil`: a container has run.
        package var failure: String?
    }

    private let runner: ContainerRunner
    private let folder: String
    private let image: String

    /// - Parameter folder: an empty folder, which stands for a daemon's state directory, so that no daemon's containers
    ///   are taken for orphans.
    package init(sockets: [SocketAddress], folder: String, host: any Host) {
        var options = ContainerRunner.Options(stateDirectory: folder)
        options.sockets = sockets
        runner = ContainerRunner(host: host, options: options)
        self.folder = folder
        image = "localhost/conclave-trial-\(host.time.random())"
    }

    /// Makes a folder for a self-test, which the engine may enter.
    package static func makeFolder(_ folder: String, on host: any Host) {
        ContainerLabel.ofHost.labelling { _ = try? host.files.makeDirectory(folder, mode: 0o711) }
    }

    package func runSelfTest(done: @escaping (Outcome) -> Void) {
        runner.startRunner(keeping: []) {}
        runner.whenKnown { [self] in
            let name = runner.engine.map { $0.isPodman ? "podman" : "docker" }
            guard let engine = runner.engine, runner.unavailable == nil else {
                return done(Outcome(engine: name, failure: runner.unavailable))
            }
            runContainer(in: engine) { [image] failure in
                engine.requestJSON(HTTPRequest(.delete, "images", image)) { _ in
                    done(Outcome(engine: name, failure: failure))
                }
            }
        }
    }

    private func runContainer(in engine: Engine, done: @escaping (String?) -> Void) {
        let emptyArchive = Bytes([UInt8](repeating: 0, count: 1024))
        let request = HTTPRequest(
            .post, "images", "create", query: [("fromSrc", "-"), ("repo", image), ("tag", "latest")], body: emptyArchive
        )
        engine.requestJSON(request) { [self] answer in
            if case .failure(let error) = answer { return done("an image can't be imported: \(error)") }
            if let refusal = (try? answer.get())?["errorDetail"]?["message"]?.string {
                return done("an image can't be imported: \(refusal)")
            }
            SelfTestTask(on: runner, host: runner.host, folder: "\(folder)/trial", image: image).runSelfTest {
                failure in
                done(failure.map { "a test container failed: \($0)" })
            }
        }
    }
}
