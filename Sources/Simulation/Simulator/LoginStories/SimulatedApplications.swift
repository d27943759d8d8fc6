import Model
import Platform

/// The programs of a story about logins: which login each one takes, where it saves it, and when it connects.
final class SimulatedApplications: ProgramBehaviour {
    /// The program of one task.
    final class Client {
        let application: Application
        let program: SimulatedProgram
        let host: SimulatedHost
        /// The login that it has taken last.
        fileprivate var taken: SimulatedLogin
        fileprivate(set) var session: SimulatedServer.Session?
        /// Since when it has had a session without a gap; `nil`: it has none.
        fileprivate(set) var connectedSince: UInt64?
        fileprivate var nextConnection: UInt64 = 0
        /// The sessions from before a reload, each with the time until which it runs statements.
        fileprivate(set) var draining: [(session: SimulatedServer.Session, until: UInt64)] = []

        fileprivate init(_ application: Application, _ program: SimulatedProgram, on host: SimulatedHost) {
            self.application = application
            self.program = program
            self.host = host
            taken = SimulatedLogin(name: "", password: "")
        }

        var isRunning: Bool { program.isAlive && host.programs[program.launch.task] === program }
        var name: String { "\(program.launch.name) on \(host.name)" }
        var address: String { "10.9.\(Application.allCases.firstIndex(of: application) ?? 0).\(host.index + 1)" }

        /// The login in its task's files.
        var given: SimulatedLogin {
            let files = host.shown[program.launch.task] ?? [:]
            return SimulatedLogin(
                name: String(decoding: files[Application.user] ?? [], as: UTF8.self),
                password: String(decoding: files[Application.password] ?? [], as: UTF8.self))
        }

        /// The login of its next connection.
        var login: SimulatedLogin { application == .rereads ? given : taken }
    }

    /// A file with a login in a volume.
    struct SavedLogin {
        let application: Application
        let volume: SimulatedFolder
        let host: SimulatedHost
        let login: SimulatedLogin
    }

    private unowned let world: SimulatedWorld
    private let server: SimulatedServer
    private var clients: [Client] = []
    private(set) var saved: [SavedLogin] = []
    /// The first login of `Application.hides`.
    private(set) var hidden: SimulatedLogin?
    var clientStarted: (Client) -> Void = { _ in }

    private static let file = "conf/app.ini"
    private static let drainMicroseconds: UInt64 = 30_000_000

    init(of server: SimulatedServer, in world: SimulatedWorld) {
        self.server = server
        self.world = world
    }

    var running: [Client] { clients.filter(\.isRunning) }

    /// Lets each program work twice a second.
    func planWork() {
        world.plan(after: 500_000) { [weak self] in
            guard let self else { return }
            server.sweepSessions()
            clients = running
            for client in clients { work(client) }
            planWork()
        }
    }

    private func work(_ client: Client) {
        let isIdle = client.application == .idles
        if isIdle { client.session?.closeSession() }
        let isConnected = client.session?.isOpen == true
        if !isConnected { client.connectedSince = nil }
        let isDue = client.application.reconnectSeconds != nil && world.now >= client.nextConnection
        if isDue || !isConnected && !isIdle {
            client.session?.closeSession()
            connect(client)
        }
        client.session?.active = world.now
        client.draining.removeAll { $0.until < world.now }
        for (session, _) in client.draining { session.active = world.now }
    }

    private func connect(_ client: Client) {
        if client.application == .rereads { client.taken = readFiles(of: client) }
        let outlivesTask = client.application == .pools
        client.session = server.openSession(as: client.taken, from: client.address) { [weak client] in
            outlivesTask || client?.isRunning == true
        }
        client.connectedSince = client.session == nil ? nil : client.connectedSince ?? world.now
        client.nextConnection = world.now + (client.application.reconnectSeconds ?? 0) * 1_000_000
    }

    private func readFiles(of client: Client) -> SimulatedLogin {
        for name in [Application.user, Application.password] {
            client.host.openWatch?.noteOpen(of: name, in: client.program.launch.task)
        }
        return client.given
    }

    // MARK: - ProgramBehaviour

    func programStarted(_ program: SimulatedProgram, on host: SimulatedHost) {
        guard let application = Application.allCases.first(where: { $0.service == program.launch.serviceName }) else {
            return
        }
        let client = Client(application, program, on: host)
        // An entry point reads the files at every start, also if the program then ignores them.
        client.taken = readFiles(of: client)
        if application == .hides {
            hidden = hidden ?? client.taken
            client.taken = hidden ?? client.taken
        }
        if let volume = program.mounts?.folders[Application.volumeTarget] { useVolume(volume, by: client) }
        clients.append(client)
        clientStarted(client)
        connect(client)
    }

    private func useVolume(_ volume: SimulatedFolder, by client: Client) {
        volume.files["rows"] = 1
        guard client.application.writesLogin else { return }
        if client.application.keepsFirstLogin, let first = saved.first(where: { $0.volume === volume }) {
            client.taken = first.login
            return
        }
        volume.files[Self.file, default: 0] += 1
        saved.removeAll { $0.volume === volume }
        saved.append(
            SavedLogin(application: client.application, volume: volume, host: client.host, login: client.taken))
    }

    func programTold(_ task: TaskID, on host: SimulatedHost) {
        guard let client = clients.last(where: { $0.program.launch.task == task }), client.application == .reloads
        else { return }
        if let old = client.session { client.draining.append((old, world.now + Self.drainMicroseconds)) }
        client.taken = readFiles(of: client)
        connect(client)
    }

    func writtenFiles(of program: SimulatedProgram, on host: SimulatedHost) -> [String: [UInt8]] {
        guard let volume = program.mounts?.folders[Application.volumeTarget] else { return [:] }
        var texts = ["rows": "no login"]
        if let login = saved.first(where: { $0.volume === volume })?.login {
            texts[Self.file] = "[database]\nUSER = \(login.name)\nPASSWD = \(login.password)\n"
        }
        return texts.reduce(into: [:]) { files, text in
            guard volume.files[text.key] != nil else { return }
            files["\(Application.volumeTarget)/\(text.key)"] = Array(text.value.utf8)
        }
    }

    func filesShown(_ files: [String: [UInt8]], to task: TaskID, on host: SimulatedHost) {}
    func runCommand(_ words: [String], in task: TaskID, staged: [String: [UInt8]]?, on host: SimulatedHost) -> Int32 {
        0
    }
    func runHook(_ program: String, value: [UInt8]) -> String? { nil }
}
