import Admission
import Bytes
import Meanings
import Model
import Rotating
import Store
import Wire

/// The servers behind the drivers and hooks. A credential's value and handle are one word.
struct SimulatedSources {
    struct Lease {
        var end: Timestamp
        /// The lease ends when this login is retired.
        var login: String
        /// Its leader died before it heard of it.
        var isOrphan: Bool
    }

    var logins: Set<String> = []
    var leases: [String: Lease] = [:]
    var stored = "stored"
    var downUntil = Timestamp.zero
    var serial = 0
    /// When the secret `weekly` got its versions.
    var weekly: [Timestamp] = []
}

extension ScheduleSimulation {
    private static let leaseDays: UInt64 = 18

    /// - Parameter isHeard: whether the leader lives to commit the result.
    @discardableResult
    func finishProgram(_ program: Program, isHeard: Bool) -> DriverAndHookPacer.Ending {
        let run = program.run
        let call = program.run.call
        for login in program.logins where !sources.logins.contains(login) {
            recordViolation("T1: the seed \(login) was retired under a program of \(run.secret.name)")
        }
        let fails = (run.isOfDriver || call.program != .obtain) && (now < sources.downUntil || strikes(oneIn: 8))
        let ending: DriverAndHookPacer.Ending = !fails ? .succeeded : below(8) == 0 ? .refused : .failed
        if fails { note(call.program == .prepare ? .prepareFailed : .sourceFailed) }
        guard call.program != .check else { return ending }
        guard call.program != .obtain else {
            finishObtain(program, ending, isHeard: isHeard)
            return ending
        }
        let credential = value(of: SourceVersion(run.secret.source, call.version))
        // A program may fail after its effect.
        if !fails || below(2) == 0 {
            if call.program == .prepare { sources.logins.insert(credential) } else { retireCredential(credential) }
        }
        var result = HookResult {
            $0.secretID = call.secret
            $0.version = call.version
            $0.since = call.since
        }
        result.error = fails ? "down" : ""
        result.refused = ending == .refused
        if isHeard { commit(.hookResult(result)) }
        return ending
    }

    private func finishObtain(_ program: Program, _ ending: DriverAndHookPacer.Ending, isHeard: Bool) {
        let run = program.run
        let texts = ending == .succeeded ? obtainFiles(program, isHeard: isHeard) : [:]
        guard isHeard else { return }
        let files = texts.mapValues { SecretBox(text: $0) }
        var result = run.rotationResult()
        var envelopes = [Bytes]()
        do throws(Failure) {
            let output = try DriverOutput(files, fields: run.fields, start: program.start, hiding: [])
            result = run.rotationResult(run.isOfDriver ? output : nil)
            result.next = try RotationAdmission(store, zones: nil, at: now).timeAfterRun(of: run.secret)
            envelopes = output.values.map { _ in Self.envelope(texts["output/value"] ?? "") }
            result.sizes = envelopes.map { UInt64($0.count) }
        } catch {
            result.error = error.message
            result.refused = ending == .refused
        }
        let outcome = commit(.rotationResult(result), sealed: Bytes(envelopes.flatMap(\.array)))
        if let lease = DriverOutput.lease(in: files), run.isStray(lease: lease, in: store) { retireCredential(lease) }
        guard result.error.isEmpty else { return }
        note(outcome.version == 0 ? .sameContent : .rotated)
        guard outcome.version != 0 else { return }
        if run.secret.name == "weekly" { sources.weekly.append(now) }
        if run.secret.newest?.sealed == envelopes.first {
            recordViolation("T3: \(run.secret.name) repeats its content")
        }
    }

    private func obtainFiles(_ program: Program, isHeard: Bool) -> [String: String] {
        sources.serial += 1
        let name = program.run.secret.name
        let word = name == "stored" ? sources.stored : "\(name)\(sources.serial)\(strikes(oneIn: 8) ? "-bad" : "")"
        var files = ["output/value": word, "values/user": word]
        if name == "login" {
            files["output/handle"] = word
            files["output/kind"] = "prepare"
        }
        if name == "lease" {
            files["output/handle"] = word
            files["output/expires"] = "+\(Self.leaseDays * 86_400)"
            sources.leases[word] = SimulatedSources.Lease(
                end: program.start.adding(milliseconds: Self.leaseDays * Self.day), login: program.logins[0],
                isOrphan: !isHeard)
        }
        if !program.run.fields.isEmpty, strikes(oneIn: 10) {
            note(.partialOutput)
            files["values/user"] = nil
        }
        return files
    }

    private func retireCredential(_ credential: String) {
        note(.retired)
        let ended = [credential] + sources.leases.filter { $0.value.login == credential }.keys.sorted()
        for word in ended {
            if held.values.contains(word) {
                recordViolation("T1: \(word) ends with \(credential) while a task has it")
            }
            sources.leases[word] = nil
        }
        sources.logins.remove(credential)
    }

    /// T2: once faults have ended, the servers have the credentials in use and no others, and nothing is overdue.
    func checkNothingIsForgotten() {
        let valid = sources.logins.union(sources.leases.filter { $0.value.end > now }.keys)
        var known: Set<String> = []
        for secret in store.secrets.values {
            if secret.isRotationOverdue(at: now) { recordViolation("T3: \(secret.name) stays overdue") }
            let isFresh = (secret.newest?.created ?? .zero).adding(milliseconds: 7_200_000) > now
            for version in secret.versions where version.isUnretired && (isFresh || version.number == secret.completed)
            {
                known.insert(value(of: SourceVersion(secret.source, version.number)))
            }
            let current = value(of: SourceVersion(secret.source, secret.completed))
            if secret.hasCredential(secret.completed), !valid.contains(current) {
                recordViolation("T1: \(current) is not valid")
            }
        }
        if let lost = valid.subtracting(known).min() { recordViolation("T2: \(lost) is never retired") }
    }

    /// T2 at any time: a version stands for each credential, except for a lease whose leader died.
    func checkCredentialsAreKnown() {
        let known = store.secrets.values.flatMap { secret in
            secret.versions.filter(\.isUnretired).map { value(of: SourceVersion(secret.source, $0.number)) }
        }
        let valid = sources.logins.union(sources.leases.filter { $0.value.end > now && !$0.value.isOrphan }.keys)
        if let lost = valid.subtracting(known).min() { recordViolation("T2: \(lost) is forgotten") }
    }

    /// T3: each week has one rotation, on time, and all the weeks without a cluster share one.
    func checkCalendar(off: Range<Timestamp>) {
        let week: UInt64 = 7 * Self.day
        let slack: UInt64 = 60_000
        var due = Self.start.adding(milliseconds: week)
        for time in sources.weekly {
            let wasOff =
                due < off.upperBound && time >= off.upperBound && due.adding(milliseconds: slack) >= off.lowerBound
            if wasOff { note(.caughtUp) }
            if time < due { recordViolation("T3: a rotation was doubled") }
            if time > (wasOff ? off.upperBound : due).adding(milliseconds: slack) {
                recordViolation("T3: a rotation was late")
            }
            while due <= time { due = due.adding(milliseconds: week) }
        }
        if due.adding(milliseconds: slack) < now { recordViolation("T3: the schedule has stopped") }
    }
}
