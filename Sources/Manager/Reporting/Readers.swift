import Bytes
import DriverContract
import Meanings
import Model
import Queries
import SharedRules
import Store
import Wire

/// Answers `who-can`: which users and nodes can read a secret's values through Conclave, and which once could.
///
/// No command shows a value, but whoever can deploy a service that gets the secret can make it print the value. So the
/// answer follows every path from a user's permit through a stack to the secret. Each path from a stack is a *way*.
///
///     user ──deploy──▶ stack ──owns, is allowed, uses, is called by its driver──▶ secret ◀──held── node
///       └──logs──▶ service ──uses──▶ secret          stack ──shares data──▶ stack          stack ──root──▶ all
package struct Readers {
    /// One way in which a stack reaches a secret, and the time during which it did.
    private struct Way {
        /// Describes the way. It continues the description of the permit, such as "deploy on shop".
        var words: String
        /// The stack whose deployers have this way.
        var stack = ""
        var since = Timestamp.zero
        /// When the way was closed; zero: it is still open.
        var until = Timestamp.zero
        /// Whether what came this way may still be in the stack's logs or volumes, for users who come later.
        var isLasting = false
        /// Whether the stack's tasks get the value, so that code which a user has left there does.
        var isOfTasks = false
        /// Whether the user can only read logs, and so learns a value only if a program prints it.
        var isByLogs = false
    }

    /// All ways to one secret.
    private struct Ways {
        var byStack: [String: [Way]] = [:]
        /// One service of each stack that has the secret.
        var services: [String: String] = [:]
        /// The same for the stacks that have had it.
        var pastServices: [String: PastUse] = [:]

        var openCounts: [String: Int] { byStack.mapValues { $0.count { $0.until == .zero } } }
    }

    /// Caches whether each stack is confined, which is costly to find out.
    private final class Confinement { var byStack: [String: Bool] = [:] }

    private let confinement = Confinement()
    private let store: ReplicatedStore
    private let time: Timestamp
    /// Permits and allowances from this time don't count.
    private let ignored: Timestamp?
    private let index: AccessIndex
    private var shared: (now: SharedData, ever: SharedData) { index.shared }

    package static let mostRows = 8192
    /// The end of a way that is open for as long as a former user's code runs.
    private let latestTime = Timestamp(rawValue: .max)

    package init(_ store: ReplicatedStore, at time: Timestamp) {
        self.init(store, at: time, AccessIndex(store, at: time))
    }

    init(_ store: ReplicatedStore, at time: Timestamp, _ index: AccessIndex, ignoring ignored: Timestamp? = nil) {
        self.store = store
        self.time = time
        self.index = index
        self.ignored = ignored
    }

    /// The users and nodes that can read a secret, or could read a version that is still kept.
    package func readers(of secret: Secret) -> ReaderList {
        let ways = ways(to: secret)
        return Self.list(store.users.compactMap { reader($0.value, of: secret, ways) } + nodes(holding: secret))
    }

    /// The users and nodes that can get an identity token for an audience, and the users who may still have a valid one.
    ///
    /// A stack that is allowed the audience counts even if it has no token yet, since its deployers can ask for one.
    package func readers(ofAudience audience: String) -> ReaderList {
        let tokens = store.identityTokens.filter {
            $0.spec?.driver?.tokenAudience == audience || $0.versions.workingAudiences(at: time).contains(audience)
        }
        let ways = ways(toAudience: audience, with: tokens)
        var rows = store.users.compactMap { _, user -> ValueReader? in
            guard let best = bestWay(of: user, ways) else { return nil }
            var row = row(of: user, by: best)
            // The secret of a token may be gone, and with it the record of its lifetime.
            let longest = IdentityContract.lifetimeSeconds.upperBound * 1000
            row.isPast = best.until != .zero
            row.isInUse = row.isPast
            return !row.isPast || best.until == latestTime || time < best.until.adding(milliseconds: longest)
                ? row : nil
        }
        var seen: Set<String> = []
        let holders = ([store.tokenIssuer].compactMap(\.self) + tokens).flatMap(nodes(holding:))
        rows += holders.filter { !$0.isPast }.filter { seen.insert($0.name).inserted }
        rows += holders.filter(\.isInUse).filter { seen.insert($0.name).inserted }
        return Self.list(rows)
    }

    /// The names of the users who can read a secret, and of those who no longer can but could after `since`. Only the users
    /// of the stacks that reach it are examined.
    func users(of secret: Secret, inUseSince since: Timestamp?) -> (present: [String], former: [String], examined: Int)
    {
        guard !index.users.isEmpty else { return ([], [], 0) }
        let ways = ways(to: secret)
        var ids = Set(index.users[""] ?? [])
        for stack in ways.byStack.keys { ids.formUnion(index.users[stack] ?? []) }
        var present = [String]()
        var former = [String]()
        for id in ids {
            guard let user = store.users[id], let way = bestWay(of: user, ways) else { continue }
            if way.until == .zero {
                present.append(user.name)
            } else if let since, since <= way.until {
                former.append(user.name)
            }
        }
        return (present, former, ids.count + ways.byStack.count)
    }

    /// The secrets that a user can read, or could.
    package func secrets(of user: User) -> ReaderList {
        Self.list(store.secrets.compactMap { reader(user, of: $0.value, ways(to: $0.value)) })
    }

    /// The versions of a secret that a user could know through removed permits, and whether a newer version exists that
    /// they can't know. `nil`: none of those versions is in use, or the user can still read as much.
    ///
    /// `former` is the user with only the removed permits, and `present` is the user as stored.
    func leftover(of secret: Secret, knownBy former: User, who present: User) -> (
        versions: String, hasNewerVersion: Bool, tokensEnd: Timestamp
    )? {
        let ways = ways(to: secret)
        guard let row = reader(former, of: secret, ways), row.isInUse,
            Self.reach(of: reader(present, of: secret, ways)) < (row.isByLogs ? 1 : 2),
            let until = bestWay(of: former, ways)?.until
        else { return nil }
        let lastKnown = Self.versions(of: secret, createdBy: until).last
        let tokensEnd =
            secret.traits.renewal == .inPlace ? secret.versions.filter { $0.created <= until }.endOfTokens : .zero
        return (row.versions, secret.newest.map { $0.number != lastKnown } == true, tokensEnd)
    }

    /// The owners whose secrets a permit may reach; `nil`: all.
    func owners(reachedBy permit: Permit) -> [String]? {
        let owners = [permit.stack] + shared.ever.group(of: permit.stack)
        return permit.stack.isEmpty || index.roots.contains { owners.contains($0.stack) } ? nil : owners
    }

    /// What users can newly read through the permits and allowances that the entry with this time has added, so that an
    /// administrator sees the effect of a change. It compares the answers with and without them.
    package static func added(at time: Timestamp, in store: ReplicatedStore) -> ReaderList {
        let all = store.users.values.filter { $0.permits.contains(where: \.showsValues) }
        let permitted = all.filter { $0.permits.contains { $0.since == time && $0.showsValues } }
        let hasAllowances = store.allowances.contains { $0.value.allowances.contains { $0.since == time } }
        let mayWidenStacks = hasAllowances && !all.isEmpty
        guard mayWidenStacks || !permitted.isEmpty else { return ReaderList() }
        let after = Readers(store, at: time)
        // An index is costly, and only new allowances make the earlier one differ.
        let earlierIndex = hasAllowances ? AccessIndex(store, at: time, ignoring: time) : after.index
        let before = Readers(store, at: time, earlierIndex, ignoring: time)
        var rows: [ValueReader] = []
        for (_, secret) in store.secrets where rows.count <= mostRows {
            let new = after.ways(to: secret)
            let old = hasAllowances ? before.ways(to: secret) : new
            let hasNewWays = new.openCounts != old.openCounts
            for user in hasNewWays ? all : permitted {
                guard let row = after.reader(user, of: secret, new) else { continue }
                if reach(of: row) > reach(of: before.reader(user, of: secret, old)) { rows.append(row) }
            }
        }
        return list(rows)
    }

    /// Ranks present access: 2 for the value itself, 1 for logs only, and 0 for none.
    private static func reach(of row: ValueReader?) -> Int {
        guard let row, !row.isPast else { return 0 }
        return row.isByLogs ? 1 : 2
    }

    private static func list(_ rows: [ValueReader]) -> ReaderList {
        func rank(_ row: ValueReader) -> (Int, String, String) {
            ((row.kind == "user" ? 0 : 2) + (row.isPast ? 1 : 0), row.name, row.secret)
        }
        let shown = rows.sorted { rank($0) < rank($1) }.prefix(mostRows)
        return ReaderList {
            $0.readers = Array(shown)
            $0.omitted = UInt64(rows.count - shown.count)
        }
    }

    // MARK: - Stacks

    private func ways(to secret: Secret) -> Ways {
        var ways = Ways()
        func add(_ stack: String, _ way: Way) { if !stack.isEmpty { ways.byStack[stack, default: []].append(way) } }
        func add(_ stack: String, _ thing: String, _ allowance: Allowance) {
            let words = ", which \(allowance.ended == .zero ? "is" : "was") allowed \(thing)"
            add(
                stack,
                Way(words: words, since: allowance.since, until: allowance.ended, isOfTasks: allowance.kind == .root))
        }
        add(secret.stack, Way(words: ""))
        for (stack, allowance) in index.allowed[secret.id.bytes] ?? [] { add(stack, secret.name, allowance) }
        for service in (store.serviceIDs(using: secret.source) + store.serviceIDs(withTasksUsing: secret.source))
            .compactMap(store.service)
        where ways.services[service.owner] == nil {
            ways.services[service.owner] = service.name
            add(service.owner, Way(words: ", whose service \(service.name) has it", isOfTasks: true))
        }
        // A driver gives the service that it calls both its seeds and the values that it makes.
        for head in [store.head(of: secret)] + store.seededSecrets(of: secret) {
            for bound in head.boundServices {
                add(
                    bound.stack,
                    Way(words: ", whose service \(bound.service) is called for \(head.name)", isOfTasks: true))
            }
            if head.id != secret.id, store.guardReason(of: head) == nil, store.head(of: secret).id != head.id {
                add(head.stack, Way(words: ", which can change the driver of \(head.name)"))
            }
        }
        for use in store.pastUses(of: secret.id) {
            if !use.service.isEmpty { ways.pastServices[use.owner] = use }
            add(
                use.owner,
                Self.way(
                    use.service.isEmpty ? ", to which a driver has sent it" : ", whose service \(use.service) had it",
                    use))
        }
        for (stack, allowance) in index.roots { add(stack, "--root", allowance) }
        addSharedData(to: &ways)
        return ways
    }

    private func ways(toAudience audience: String, with tokens: [Secret]) -> Ways {
        var all = Ways()
        func add(_ stack: String, _ way: Way) { if !stack.isEmpty { all.byStack[stack, default: []].append(way) } }
        for (stack, row) in store.allowances {
            for given in row.allowances + row.ended where given.kind == .audience && given.value == audience {
                let words = ", which \(given.ended == .zero ? "is" : "was") allowed the audience"
                add(stack, Way(words: words, since: given.since, until: given.ended, isOfTasks: true))
            }
        }
        for (stack, given) in index.roots {
            let words = ", which \(given.ended == .zero ? "is" : "was") allowed --root"
            add(stack, Way(words: words, since: given.since, until: given.ended, isOfTasks: true))
        }
        // A driver gives its token to the service that it calls, like a seed.
        for head in store.secretsWithTokenLogin where head.spec?.driver?.loginAudience == audience {
            for bound in head.boundServices {
                let words = ", whose service \(bound.service) is called for \(head.name)"
                add(bound.stack, Way(words: words, isOfTasks: true))
            }
        }
        addSharedData(to: &all)
        for token in tokens {
            let own = ways(to: token)
            all.byStack.merge(own.byStack, uniquingKeysWith: +)
            all.services.merge(own.services) { first, _ in first }
            all.pastServices.merge(own.pastServices) { first, _ in first }
        }
        return all
    }

    private static func way(_ words: String, _ use: PastUse) -> Way {
        Way(words: words, since: use.since, until: use.until, isLasting: true, isOfTasks: true)
    }

    /// A task can write a value to a volume or a folder. So every stack that shares data with a stack that reaches the
    /// secret gets a way too, which ends when either the sharing or that stack's own ways end.
    private func addSharedData(to ways: inout Ways) {
        let ends = ways.byStack.mapValues {
            $0.contains { $0.until == .zero } ? latestTime : $0.map(\.until).max() ?? .zero
        }
        var reached: [String: Timestamp] = [:]
        for (stack, end) in ends.sorted(by: { ($1.value, $0.key) < ($0.value, $1.key) }) {
            guard case let group = shared.ever.group(of: stack), !group.isEmpty else { continue }
            let present = Set(shared.now.group(of: stack))
            let groupEnd = shared.ever.end(of: group) ?? end
            for other in group where other != stack {
                let until = present.contains(other) ? end : min(end, groupEnd)
                guard until > reached[other] ?? .zero else { continue }
                reached[other] = until
                let words =
                    present.contains(other)
                    ? ", which shares \(shared.now.words[other] ?? "data") and so reaches \(stack)"
                    : ", which has shared \(shared.ever.words[other] ?? "data") and so reached \(stack)"
                ways.byStack[other, default: []].append(
                    Way(words: words, until: until == latestTime ? .zero : until, isLasting: true, isOfTasks: true))
            }
        }
    }

    // MARK: - Users

    /// The way to show for a user: the first one that is open, beginning with the highest role, or else the one that
    /// was open last. A closed way counts only if the user had the permit while it was open, or could find what it left
    /// behind.
    private func bestWay(of user: User, _ ways: Ways) -> Way? {
        var best: Way?
        let permits = user.permits.sorted { $0.role > $1.role } + user.endedPermits
        for (offset, permit) in permits.enumerated() where permit.showsValues && permit.since != ignored {
            // A recorded end may lie ahead of this clock; see `endOfAccess`.
            let hasEnded = offset >= user.permits.count || permit.expires.hasPassed(at: time)
            // Code that a user has left in a task gets new values for as long as it runs.
            let codeEnd = permit.isOpen ? latestTime : max(permit.expires, permit.closed)
            for way in self.ways(of: permit, ways) where best?.until != .zero {
                let end = !hasEnded ? .zero : way.isOfTasks ? codeEnd : permit.expires
                let until = [end, way.until].compactMap(\.unlessZero).min() ?? .zero
                let hasMet = way.isLasting ? end == .zero || end >= way.since : until > max(permit.since, way.since)
                let endsLater = hasMet && until > best?.until ?? .zero
                guard until == .zero || endsLater else { continue }
                best = Way(words: way.words, stack: way.stack, until: until, isByLogs: way.isByLogs)
            }
        }
        return best
    }

    private func reader(_ user: User, of secret: Secret, _ ways: Ways) -> ValueReader? {
        guard let best = bestWay(of: user, ways) else { return nil }
        var row = row(of: user, by: best)
        row.secret = secret.name
        return best.until == .zero ? row : past(row, of: secret, until: best.until)
    }

    private func row(of user: User, by best: Way) -> ValueReader {
        var row = ValueReader {
            $0.kind = "user"
            $0.name = user.name
            $0.path = best.words
            $0.isByLogs = best.isByLogs
        }
        guard best.until != .zero else {
            row.awaitsResumption = user.isSuspended
            row.awaitsConfinement = !user.isSuspended && !isConfined(best.stack)
            if row.awaitsResumption { row.path += ValueReader.onceResumed }
            if row.awaitsConfinement { row.path += ValueReader.onceConfined }
            return row
        }
        if user.removed != .zero { row.path = "removed; had " + row.path }
        if best.until == latestTime { row.path += "; may get new values until conclave user offboard \(user.name)" }
        return row
    }

    /// Completes the row of somebody whose access ended at `until`; `nil`: no version from before then is kept. They
    /// may know every such version, since a deployer can pin any version that is kept, and a manager can open it.
    private func past(_ reader: ValueReader, of secret: Secret, until: Timestamp) -> ValueReader? {
        let known = Self.versions(of: secret, createdBy: until)
        guard let first = known.first, let last = known.last else { return nil }
        var row = reader
        row.isPast = true
        row.versions = Self.text(first, last)
        row.isInUse = isInUse(secret) { $0 <= last }
        return row
    }

    private static func versions(of secret: Secret, createdBy time: Timestamp) -> [UInt64] {
        secret.versions.filter { $0.created <= time }.map(\.number)
    }

    private func isConfined(_ stack: String) -> Bool {
        if let known = confinement.byStack[stack] { return known }
        let found = stack.isEmpty || StackBounds(of: stack, in: store).violation == nil
        confinement.byStack[stack] = found
        return found
    }

    /// The ways that a permit opens: an administrator reads everything, a deployer has all ways of the stack, and any
    /// other role that shows values has the logs of a service with the secret.
    private func ways(of permit: Permit, _ ways: Ways) -> [Way] {
        guard permit.role != .admin else {
            return [Way(words: "admin", isOfTasks: ways.byStack.values.contains { $0.contains(where: \.isOfTasks) })]
        }
        // The other owners are services outside stacks.
        let stacks = permit.stack.isEmpty ? ways.byStack.keys.filter(Names.isHost).sorted() : [permit.stack]
        return stacks.flatMap { stack -> [Way] in
            guard permit.role == .deploy else {
                var way =
                    ways.services[stack].map { Way(words: "logs of \($0)") }
                    ?? ways.pastServices[stack].map { Self.way("logs of \($0.service), which had it", $0) }
                way?.isByLogs = true
                return way.map { [$0] } ?? []
            }
            return (ways.byStack[stack] ?? []).map { way in
                var way = way
                way.words = "deploy on \(stack)\(way.words)"
                way.stack = stack
                return way
            }
        }
    }

    private func isInUse(_ secret: Secret, _ includes: (UInt64) -> Bool) -> Bool {
        // A server accepts a token until it expires, whether or not a newer one has replaced it.
        guard secret.traits.renewal != .inPlace else {
            return secret.versions.filter { includes($0.number) }.endOfTokens > time
        }
        return includes(secret.completed) || secret.versionsInUse(in: store).contains { includes($0.number) }
    }

    private static func text(_ first: UInt64, _ last: UInt64) -> String {
        first == last ? "v\(first)" : "v\(first)–v\(last)"
    }

    // MARK: - Nodes

    /// Root on a node can read what the node holds. So this lists the managers, the workers that were sent a version,
    /// and the former managers.
    private func nodes(holding secret: Secret) -> [ValueReader] {
        func row(_ name: String, _ path: String) -> ValueReader {
            ValueReader {
                $0.kind = "node"
                $0.name = name
                $0.secret = secret.name
                $0.path = path
            }
        }
        let managers = store.memberRows.filter { $0.role == .manager }
        let present = Set(store.placements(using: secret.source).map(\.node))
        var rows = managers.map { row(store.shownName($0), "root there; a manager can open every value") }
        let isManager = { (exposure: Exposure) in managers.contains { $0.id == exposure.nodeID } }
        for exposure in store.exposures(of: secret.id) where !isManager(exposure) {
            var held = row(exposure.nodeName, "root there")
            held.isPast = !present.contains(exposure.nodeID)
            held.versions = exposure.versions.map { Self.text($0.first, $0.last) }.joined(separator: ", ")
            held.isInUse = isInUse(secret) { number in
                exposure.versions.contains { $0.first <= number && number <= $0.last }
            }
            rows.append(held)
        }
        for exposure in store.exposures(of: .none) where !isManager(exposure) {
            let until = exposure.managerUntil == .zero ? time : exposure.managerUntil
            if let former = past(row(exposure.nodeName, "root there; was a manager"), of: secret, until: until) {
                rows.append(former)
            }
        }
        return rows
    }
}
