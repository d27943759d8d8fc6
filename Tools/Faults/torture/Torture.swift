import DaemonTools
import Glibc
import Linearizability
import Linux
import Model
import Platform
import TestSupport
import Wire

/// One run: managers, load and faults; then healing, and the final checks.
final class Torture {
    let loop = Loop()
    let options: Options
    private(set) var managers: [Manager] = []
    private(set) var hosts: NetworkHosts<Failure>?
    private(set) var load: Load?
    private var base = ""
    private let canary: [UInt8]
    private let began: Moment

    // The state of fault injection.
    var chance: Chance
    var counts: [Harm: Int] = [:]
    /// Hosts of managers that have a fault now.
    var busy: Set<Int> = []
    /// The last manager that lost data, until it has caught up.
    var lossy: Manager?
    /// Hosts of managers that have an old copy.
    var copies: Set<Int> = []
    /// The planned repairs, each with its time.
    private var plans: [(at: Moment, host: Int, body: () throws(Failure) -> Void)] = []

    init(_ options: Options) {
        self.options = options
        chance = Chance(seed: options.seed)
        began = loop.now
        canary = (0..<24).map { _ in UInt8(ascii: "a") + UInt8.random(in: 0..<26) }
    }

    /// Returns whether all promises were kept.
    func run() -> Bool {
        say("torture: \(options.words)")
        do throws(Failure) {
            try form()
            switch options.mode {
            case .weather(let minutes): try weather(minutes)
            case .kills(let count): try endAll(count, by: SIGKILL)
            case .restarts(let count):
                try waitFor("\(options.writes) writes take too long", .seconds(1800)) {
                    (load?.written ?? 0) >= options.writes
                }
                note("\(options.writes) writes are done")
                try endAll(count, by: SIGTERM)
            }
            try reckon()
        } catch {
            for manager in managers {
                say("--- the end of \(manager.log)")
                say(smallFile(manager.log).split(separator: "\n").suffix(15).joined(separator: "\n"))
            }
            summarize()
            tearDown(keepsFiles: true)
            say("FAILED: \(error.message)\(error.why.isEmpty ? "" : "\n\(error.why)")")
            say("the managers' folders are kept in \(base)")
            say("repeat: Tools/torture \(options.words)")
            return false
        }
        summarize()
        tearDown(keepsFiles: false)
        if let undecided {
            say("UNDECIDED: all that was acknowledged is there, but not every answer could be checked: \(undecided)")
            return false
        }
        say("all that was acknowledged is there, and every answer fits one order of the requests")
        return true
    }

    func note(_ line: String) {
        let seconds = (loop.now - began).milliseconds / 1000
        say("\(seconds) s: \(line)")
    }

    private func summarize() {
        let seconds = (loop.now - began).milliseconds / 1000
        if let load {
            say("\(load.answered) requests answered, \(load.written) of them writes, \(load.unanswered) given up")
        }
        let told = Harm.allCases.compactMap { harm in counts[harm].map { "\(harm.rawValue) \($0)" } }
        say(
            "\(seconds) s with \(managers.count) managers: \(told.isEmpty ? "nothing" : told.joined(separator: ", "))")
    }

    // MARK: - Time

    /// Lets time pass, restarting daemons and running planned repairs.
    func pass(_ duration: Duration) throws(Failure) {
        let end = loop.now + duration
        repeat {
            _ = loop.run(until: { false }, limit: .milliseconds(50))
            for manager in managers {
                manager.lookAfter()
                if let fault = manager.fault { throw Failure(.integrity, fault) }
            }
            load?.lookAfter()
            if let fault = load?.fault { throw Failure(.integrity, fault) }
            while let index = plans.firstIndex(where: { $0.at <= loop.now }) {
                let plan = plans.remove(at: index)
                busy.remove(plan.host)
                try plan.body()
            }
        } while loop.now < end
    }

    func waitFor(
        _ complaint: @autoclosure () -> String, _ limit: Duration = .seconds(60), _ condition: () -> Bool
    ) throws(Failure) {
        let end = loop.now + scaled(limit)
        while !condition() {
            guard loop.now < end else { throw Failure(.timedOut, complaint()) }
            try pass(.milliseconds(50))
        }
    }

    /// Retries `body` until it succeeds.
    func persist(
        _ complaint: String, for limit: Duration = Torture.timeout, _ body: () throws(Failure) -> Void
    ) throws(Failure) {
        let end = loop.now + scaled(limit)
        while true {
            do throws(Failure) { return try body() } catch {
                guard loop.now < end else { throw Failure(.timedOut, complaint, why: "\(error.message) \(error.why)") }
            }
            try pass(.milliseconds(300))
        }
    }

    /// Runs `body` after `milliseconds`; until then the manager is spared.
    func mend(_ manager: Manager, after milliseconds: Int, _ body: @escaping () throws(Failure) -> Void) {
        busy.insert(manager.host)
        plans.append((loop.now + .milliseconds(Int64(milliseconds)), manager.host, body))
    }

    func wake(_ manager: Manager, after milliseconds: Int) { mend(manager, after: milliseconds) { manager.wake() } }

    // MARK: - Setup

    private func form() throws(Failure) {
        var template = Array("\(options.parent)/conclave-torture-XXXXXX".utf8CString)
        guard unsafe mkdtemp(&template) != nil else {
            throw Failure(.unspecified, "no folder can be made in \(options.parent)")
        }
        base = String(decoding: template.dropLast().map { UInt8(truncatingIfNeeded: $0) }, as: UTF8.self)
        let hosts = try NetworkHosts("cncl-\(getpid())", subnet: "10.215.0", count: options.managers, on: loop)
        self.hosts = hosts
        for number in 1...options.managers {
            do {
                managers.append(try Manager(loop, number, in: base, on: hosts, daemon: options.daemon))
            } catch {
                throw Failure(.unspecified, "manager \(number) can't be made", why: "\(error)")
            }
        }
        for manager in managers { manager.wake() }
        try persist("no cluster can be made") { () throws(Failure) in
            guard try managers[0].status().role != .manager else { return }
            try managers[0].ask(.initCluster(InitCluster()), timeout: .seconds(20))
        }
        for manager in managers.dropFirst() {
            try persist("\(manager.name) can't join") { () throws(Failure) in try join(manager, through: managers[0]) }
        }
        try waitFor("the cluster does not form") { isWhole() }
        let load = Load(
            loop, sockets: managers.map(\.socket), clients: options.clients, canary: canary, seed: options.seed)
        self.load = load
        if case .weather = options.mode { load.removes = true } else { load.removes = false }
        note("\(managers.count) managers are ready")
        load.begin()
    }

    func join(_ manager: Manager, through other: Manager) throws(Failure) {
        // An answer may have been lost.
        guard try manager.status().role != .manager else { return }
        let join = try other.launcher.joinRequest(as: .manager) { request throws(Failure) in try other.ask(request) }
        try manager.ask(join, timeout: .seconds(20))
    }

    // MARK: - Faults

    private func weather(_ minutes: Int) throws(Failure) {
        let end = loop.now + .seconds(Int64(minutes * 60))
        // The first round has every kind of fault, however short the run is.
        var untried = options.harms.filter { !$0.isLoss || managers.count > 1 }
        while loop.now < end || !untried.isEmpty {
            try pass(.milliseconds(Int64(200 + chance.below(4000))))
            let harm = chance.pick(untried.isEmpty ? options.harms : untried)
            // A loss waits until the previous one is repaired, and no other fault happens meanwhile.
            if harm.isLoss, managers.count > 1 {
                let start = loop.now
                var why = ""
                try waitFor("the managers are not whole again: \(why)", Self.timeout) {
                    if busy.isEmpty, isWhole() { return true }
                    why = unrest ?? why
                    return false
                }
                let seconds = (loop.now - start).milliseconds / 1000
                if seconds >= 10 { note("it took \(seconds) s until the managers were whole; last, \(why)") }
            }
            try happen(harm)
            untried.removeAll { counts[$0] != nil }
        }
    }

    /// Ends all managers `count` times under load; after each start nothing may be missing.
    private func endAll(_ count: Int, by signal: Int32) throws(Failure) {
        guard let load else { return }
        for round in 1...count {
            let before = load.written
            try waitFor("nothing is written after start \(round - 1)") { load.written > before + 200 }
            try pass(.milliseconds(Int64(chance.below(500))))
            for manager in managers { manager.send(signal) }
            for manager in managers { try manager.awaitEnd() }
            for manager in managers { manager.wake() }
            counts[signal == SIGKILL ? .killAll : .restartAll, default: 0] += 1
            let asked = chance.pick(managers)
            try persist("\(asked.name) does not answer after start \(round)") { () throws(Failure) in
                try load.readAll(at: asked)
            }
            if round % 20 == 0 { note("\(round) times") }
        }
    }

    // MARK: - Checks

    /// The secret whose answers were too many to check; `nil` if all were checked.
    private var undecided: String?

    /// Why the managers are not healthy; `nil` if they are.
    private(set) var unrest: String?

    /// Whether all managers run, are reachable, vote, and have the committed entries, except those in transit.
    func isWhole() -> Bool {
        do throws(Failure) {
            unrest = try shortcoming()
        } catch {
            unrest = error.message
        }
        if unrest == nil { lossy = nil }
        return unrest == nil
    }

    /// The first problem in the managers' statuses, which include the leader's view of all members.
    private func shortcoming() throws(Failure) -> String? {
        var all: [(manager: Manager, status: ClusterStatus)] = []
        for manager in managers { all.append((manager, try manager.status())) }
        let commit = all.map(\.status.commit).max() ?? .zero
        for (manager, status) in all {
            if status.role != .manager { return "\(manager.name) is not a manager" }
            if status.recoveringThrough != .zero { return "\(manager.name) is recovering" }
            // A few thousand entries may be in transit; fewer are allowed for a manager that lost data.
            if status.applied + (lossy === manager ? 500 : 5000) < commit {
                return "\(manager.name) is at \(status.applied) of \(commit)"
            }
            guard let member = status.members.first(where: { $0.nodeID == status.nodeID }) else {
                return "\(manager.name) is not a member"
            }
            if !member.voter { return "\(manager.name) does not vote" }
            if member.recovering || member.full || !member.reachable {
                return "the leader does not hear \(manager.name), or it recovers or has no room"
            }
        }
        return nil
    }

    /// A generous limit: seconds suffice on a quiet machine, but the waits must succeed on a busy one too.
    static let timeout = Duration.seconds(300)

    /// Ends the faults and the load, and checks the managers' state against the answers that clients got.
    private func reckon() throws(Failure) {
        guard let load else { return }
        while !plans.isEmpty { try pass(.milliseconds(100)) }
        note("all is healed")
        try waitFor("the managers are not whole though all was healed: \(unrest ?? "")", Self.timeout) {
            isWhole()
        }
        load.end()
        try waitFor("requests are not answered though all was healed", Self.timeout) { load.isIdle }
        try waitFor("the managers do not agree", Self.timeout) { haveEqualIndexes() }
        note("the managers agree")
        for manager in managers { try load.readAll(at: manager) }
        if let fault = load.fault { throw Failure(.integrity, fault) }
        let start = loop.now
        switch load.history.verdict() {
        case .linearizable: break
        case .undecided(let why): undecided = why
        case .contradiction(let what): throw Failure(.integrity, "an answer was wrong", why: what)
        }
        try pass(.zero)
        note("\(load.history.count) requests were checked in \((loop.now - start).milliseconds) ms")
        // Files that appear and vanish would make the search fail.
        for manager in managers { manager.send(SIGTERM) }
        for manager in managers { try manager.awaitEnd() }
        try searchForValues()
    }

    /// Checks that the canary, with which every value begins, is in no file of the managers.
    private func searchForValues() throws(Failure) {
        let pattern = "\(base)/canary"
        do throws(SystemError) {
            let file = try loop.openFile(pattern, append: true)
            defer { file.close() }
            guard unsafe write(file.number, canary, canary.count) == canary.count else {
                throw SystemError("write", pattern, detail: "it is cut short")
            }
        } catch {
            throw Failure(.unspecified, "the search for values can't begin", why: "\(error)")
        }
        // grep exits with 1 when it finds nothing, and otherwise names the files.
        let search = """
            grep -rlF --exclude=canary -f "$0" "$1" && echo "a secret's value is in these files"
            [ $? -eq 1 ]
            """
        try loop.runToEnd(["/bin/sh", "-c", search, pattern, base], limit: .seconds(600))
    }

    private func haveEqualIndexes() -> Bool {
        var indexes: Set<Index> = []
        for manager in managers {
            guard let status = try? manager.status(), status.applied == status.last else { return false }
            indexes.insert(status.applied)
        }
        return indexes.count == 1
    }

    // MARK: - Teardown

    /// Ends the daemons, and removes their disks, their network and, unless they are kept, their files.
    func tearDown(keepsFiles: Bool) {
        let all = managers
        managers = []
        for manager in all { manager.send(SIGKILL) }
        for manager in all {
            try? manager.awaitEnd()
            if keepsFiles {
                try? loop.runToEnd(["/bin/cp", "-a", "--sparse=always", manager.state, "\(manager.folder)/kept"])
            }
            manager.removeMounts()
        }
        hosts?.tearDown()
        hosts = nil
        if !keepsFiles, !base.isEmpty { try? loop.runToEnd(["/bin/rm", "-rf", base]) }
    }
}
