import Applying
import Bytes
import Meanings
import Model
import Store
import Wire

@testable import ClientAPI

/// A store built by requests, as the request planner sees it; commands are applied as the leader would apply them.
struct Desk {
    var store = ReplicatedStore()
    var generator = SplitMix(seed: 1)

    init() {
        var cluster = Cluster()
        cluster.id = ClusterID(high: 1, low: 1)
        cluster.level = FeatureLevel.own
        var bootstrap = Bootstrap()
        bootstrap.cluster = cluster
        bootstrap.node = Self.node(1, "m1", .manager)
        apply(.bootstrap(bootstrap))
        for number in 2...3 as ClosedRange<UInt64> {
            apply(.addNode(AddNode { $0.node = Self.node(number, "w\(number)", .worker) }))
        }
    }

    static func node(_ number: UInt64, _ name: String, _ role: Role) -> Node {
        Node {
            $0.id = NodeID(high: number, low: 0)
            $0.name = name
            $0.role = role
            $0.member = role == .manager ? MemberID(number) : .none
            $0.key = Bytes([UInt8](repeating: UInt8(number), count: 32))
        }
    }

    @discardableResult
    mutating func apply(_ command: Command, sealed: Bytes = Bytes()) -> Outcome {
        let proposal = Proposal {
            $0.time = Timestamp(seconds: 1000 + store.index.rawValue)
            $0.command = command
        }
        let entry = Entry(term: Term(1), index: store.index.next, body: proposal.encoded(), sealed: sealed)
        do { return try store.apply(entry).outcome } catch { fatalError("\(error)") }
    }

    /// The plan for a request.
    mutating func plan(_ operation: Operation) throws(Failure) -> RequestPlanner.Planned {
        try RequestPlanner(store).plan(Request { $0.operation = operation }, generator: &generator)
    }

    /// Plans and applies; the value's envelope is made up.
    @discardableResult
    mutating func run(_ operation: Operation) throws(Failure) -> Outcome {
        let plan = try plan(operation)
        let outcome = apply(plan.command, sealed: plan.value == nil ? Bytes() : [1, 2, 3])
        if let failure = outcome.failure { throw failure }
        return outcome
    }

    /// The failure that refuses the request; `nil`: the request is accepted.
    mutating func refusal(_ operation: Operation) -> Failure? {
        do throws(Failure) {
            _ = try plan(operation)
            return nil
        } catch {
            return error
        }
    }

    func read(_ operation: Operation, _ observed: Observations = Observations()) throws(Failure) -> Answer {
        guard let answer = try page(.first, of: operation, observed).result else { fatalError("a list without rows") }
        return answer
    }

    func page(_ page: PageID, of operation: Operation, _ observed: Observations = Observations()) throws(Failure)
        -> Reply
    {
        var request = Request()
        (request.operation, request.page) = (operation, page)
        return try RequestPlanner(store).readList(request, observed, asked: NodeID(high: 1, low: 0))
    }
}

// MARK: - Requests

extension Operation {
    static func putSecret(_ name: String, bytes: Int = 5) -> Operation {
        let spec = SecretSpec { $0.name = name }
        var put = PutSecret()
        put.spec = spec
        put.value = bytes == 0 ? nil : SecretBox(unsafe SecretBytes(count: bytes) { _ in })
        return .putSecret(put)
    }

    static func putConfig(_ name: String, bytes: Int = 5) -> Operation {
        let spec = ConfigSpec { $0.name = name }
        let put = PutConfig {
            $0.spec = spec
            $0.data = Bytes([UInt8](repeating: 65, count: bytes))
        }
        return .putConfig(put)
    }

    static func putService(_ name: String, secrets: [String] = [], configs: [String] = []) -> Operation {
        .putService(PutService { $0.spec = ServiceSpec.running(name, secrets: secrets, configs: configs) })
    }
}

extension DeleteObject {
    static func named(_ reference: String) -> DeleteObject {
        DeleteObject { $0.reference = reference }
    }
}

extension ServiceSpec {
    /// A service whose references give only names, as a client sends them.
    static func running(_ name: String, secrets: [String] = [], configs: [String] = []) -> ServiceSpec {
        var program = ProgramSpec()
        program.command = ["/bin/sleep", "1"]
        program.secrets = secrets.map { name in
            var reference = SecretReference()
            reference.secretName = name
            reference.target = FileTarget { $0.name = name }
            return reference
        }
        program.configs = configs.map { name in
            var reference = ConfigReference()
            reference.configName = name
            reference.target = FileTarget { $0.name = name }
            return reference
        }
        let task = TaskSpec { $0.program = program }
        let mode = ReplicatedMode { $0.replicas = 2 }
        return ServiceSpec {
            $0.name = name
            $0.task = task
            $0.replicated = mode
        }
    }
}
