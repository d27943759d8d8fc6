import Meanings
import Model

/// The granted folders that a node asks for, and the claims that wait for them.
///
///     claimed, or adopted ──▶ in grace ⇄ used
///                              ▲    │ grace over
///           a process has it   └─ searched ──no process has it──▶ released
///
/// Mounts and unmounts are never counted, since engines repeat and lose them. The kernel has the last word, so a folder
/// stays under a consumer whose engine is away.
package struct FolderDemand {
    package enum Event: Equatable {
        case claimed(number: UInt64, GrantPosition, wait: Duration)
        /// The folder has its files.
        case filled(GrantPosition, isAdopted: Bool)
        /// The folder's task has ended.
        case revoked(GrantPosition)
        /// All folders that have a consumer.
        case used(Set<GrantPosition>)
        /// The folder that a stopped container waits for; `nil`: it does not wait.
        case awaited(container: String, GrantPosition?)
        /// The result of `search`.
        case searched([GrantPosition], held: Set<GrantPosition>)
        /// With the leader's refusals of `claimedFolders`.
        case wake(refusals: [GrantPosition: Failure])
    }

    package enum Effect: Equatable {
        case demand([GrantPosition])
        case handOut(claim: UInt64, GrantPosition)
        /// A `nil` failure means that the claim has timed out.
        case refuse(claim: UInt64, Failure?)
        /// Looks for processes that have one of the folders mounted.
        case search([GrantPosition])
        case startContainer(String)
    }

    private struct Claim {
        let number: UInt64
        let folder: GrantPosition
        let deadline: Moment
        var review: Moment
    }

    private let grace: Duration
    private var claims: [Claim] = []
    private var filled: Set<GrantPosition> = []
    private var used: Set<GrantPosition> = []
    private var graceEnds: [GrantPosition: Moment] = [:]
    private var searching: Set<GrantPosition> = []
    private var waiting: [String: (folder: GrantPosition, start: Moment)] = [:]
    package private(set) var demanded: [GrantPosition] = []

    /// A refusal is passed on only after this time: the grant may have been created a moment ago.
    private static let reviewPause = Duration.milliseconds(300)
    /// The time from a claim's answer to the consumer's process, however short the grace is.
    private static let startTime = Duration.seconds(10)
    private static let startPause = Duration.seconds(30)

    package init(grace: Duration) {
        self.grace = grace
    }

    package var claimedFolders: Set<GrantPosition> { Set(claims.map(\.folder)) }
    package var knownFolders: [GrantPosition] { filled.sorted() + demanded.filter { !filled.contains($0) } }
    package var waitingContainers: [String] { waiting.keys.sorted() }

    package var nextWake: Moment? {
        let starts = waiting.values.filter { filled.contains($0.folder) }.map(\.start)
        return [claims.map(\.review), Array(graceEnds.values), starts].joined().min()
    }

    package mutating func step(_ event: Event, at now: Moment) -> [Effect] {
        var effects: [Effect] = []
        switch event {
        case .claimed(let number, let folder, let wait):
            let review = now + min(wait, Self.reviewPause)
            claims.append(Claim(number: number, folder: folder, deadline: now + wait, review: review))
        case .filled(let folder, let isAdopted):
            filled.insert(folder)
            if isAdopted { keep(folder, until: now + max(grace, Self.startTime)) }
        case .revoked(let folder): filled.remove(folder)
        case .used(let folders):
            for folder in used.subtracting(folders) { keep(folder, until: now + grace) }
            used = folders
        case .awaited(let container, let folder):
            if waiting[container]?.folder != folder { waiting[container] = folder.map { ($0, now) } }
        case .searched(let folders, let held):
            for folder in folders where searching.remove(folder) != nil && held.contains(folder) {
                keep(folder, until: now + grace)
            }
        case .wake(let refusals): effects = reviewClaims(refusals, at: now) + endGraces(at: now)
        }
        return effects + serveFilledFolders(at: now) + updateDemand()
    }

    private mutating func keep(_ folder: GrantPosition, until end: Moment) {
        graceEnds[folder] = max(end, graceEnds[folder] ?? end)
    }

    private mutating func serveFilledFolders(at now: Moment) -> [Effect] {
        var effects: [Effect] = []
        for claim in claims where filled.contains(claim.folder) {
            effects.append(.handOut(claim: claim.number, claim.folder))
            keep(claim.folder, until: now + max(grace, Self.startTime))
        }
        claims = claims.filter { !filled.contains($0.folder) }
        for container in waiting.filter({ filled.contains($1.folder) && $1.start <= now }).keys.sorted() {
            waiting[container]?.start = now + Self.startPause
            effects.append(.startContainer(container))
        }
        return effects
    }

    private mutating func reviewClaims(_ refusals: [GrantPosition: Failure], at now: Moment) -> [Effect] {
        var effects: [Effect] = []
        for var claim in exchange(&claims, with: []) {
            let refusal = demanded.contains(claim.folder) ? refusals[claim.folder] : Self.tooMany
            if claim.review <= now, refusal != nil || claim.deadline <= now {
                effects.append(.refuse(claim: claim.number, refusal))
                // Without an answer the node goes on asking, for the consumer's next try.
                if refusal == nil { keep(claim.folder, until: now + grace) }
                continue
            }
            if claim.review <= now { claim.review = min(claim.deadline, now + Self.reviewPause) }
            claims.append(claim)
        }
        return effects
    }

    private static let tooMany = Failure(
        .denied, "this node has \(GrantLimits.positionsPerNode) granted folders, and can't hold more",
        try: "let containers share a volume")

    private mutating func endGraces(at now: Moment) -> [Effect] {
        let ended = graceEnds.filter { $0.value <= now }.keys.sorted()
        for folder in ended { graceEnds[folder] = nil }
        let unused = ended.filter { filled.contains($0) && !used.contains($0) }
        searching.formUnion(unused)
        return unused.isEmpty ? [] : [.search(unused)]
    }

    /// A folder that is asked for stays in the list when there are too many.
    private mutating func updateDemand() -> [Effect] {
        let wanted = used.union(graceEnds.keys).union(searching).union(claimedFolders)
            .union(waiting.values.map(\.folder))
        let new = wanted.subtracting(demanded).sorted()
        let next = Array((demanded.filter(wanted.contains) + new).prefix(GrantLimits.positionsPerNode))
        guard next != demanded else { return [] }
        demanded = next
        return [.demand(next)]
    }
}
