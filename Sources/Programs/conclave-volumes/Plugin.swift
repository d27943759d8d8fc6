import Client
import HTTPServing
import Linux
import Meanings
import Model
import Platform
import Text
import VolumePlugin
import Wire

/// Carries out what `VolumeDriver` decides.
final class Plugin {
    private let loop: Loop
    private let host: String
    private let records: VolumeRecords
    private var driver: VolumeDriver

    /// How long the daemon may wait for values. While Docker starts, its whole API waits for a mount.
    private let wait: Duration
    /// For a daemon that hangs. By default Podman gives up after 5 s, and would not show the reason.
    private var answerLimit: Duration { wait * 4 / 3 }

    /// - Parameter host: the daemon's socket.
    init(_ loop: Loop, host: String, records: VolumeRecords, wait: Duration) throws(SystemError) {
        self.wait = wait
        self.loop = loop
        self.host = host
        self.records = records
        driver = VolumeDriver(grants: try records.load())
    }

    func serve(_ exchange: HTTPExchange) {
        switch driver.decide(path: exchange.path, body: exchange.body) {
        case .answer(let answer): exchange.respond(answer)
        case .store(let volume, let grant):
            var refusal: String?
            do throws(SystemError) { try records.store(volume, grant: grant) } catch { refusal = "\(error)" }
            exchange.respond(driver.volumeStored(volume, grant: grant, error: refusal))
        case .claim(let folder):
            askDaemon(about: folder, releases: false) { exchange.respond(self.driver.folderClaimed(folder, $0)) }
        case .release(let folder, let answer):
            exchange.respond(answer)
            askDaemon(about: folder, releases: true) { _ in }
        }
    }

    /// Each request has its own connection, so that nothing is to be repaired after the daemon's restart.
    private func askDaemon(
        about folder: GrantPosition, releases: Bool, done: @escaping (Result<String, Failure>) -> Void
    ) {
        let claim = ClaimFolder {
            $0.grant = folder.grant
            $0.volume = folder.volume
            $0.release = releases
            $0.waitMilliseconds = wait.milliseconds
        }
        let connection = ControlConnection(loop, dialling: host)
        let timer = loop.after(answerLimit) {
            connection.closeConnection(Failure(.timedOut, "conclaved does not answer"))
        }
        connection.sendRequest(Request(.claimFolder(claim), timeout: answerLimit)) { result in
            timer.cancel()
            defer { connection.closeConnection() }
            switch result {
            case .success(let reply):
                guard case .folder(let claimed)? = reply.result else { return done(.failure(.unexpected)) }
                done(.success(claimed.path))
            case .failure(var failure):
                if !connection.isOpen { failure.advice = "check that conclaved runs, with volume-plugin = on" }
                done(.failure(failure))
            }
        }
    }
}

extension HTTPExchange {
    /// Ends the connection: an engine's next call could otherwise meet the idle timeout, and fail.
    fileprivate func respond(_ answer: PluginAnswer) {
        let headers = [("Content-Type", PluginAnswer.contentType), ("Connection", "close")]
        respond(answer.status, headers: headers, body: Array(answer.body.text.utf8))
    }
}
