import Bytes
import ClientAPI
import Dispatching
import KeyManagement
import Meanings
import Membership
import Model
import Planning
import Platform
import Queries
import Rotating
import Store
import Synchronization
import Transport

/// The cores that only a leader runs, for one term: dispatcher, planner, reconciler, renewals and key rotator.
package final class Leadership {
    package private(set) var dispatcher: Dispatcher
    unowned let manager: Manager
    let environment: any Environment
    let begun: Moment
    var reconciler = Reconciler()
    let reconcilerEffects = EffectQueue<Reconciler.Effect>()
    var renewals: Renewals
    let renewalEffects = EffectQueue<Renewals.Effect>()
    var keyRotator: KeyRotator
    /// How far each other manager has purged its disk, by its last report.
    var purged: [NodeID: Index] = [:]
    private var planner: LockedPlanner
    /// `Planner.begun`, for the loop, which must not wait for the planner's lock.
    private(set) var planningBegun: Timestamp?
    /// Set by the simulator alone: every plan is then checked, and a broken invariant is reported here.
    package var reportViolation: ((String) -> Void)?
    private var pacer = PlanPacer()
    var driverAndHookPacer = DriverAndHookPacer()
    var discovery: DiscoveryServer
    var clockWatch: ClockWatch
    private(set) lazy var watch = ProblemWatch(manager, self)
    /// The functions that kill the running hooks.
    var runningHooks: [SecretID: () -> Void] = [:]
    /// The channels on which agents have sent messages in this term.
    var sessionChannelEnds: [ChannelID: ChannelEnd] = [:]
    private(set) var isStopped = false
    /// Whether a failure to found the cluster was logged; it is tried again twice a second.
    var hasLoggedBootstrap = false
    var isEndingPermit = false

    private(set) lazy var dispatcherAlarm = Alarm(environment.time, wake: { [unowned self] in stepDispatcher(.wake) })
    private(set) lazy var discoveryAlarm = Alarm(environment.time, wake: { [unowned self] in stepDiscovery(.wake) })
    private lazy var keysAlarm = Alarm(environment.time, wake: {}, endTurn: { [unowned self] in clusterChanged() })
    private lazy var plannerAlarm = Alarm(
        environment.time, wake: { [unowned self] in stepPacer(.wake) },
        endTurn: { [unowned self] in stepPacer(.turnEnded) })

    init(_ manager: Manager) {
        self.manager = manager
        environment = manager.environment
        begun = manager.now
        dispatcher = Dispatcher(
            lease: (manager.store.cluster?.spec ?? ClusterSpec()).effectiveLease, store: manager.store, at: manager.now,
            generator: SplitMix(seed: environment.time.random()), quarantine: environment.quarantine)
        planner = LockedPlanner(environment)
        discovery = DiscoveryServer(at: manager.now)
        clockWatch = ClockWatch(at: manager.now)
        renewals = Renewals(generator: environment.makeGenerator())
        keyRotator = KeyRotator(generator: environment.makeGenerator())
    }

    func startLeading() {
        stepDispatcher(.flush)
        stepPacer(.changed)
        tickDuties()
    }

    func stopLeading() {
        isStopped = true
        stepDiscovery(.stopping)
        for secret in runningHooks.keys.sorted() { runningHooks[secret]?() }
        manager.redirectAgents(sessionChannelEnds.keys.sorted()[...])
        sessionChannelEnds = [:]
    }

    func tickDuties() {
        dispatcher.excusePause(at: manager.now)
        stepReconciler(.tick)
        stepKeyRotator(.tick)
        stepRenewals(.tick)
        stepHooks(.tick)
        correctTimesIfDue()
        endExpiredPermit()
        watch.tickWatch()
    }

    /// Notifies the dispatcher and the planner of one entry's changes.
    func storeChanged(_ changes: [Change]) {
        var nodes: [NodeID] = []
        var sources: [Source] = []
        var concernsPlanner = false
        for change in changes {
            switch change.object {
            case .secret(let id): sources.append(.secret(id))
            case .config(let id): sources.append(.config(id))
            case .rollout(let id):
                sources += manager.store.rollouts[id]?.steps.map(\.source) ?? []
                concernsPlanner = true
            case .task(let id):
                if change.isNewState { watch.taskChanged(id) }
                if change.node != .none { nodes.append(change.node) }
                concernsPlanner = true
            case .node(let node):
                // A node that is back is sent its tasks now.
                nodes.append(node)
                stepRenewals(.changed)
                concernsPlanner = true
            case .cluster:
                keysAlarm.awaitEndOfTurn()
                // Tasks may wait for the absent nodes that it lists.
                concernsPlanner = true
            default: concernsPlanner = true
            }
        }
        if changes.contains(where: { $0.object.kind != .secret }) || dispatcher.lagsSilently(behind: manager.store) {
            stepDispatcher(.objectsChanged(changes.map(\.object)))
        }
        stepDiscovery(.storeChanged)
        if sources.contains(where: manager.store.hasTasks) { stepDispatcher(.sourcesChanged(Set(sources).sorted())) }
        if !nodes.isEmpty { stepDispatcher(.changed(nodes)) }
        guard concernsPlanner || Planner.isConcerned(byChangesOf: sources, in: manager.store) else { return }
        stepPacer(.changed)
    }

    func stepDispatcher(_ event: Dispatcher.Event) {
        guard !isStopped else { return }
        if case .wake = event { dispatcher.excusePause(at: manager.now) }
        let effects = dispatcher.step(event, store: manager.store, at: manager.now, time: manager.wallClock)
        for effect in effects { carryOut(effect) }
    }

    /// The services that may have a problem, in order.
    func suspectServices() -> [ServiceID] { dispatcher.suspectServices(in: manager.store, at: manager.wallClock) }

    /// Proposes a command of the cluster itself.
    ///
    /// - Parameter done: gets the refusal of the log or of the store, or `nil`; not called after this term.
    func proposeCommand(_ command: Command, sealed: Bytes = Bytes(), done: @escaping (Leadership, Failure?) -> Void) {
        manager.member.proposeEntry(Proposal(command, at: manager.wallClock), sealed: sealed) { [weak self] result in
            guard let self, !isStopped else { return }
            done(self, result.failure ?? (try? result.get())?.outcome.failure)
        }
    }
}

// MARK: - Planning

/// A planner for one thread at a time. A copy would duplicate its tables at every plan.
private final class LockedPlanner: Sendable {
    let state: Mutex<Planner>

    init(_ environment: any Environment) {
        state = Mutex(Planner(generator: SplitMix(seed: environment.time.random()), quarantine: environment.quarantine))
    }
}

extension Leadership {
    func stepPacer(_ event: PlanPacer.Event) {
        guard !isStopped else { return }
        for effect in pacer.step(event, at: manager.now, time: manager.wallClock) {
            switch effect {
            case .awaitEndOfTurn: plannerAlarm.awaitEndOfTurn()
            case .wakeAt(let moment): plannerAlarm.wakeAt(moment)
            case .plan(let isAfterClockJump):
                if isAfterClockJump {
                    planner = LockedPlanner(environment)
                    planningBegun = nil
                }
                environment.quarantine.performUnlessOmitted(WorkItem(.planning), makePlan)
            }
        }
    }

    private func makePlan() {
        guard manager.store.cluster != nil, !dispatcher.awaitsNode(manager.store) else { return stepPacer(.postponed) }
        let store = manager.store
        let time = manager.wallClock
        let zones = manager.zones
        let observed = dispatcher.observed
        let ledger = dispatcher.held
        let demands = dispatcher.demands
        let changedTasks = dispatcher.takeChangedTasks()
        let isSilent = dispatcher.silentNodes(at: manager.now)
        let planner = planner
        let quarantine = environment.quarantine
        let isChecked = reportViolation != nil
        planningBegun = planningBegun ?? time
        manager.examineTasks { () -> (plan: Plan, violation: String?) in
            quarantine.during(WorkItem(.planning)) {
                planner.state.withLock { planner in
                    let plan = planner.plan(
                        store, observed: observed, ledger: ledger, demands: demands, changedTasks: changedTasks,
                        zones: zones, isSilent: isSilent, at: time)
                    guard isChecked else { return (plan, nil) }
                    return (plan, planner.brokenInvariant(store, observed: observed, ledger: ledger, at: time))
                }
            }
        } done: { [weak self] plan, violation in
            if let violation { self?.reportViolation?(violation) }
            self?.proposePlan(plan)
        }
    }

    private func proposePlan(_ plan: Plan) {
        guard !isStopped else { return }
        stepPacer(.planned(plan))
        guard !plan.isEmpty else { return }
        proposeCommand(.changeTasks(plan.command)) { $0.stepPacer(.proposalEnded(isApplied: $1 == nil)) }
    }
}
