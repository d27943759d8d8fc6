import Bytes
import Model
import TestSupport
import Testing
import Wire

@testable import Applying
@testable import Queries
@testable import Store

/// A store that a test applies commands to. It numbers their entries and IDs, and keeps the clock.
struct StoreFixture {
    var store = ReplicatedStore()
    var log: [Entry] = []
    var number: UInt64 = 0
    var footprintBytes = StoreLimits.footprintBytes

    init(clustered: Bool = true) {
        if clustered { run(.bootstrap(.founder)) }
    }

    @discardableResult
    mutating func run(
        _ command: Command, sealed: Bytes = Bytes(), request: RequestID = .none, digest: Bytes = Bytes(),
        known: Index = .zero
    ) -> Outcome {
        let proposal = Proposal {
            $0.time = Timestamp(seconds: 1000 + store.index.rawValue)
            $0.request = request
            $0.digest = digest
            $0.known = known
            $0.footprintBytes = footprintBytes
            $0.command = command
        }
        let entry = Entry(term: Term(1), index: store.index.next, body: proposal.encoded(), sealed: sealed)
        return apply(entry).outcome
    }

    @discardableResult
    mutating func apply(_ entry: Entry) -> Applied {
        do {
            let applied = try store.apply(entry)
            log.append(entry)
            store.checkInvariants()
            return applied
        } catch { fatalError("\(error)") }
    }

    mutating func secret(_ name: String, sealed: Bytes = [1, 2, 3]) -> Outcome {
        number += 1
        var command = CreateSecret()
        command.id = SecretID(high: 9, low: number)
        command.spec = SecretSpec { $0.name = name }
        return run(.createSecret(command), sealed: sealed)
    }

    mutating func config(_ name: String, bytes: Int = 5) -> Outcome {
        number += 1
        var command = CreateConfig()
        command.id = ConfigID(high: 8, low: number)
        command.spec = ConfigSpec { $0.name = name }
        command.data = Bytes([UInt8](repeating: 65, count: bytes))
        return run(.createConfig(command))
    }

    func reference(_ name: String, target: String? = nil, version: UInt64 = 0) -> SecretReference {
        var reference = SecretReference()
        reference.secretID = (try? store.findSecret(name))?.id ?? SecretID(high: 5, low: 5)
        reference.secretName = name
        reference.target = FileTarget { $0.name = target ?? name }
        reference.version = version
        return reference
    }

    func spec(_ name: String, _ secrets: [SecretReference] = [], replicas: UInt64 = 1) -> ServiceSpec {
        let program = ProgramSpec {
            $0.command = ["/bin/sleep", "1"]
            $0.secrets = secrets
        }
        let task = TaskSpec { $0.program = program }
        let mode = ReplicatedMode { $0.replicas = replicas }
        return ServiceSpec {
            $0.name = name
            $0.task = task
            $0.replicated = mode
        }
    }

    mutating func service(_ spec: ServiceSpec) -> Outcome {
        number += 1
        let command = CreateService {
            $0.id = ServiceID(high: 7, low: number)
            $0.spec = spec
        }
        return run(.createService(command))
    }

    mutating func update(_ name: String, _ spec: ServiceSpec, expected: Index = .zero) -> Outcome {
        var command = UpdateService()
        command.id = (try? store.findService(name))?.id ?? .none
        command.spec = spec
        command.expected = expected
        return run(.updateService(command))
    }

    mutating func rollBack(_ name: String) -> Outcome {
        var command = UpdateService()
        command.id = (try? store.findService(name))?.id ?? .none
        command.rollback = true
        return run(.updateService(command))
    }

    /// Applies the progress that the planner would report for the service's update.
    mutating func progress(
        _ name: String, _ state: UpdateState, rollback: Bool = false, revision: Index? = nil
    ) throws {
        let service = try store.findService(name)
        let progress = UpdateProgress {
            $0.serviceID = service.id
            $0.specRevision = revision ?? service.meta?.specRevision ?? .zero
            $0.status = UpdateStatus()
            $0.status?.state = state
            $0.rollback = rollback
        }
        run(.changeTasks(ChangeTasks { $0.updates = [progress] }))
    }

    mutating func removeSecret(_ name: String) -> Outcome {
        var command = RemoveSecret()
        command.id = (try? store.findSecret(name))?.id ?? .none
        return run(.removeSecret(command))
    }

    mutating func removeService(_ name: String) -> Outcome {
        var command = RemoveService()
        command.id = (try? store.findService(name))?.id ?? .none
        return run(.removeService(command))
    }

    /// A task in a service's slot, assigned to the first node.
    mutating func task(of name: String, slot: UInt64 = 1) throws -> TaskID {
        let service = try store.findService(name)
        let id = TaskID(high: 3, low: 2 + slot)
        change { change in
            let task = StoredTask {
                $0.serviceID = service.id
                $0.slot = slot
                $0.serviceRevision = service.meta?.specRevision ?? .zero
            }
            change.id = id
            change.create = task
            change.nodeID = NodeID(high: 1, low: 0)
        }
        return id
    }

    @discardableResult
    mutating func change(_ edit: (inout TaskChange) -> Void) -> Outcome {
        var change = TaskChange()
        edit(&change)
        return run(.changeTasks(ChangeTasks { $0.changes = [change] }))
    }
}

func pieces(_ store: ReplicatedStore) -> [SavedPiece] {
    var snapshot = store.snapshot()
    var pieces: [SavedPiece] = []
    #expect(throws: Never.self) { while let piece = try snapshot.nextPiece() { pieces.append(piece) } }
    return pieces
}

func stream(_ pieces: [SavedPiece]) -> [UInt8] { pieces.flatMap { $0.bytes.array } }
