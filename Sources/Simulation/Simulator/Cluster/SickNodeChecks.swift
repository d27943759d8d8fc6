import Model
import Platform

/// Programs and a database for the scenario of sick nodes, which check what they are shown (F2, F3).
final class SickNodeChecks: ProgramBehaviour {
    private unowned let cluster: ClusterSimulation
    private var verified: [TaskID: Set<[UInt8]>] = [:]
    /// The password that each program has read last.
    private var logins: [TaskID: [UInt8]] = [:]

    init(_ cluster: ClusterSimulation) { self.cluster = cluster }

    /// The passwords of the programs that run and are meant to.
    var loginsInUse: [String] {
        cluster.nodes.flatMap(\.host.programs).compactMap { task, program in
            program.isAlive && !program.isStopping ? logins[task].map { String(decoding: $0, as: UTF8.self) } : nil
        }
    }

    func filesShown(_ files: [String: [UInt8]], to task: TaskID, on host: SimulatedHost) {
        // The way back is not verified, and a task may have started with that password.
        guard let password = files["db"], logins[task] != nil, verified[task]?.contains(password) != true,
            Self.isBad(password) || password != logins[task] && !isCompleted(password)
        else { return }
        cluster.recordViolation("F2: task \(task) on \(host.name) is shown a password that it has not verified")
    }

    func runCommand(_ words: [String], in task: TaskID, staged: [String: [UInt8]]?, on host: SimulatedHost) -> Int32 {
        guard words.first == "verify" else {
            programTold(task, on: host)
            return 0
        }
        guard let password = (staged ?? host.shown[task])?["db"], !Self.isBad(password) else { return 1 }
        verified[task, default: []].insert(password)
        return 0
    }

    func programStarted(_ program: SimulatedProgram, on host: SimulatedHost) {
        programTold(program.launch.task, on: host)
    }
    func programTold(_ task: TaskID, on host: SimulatedHost) { logins[task] = host.shown[task]?["db"] }

    func runHook(_ program: String, value: [UInt8]) -> String? {
        let password = String(decoding: value, as: UTF8.self)
        if program == "retire", loginsInUse.contains(password) {
            cluster.recordViolation("F3: the password \(password) is retired while a program uses it")
        }
        return nil
    }

    /// The last password whose rollout has ended well.
    var completed = "good-0"

    private func isCompleted(_ password: [UInt8]) -> Bool { password.elementsEqual(completed.utf8) }
    private static func isBad(_ password: [UInt8]) -> Bool { password.starts(with: "bad".utf8) }
}
