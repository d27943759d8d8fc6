import Bytes
import DriverContract
import Model
import Platform

/// One run of the driver `postgres` or `mariadb` against a `SimulatedServer`. `UserRotator` is the real one.
struct SimulatedUserRotator {
    private let launch: HookLaunch
    private let server: SimulatedServer
    private let world: SimulatedWorld

    /// The time after which a manager kills a driver.
    private static let limitMicroseconds: UInt64 = 30_000_000
    private static let smallCharacters = Array("abcdefghijklmnopqrstuvwxyz0123456789")
    private static let characters = smallCharacters + "ABCDEFGHIJKLMNOPQRSTUVWXYZ"

    /// Starts the run, which may be killed before or after it has had its effect.
    ///
    /// - Returns: a function that kills it.
    static func runDriver(
        _ launch: HookLaunch, at server: SimulatedServer, in process: SimulatedProcess,
        done: @escaping (HookEnd) -> Void
    ) -> () -> Void {
        let world = process.world
        let run = Self(launch: launch, server: server, world: world)
        var isKilled = false
        // A driver is a process of its own, and goes on while its daemon stands still.
        world.plan(after: world.below(20_000), in: process, isTurn: false) {
            let isSlow = !isKilled && launch.program == "prepare" && server.answers && server.isNextCommitSlow
            let end = isKilled ? failed("it was killed") : isSlow ? run.prepareSlowly() : run.performStep()
            let duration = isSlow ? limitMicroseconds : 20_000 + world.below(200_000)
            world.plan(after: duration, in: process) { done(end) }
        }
        return { isKilled = true }
    }

    // MARK: - Steps

    private func performStep() -> HookEnd {
        guard server.answers else { return Self.failed("the server does not answer", .away) }
        guard launch.files.contains(where: { $0.path == "secrets/password" }) else {
            return Self.failed("the administrator's password is missing", .seedRefused)
        }
        switch launch.program {
        case "obtain": return obtain()
        case "prepare": server.makeLogin(login)
        case "retire": server.endLogin(named: login.name)
        case "check": return check()
        case "sessions": return listSessions()
        default: return Self.failed("the driver has no step \(launch.program)")
        }
        return HookEnd(failure: nil)
    }

    private func obtain() -> HookEnd {
        let name = "app_" + String((0..<12).map { _ in world.pick(Self.smallCharacters) })
        let password = String((0..<32).map { _ in world.pick(Self.characters) })
        return adding(
            ["output/value": password, "values/username": name, "output/handle": name, "output/kind": "prepare"])
    }

    private func prepareSlowly() -> HookEnd {
        server.isNextCommitSlow = false
        server.makeLogin(login, after: Self.limitMicroseconds + world.pick([10_000, 5_000_000, 40_000_000]))
        return Self.failed("it has timed out")
    }

    private func check() -> HookEnd {
        guard !login.name.isEmpty else { return HookEnd(failure: nil) }
        if variable("CONCLAVE_REMAKE") == "yes", server.logins[login.name] == nil { server.makeLogin(login) }
        let handles = ["output/handles": server.logins.keys.sorted().joined(separator: "\n")]
        guard server.logins[login.name] != nil else {
            return adding(handles, to: Self.failed("the server no longer has its user", .gone))
        }
        guard server.accepts(login) else { return adding(handles, to: Self.failed("the server refused it", .refused)) }
        return adding(handles)
    }

    /// PostgreSQL knows when a session began. MariaDB does not, but it numbers its connections in order.
    private func listSessions() -> HookEnd {
        let isNumbered = server.product == .mariadb
        let lines = server.sessions(of: login.name).map { session in
            let origin = isNumbered ? "\(session.id) -" : "0 \((world.now - session.begun) / 1000)"
            return "\(origin) \((world.now - session.active) / 1000) \(session.address)\n"
        }
        return adding(["output/sessions": "\(isNumbered ? server.nextSessionID : 0)\n" + lines.joined()])
    }

    // MARK: - Input and output

    private var login: SimulatedLogin {
        let password = launch.value.map { value in unsafe value.borrow { unsafe String(decoding: $0, as: UTF8.self) } }
        return SimulatedLogin(name: variable("CONCLAVE_HANDLE") ?? "", password: password ?? "")
    }

    private func variable(_ name: String) -> String? {
        launch.environment.last { $0.hasPrefix("\(name)=") }.map { String($0.dropFirst(name.count + 1)) }
    }

    /// As on a real host, only the files that the manager collects reach it, and no empty one.
    private func adding(_ texts: [String: String], to end: HookEnd = HookEnd(failure: nil)) -> HookEnd {
        var end = end
        for (path, text) in texts where launch.collected.contains(path) && !text.isEmpty {
            end.files[path] = SecretBox(text: text)
        }
        return end
    }

    private static func failed(_ text: String, _ code: DriverExit? = nil) -> HookEnd {
        HookEnd(failure: Fault(text: text), code: code)
    }
}
