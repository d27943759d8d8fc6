import Admission
import Bytes
import Model
import Queries
import Store
import Wire

// MARK: - The user and the tasks

extension ScheduleSimulation {
    /// `admin` has hooks, and is the seed of a rotator's set, a lease's set and a stored value. Nothing disturbs `weekly`.
    func createSecrets() {
        let node = Node {
            $0.id = NodeID(high: 1, low: 1)
            $0.name = "m1"
            $0.member = MemberID(1)
        }
        let cluster = Cluster {
            $0.id = ClusterID(high: 1, low: 1)
            $0.level = FeatureLevel.own
        }
        require(
            .bootstrap(
                Bootstrap {
                    $0.cluster = cluster
                    $0.node = node
                }))
        var seen = NodeObservation {
            $0.id = node.id
            $0.status = NodeStatus { $0.state = .ready }
        }
        seen.description = NodeDescription { $0.runners = ["process"] }
        seen.description?.level = FeatureLevel.own
        require(.observeNodes(ObserveNodes { $0.nodes = [seen] }))
        let schedules = [
            ("admin", "@monthly"), ("weekly", "7d"), ("login", "0 0 1,15 * *"), ("lease", ""), ("stored", "5d"),
        ]
        for (name, schedule) in schedules {
            let isGenerated = name == "admin" || name == "weekly"
            var rotation = RotationSpec { $0.schedule = schedule }
            rotation.rollout = RolloutSpec {
                $0.canary = UInt32(below(2))
                $0.overlapMilliseconds = below(2) * 3_600_000
            }
            if !isGenerated { rotation.seeds = ["password": "admin"] }
            if name == "login" || name == "lease" { rotation.members = ["user": "\(name)-user"] }
            var create = CreateSecret { $0.id = SecretID(high: 2, low: store.index.rawValue) }
            create.spec = SecretSpec {
                $0.name = name
                $0.rotation = rotation
                $0.keep = 3
            }
            create.spec?.hook = name == "admin" ? name : ""
            create.spec?.driver = isGenerated ? nil : Driver { $0.name = name }
            create.change = VersionChange { $0.recipe = isGenerated ? "password" : "" }
            require(.createSecret(create), sealed: isGenerated ? Self.envelope(name) : Bytes())
        }
    }

    /// A service for each secret, so that a credential may be in use through a set's member alone.
    func createServices() {
        for secret in store.secrets.values where secret.isObtained {
            var reference = SecretReference {
                $0.secretID = secret.id
                $0.secretName = secret.name
            }
            reference.target = FileTarget { $0.name = "value" }
            reference.reaction = Reaction { $0.signal = "HUP" }
            var spec = ServiceSpec {
                $0.name = secret.name
                $0.replicated = ReplicatedMode { $0.replicas = 1 }
            }
            spec.task = TaskSpec {
                $0.program = ProgramSpec {
                    $0.command = ["/app"]
                    $0.secrets = [reference]
                }
            }
            require(
                .createService(
                    CreateService {
                        $0.id = ServiceID(high: 3, low: store.index.rawValue)
                        $0.spec = spec
                    }))
        }
    }

    func strikeDailyFaults() {
        checkCredentialsAreKnown()
        if strikes(oneIn: 10) { changeLeader() }
        if strikes(oneIn: 20) { sources.stored = "stored\(events)\(below(3) == 0 ? "-bad" : "")" }
        guard strikes(oneIn: 10),
            let secret = store.secret(named: ["admin", "login", "lease", "stored"][Int(below(4))])
        else { return }
        if strikes(oneIn: 4) { sources.downUntil = now.adding(milliseconds: below(1_800_000)) }
        let isBack = below(2) == 0
        let change = VersionChange {
            $0.rollback = isBack
            $0.rotate = !isBack
        }
        let outcome = commit(
            .updateSecret(
                UpdateSecret {
                    $0.id = secret.id
                    $0.change = change
                }))
        if isBack { note(outcome.failure == nil ? .rollbackTaken : .rollbackRefused) }
    }

    /// Lets some tasks take or refuse their versions; returns whether any has not answered yet.
    func moveTasks() -> Bool {
        var isBehind = false
        for task in store.allTasks where task.nodeID != .none {
            if observed[task.id] == nil {
                observed[task.id] = TaskStatus {
                    $0.state = .running
                    $0.since = now
                }
            }
            let last = ledger[task.id]?.first
            guard let given = store.taskVersions.versions(for: task).first,
                last?.version != given.version || last?.attempt != given.attempt
            else { continue }
            guard !strikes(oneIn: 3) else {
                isBehind = true
                continue
            }
            var line = HeldVersion {
                $0.source = given.source
                $0.version = given.version
                $0.attempt = given.attempt
            }
            let word = value(of: given)
            // Only one task of a set refuses, so that the other may have to go back.
            if word.hasSuffix("-bad"), task.serviceName != "login", task.serviceName != "lease-user", !given.returning {
                note(.taskRefused)
                line.stage = .failed
                line.error = "refused"
            } else {
                line.stage = .notified
                line.confirmed = true
                if task.serviceName != "stored", !sources.logins.contains(word), sources.leases[word] == nil {
                    recordViolation("T1: \(task.name) is given \(word), which does not exist")
                }
                held[task.id] = word
            }
            ledger[task.id] = [line]
        }
        return isBehind
    }

    private func require(_ command: Command, sealed: Bytes = Bytes()) {
        do throws(Failure) {
            let admitted = try RotationAdmission(store, zones: nil, at: now).admitCommand(command) { _ in nil }
            if let failure = commit(admitted, sealed: sealed).failure { throw failure }
        } catch {
            recordViolation("the set-up was refused: \(error.message)")
        }
    }
}
