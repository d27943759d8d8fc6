import Bytes
import Meanings
import Membership
import Model
import Queries
import Raft
import Store
import TestSupport
import Testing
import Wire

/// A reconciler with a leader around it, whose log grants or refuses each correction as the test says.
final class ReconcilerBench {
    let manager: TestManager
    private var reconciler = Reconciler()

    init(_ bootstrap: Bootstrap? = .founder) { manager = TestManager(bootstrap) }

    var commitment: Bytes { manager.store.cluster?.keyringCommitment ?? Bytes() }

    @discardableResult
    func step(_ event: Reconciler.Event) -> [Reconciler.Effect] { reconciler.step(event, manager) }

    @discardableResult
    func tick(after pause: Duration = .milliseconds(100)) -> [Reconciler.Effect] {
        manager.advance(by: pause)
        return step(.tick)
    }

    /// Carries out the corrections among `effects`, and returns the effects that follow from their conclusion.
    @discardableResult
    func grant(_ effects: [Reconciler.Effect]) -> [Reconciler.Effect] {
        effects.flatMap { effect in effect.correction.map { step(.concluded($0, carryOut(effect))) } ?? [] }
    }

    /// Refuses the corrections among `effects`, as a full log does.
    @discardableResult
    func refuse(_ effects: [Reconciler.Effect]) -> [Reconciler.Effect] {
        effects.corrections.flatMap { step(.concluded($0, Failure(.unavailable, "the disk is full"))) }
    }

    private func carryOut(_ effect: Reconciler.Effect) -> Failure? {
        switch effect {
        case .bootstrap: return manager.commit(.bootstrap(.founder)).outcome.failure
        case .propose(let command, _): return manager.commit(command).outcome.failure
        case .changeMembers(let change):
            do { manager.members = try manager.members.applyingSimpleChange([change]) } catch { Issue.record(error) }
            return nil
        case .sendKeys, .fence, .unfence: return nil
        }
    }
}

// MARK: - Setting the scene

extension ReconcilerBench {
    /// Adds a manager that consensus already counts as a learner.
    @discardableResult
    func addLearner(_ number: UInt8, isApproved: Bool = false) -> Node {
        let row = manager.addNode(number, .manager)
        manager.members.learners.append(row.member)
        if isApproved {
            manager.commit(.approveMember(ApproveMember { ($0.id, $0.commitment) = (row.id, commitment) }))
        }
        return row
    }

    /// Adds a learner that has joined from the address of `old`, and has a link.
    @discardableResult
    func addSuccessor(_ number: UInt8, of old: Node) -> Node {
        let row = manager.addNode(number, .manager, at: old.address)
        manager.members.learners.append(row.member)
        manager.links[row.id] = ChannelID(number)
        return row
    }

    /// Lists a node as ready, as an earlier leader did.
    @discardableResult
    func markReady(_ row: Node) -> Node {
        var observation = NodeObservation { $0.id = row.id }
        observation.status = NodeStatus { ($0.state, $0.address) = (.ready, "192.0.2.9") }
        manager.commit(.observeNodes(ObserveNodes { $0.nodes = [observation] }))
        return row
    }

    func status(of row: Node) -> NodeStatus? { manager.store.node(row.id)?.status }
}

extension Presence {
    /// A session from the address that `markReady` records.
    static var present: Presence { .registered(address: "192.0.2.9", nil) }
}

extension Reconciler.Effect {
    /// The correction that this effect begins.
    var correction: Reconciler.Correction? {
        switch self {
        case .bootstrap: .bootstrap
        case .propose(_, let correction): correction
        case .changeMembers(let change): .members(change)
        case .sendKeys, .fence, .unfence: nil
        }
    }
}

extension [Reconciler.Effect] {
    var corrections: [Reconciler.Correction] { compactMap(\.correction) }
}
