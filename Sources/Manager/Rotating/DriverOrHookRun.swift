import DriverContract
import Masking
import Meanings
import Model
import Queries
import SharedRules
import Store
import Text
import Wire

/// Everything that one run of a hook or a driver needs: its program, options, variables and files, and the servers that
/// it may reach.
///
/// A run can take minutes, and the store changes meanwhile. So the run copies what it needs when it begins, and its
/// result is later judged against that copy. For example, a run that rotates a database's password holds the version of
/// the administrator's password (its *seed*), and the address of the database's task (its *server*).
package struct DriverOrHookRun: Sendable {
    /// A value that the program finds in a file.
    package struct File: Sendable {
        /// Below the run's folder.
        package let path: String
        package let secret: SecretID
        package let version: StoredVersion
    }

    package let call: HookCall
    /// The call that the store asks for: `call`, or the `retire` for which `call` clears the way.
    package let dueCall: HookCall
    package let secret: Secret
    /// The hook or driver, and its options.
    package let program: Driver
    package let seeds: [SourceVersion]
    let seedNames: StringMap
    /// The try for which a rollout waits, if this run answers one.
    package let loginTry: LoginTry?
    /// Whether that rollout is to be reversed, so that tasks have a bad version meanwhile.
    let isBeforeReturn: Bool
    /// Why such a try does not wait for its server to start.
    private var stoppedServer: String?
    /// The services that the program connects to.
    package private(set) var servers: [ServerState] = []
    /// Whether one of the servers is given this secret itself, as Redis is given the password that it is to accept.
    private(set) var isServersOwn = false
    /// The version from before the secret had a driver, which such a server must still accept; 0: no client can still
    /// have one.
    private(set) var inheritedVersion: UInt64 = 0
    /// For a certificate's run: the authority as it stands.
    private(set) var authority: Secret?
    /// For the run that signs a service's token.
    private(set) var serviceToken: TokenOrder?
    /// The token that the program logs in with, which the leader has signed first.
    package private(set) var loginToken: TokenOrder?
    /// Why that token could not be signed.
    package var tokenFault: Fault?
    let cluster: ClusterID
    /// For the authority's run: the names of the certificates that it would have to sign.
    private(set) var namesInUse: [String] = []
    /// Why the program must not run.
    private let hold: String?
    /// The only subnets of the cluster that the program may connect to, beside its servers; `nil`: all.
    package let openSubnets: [Subnet]?
    /// The nodes' addresses, if the program must not connect to them, nor to loopback or link-local addresses; `nil`:
    /// it may.
    package let closedHosts: [String]?
    package let avoidsLoopback: Bool
    /// `false`: the program has reported for too long that its credential does not work everywhere yet.
    package internal(set) var mayBePostponed = true
    /// The members whose fields the driver may leave out.
    package let optionalMembers: [(field: String, member: Secret)]
    /// The login that the run may share with other secrets; `nil`: it has none.
    private(set) var login: LoginID?
    /// Why the run fails without asking its store.
    var obstacle: LoginGuard.Obstacle?
    var patience = LoginGuard.Patience()

    /// `nil`: the secret is gone, or one of its seeds has no valid value yet.
    init?(
        _ call: HookCall, for due: HookCall? = nil, in store: ReplicatedStore,
        _ around: DriverAndHookPacer.Surroundings,
        at time: Timestamp
    ) {
        guard let secret = store.secret(call.secret) else { return nil }
        dueCall = due ?? call
        loginTry = secret[version: call.version]?.hook?.tries.first { due ?? call == call && $0.isAnswered(by: call) }
        isBeforeReturn = loginTry != nil && store.activeRollout(of: secret)?.isReturning == true
        let isGenerating = call.program == .obtain && secret.spec?.driver == nil
        seedNames = store.rotationQueries.seedNames(of: secret, version: call.version)
        guard var seeds = isGenerating ? [] : store.rotationQueries.seedVersions(of: secret, named: seedNames) else {
            return nil
        }
        if let new = loginTry?.seed { seeds[new.source] = new }
        hold = isGenerating ? nil : store.driverConfinement.holdReason(of: secret, at: time)
        openSubnets = isGenerating ? nil : store.driverConfinement.openSubnets(of: secret, at: time)
        let isFenced = openSubnets != nil
        closedHosts = isFenced && secret.driverTraits.avoidsHosts ? store.driverConfinement.nodeAddresses : nil
        avoidsLoopback = isFenced && store.driverConfinement.avoidsLoopback(secret, at: time)
        // A held program is reported as a problem already. So its routine checks are left out instead of failing.
        guard hold == nil || call.program != .check || call.since != .zero else { return nil }
        self.call = call
        self.secret = secret
        self.seeds = seeds
        cluster = store.cluster?.id ?? .none
        optionalMembers = store.rotationQueries.optionalMembers(of: secret)
        if call.program == .obtain {
            switch secret.role {
            case .certificate: authority = store.authority
            case .authorityKey: namesInUse = store.certifiedNames
            case .identityToken:
                guard let order = TokenOrder(forServiceOf: secret, in: store, at: time) else { return nil }
                serviceToken = order
            case .ordinary, .dataKey, .signingKey, .registryLogin, .notificationURL, .importedKey, .publicCertificate,
                .issuerKey:
                break
            }
        }
        // A credential is retired with the driver and options that created it, as long as their server exists.
        program =
            store.rotationQueries.driverAtRenamedServer(for: call) ?? secret[version: call.version]?.obtained?.driver
            ?? secret.spec?.driver
            ?? Driver {
                $0.name = secret.hook
                $0.options = secret.rotationSpec.hookOptions
            }
        if secret.spec?.driver != nil { loginToken = TokenOrder(forLoginOf: program, of: secret, in: store, at: time) }
        if secret.driverTraits.readsStore {
            var named = zip(seedNames.pairs, seeds).map { (name: $0.key, version: $1) }
            // A token names its secret, so no other secret shares that login. A new signing key makes it a new one.
            if let key = loginToken?.key {
                named.append((IdentityContract.tokenSeed, SourceVersion(secret.source, key.version.number)))
            }
            login = LoginID(storeOptions: program.options, seeds: named)
        } else {
            login = LoginID(program: program.name, seeds: seeds)
        }
        let bound = isGenerating ? [] : secret.boundServices(in: program.options)
        servers = bound.map { ServerState($0, in: store, around.observed, leader: around.leader, at: time) }
        isServersOwn = bound.compactMap(store.service(boundAs:)).contains {
            store.rotationQueries.startsWithValue($0, of: secret)
        }
        if loginTry != nil, let stopped = bound.compactMap(store.service(boundAs:)).first(where: \.isStopped) {
            stoppedServer = "its server is stopped; conclave stack start \(stopped.stack)"
        } else if isBeforeReturn, servers.contains(where: \.isStarting) {
            stoppedServer = "its server has no running task"
        }
        if isServersOwn { inheritedVersion = store.versionReaders.inheritedVersion(of: secret) ?? 0 }
    }

    /// Whether the run makes the first value for a server that can't start without it.
    private var precedesServer: Bool { isServersOwn && call.program == .obtain && secret.versions.isEmpty }

    package var isHeld: Bool { hold != nil }
    /// Whether the run must wait, because one of its servers is still starting.
    var awaitsServer: Bool {
        !isHeld && stoppedServer == nil && !precedesServer && servers.contains(where: \.isStarting)
    }

    /// Whether a check would log in with a seed that is just being replaced, and that its server may refuse already.
    func awaitsSeeds(in store: ReplicatedStore) -> Bool {
        guard call.program == .check else { return false }
        return seeds.compactMap { store.secret($0.secretID) }.contains { seed in
            [.running, .monitoring].contains(store.activeRollout(of: seed)?.state)
        }
    }

    /// Why the program is not started: it is held, or could not reach a server.
    package var absence: String? {
        hold.map { "\(program.name) is held: \($0); see conclave problem ls" } ?? stoppedServer
            ?? (precedesServer ? nil : servers.lazy.compactMap(\.absence).first)
    }

    /// Why the program is not started: its store has refused the login, or has asked for a pause.
    package var storeFault: Fault? { obstacle?.fault }

    /// Whether a program that has ended with this code is run again in a moment, without counting as failed.
    package func isPostponed(by code: DriverExit?) -> Bool {
        let isServerWarmingUp = code == .away && !isBeforeReturn && servers.contains(where: \.isWarmingUp)
        let isCredentialSpreading = code == .notYet && mayBePostponed && call.program == .prepare
        return isServerWarmingUp || isCredentialSpreading
    }

    /// Whether a server's stack was stopped while the program ran, so that its failure says nothing.
    package func hasLostServer(in store: ReplicatedStore) -> Bool {
        servers.contains { store.service(boundAs: $0.bound)?.isStopped == true }
    }

    /// Whether the program gets the version's value. The issuer's check talks to a web server, and needs no key.
    package var getsValue: Bool { !secret.traits.isPublished }

    package var isOfDriver: Bool { secret.spec?.driver != nil }
    var isOfHook: Bool { !isOfDriver && call.program != .obtain }

    /// Whether a user waits for the run.
    var isAsked: Bool { request != .zero }

    /// The entry with which a user has asked for the run; 0: nobody has.
    var request: Index {
        switch call.program {
        case .check: call.since
        case .obtain: secret.rotation?.asked ?? .zero
        case .trial, .sessions: .zero
        case .prepare, .retire:
            call.since == secret.meta?.revision && call.version == secret.completed ? call.since : .zero
        }
    }

    /// Whether a driver that skips routine checks must do this one. It must if a user has asked, and also after a
    /// failed check, since only a check that passes ends that problem.
    package var isCheckWanted: Bool { isAsked || secret.lastCheck?.outcome ?? .unspecified != .unspecified }

    /// The driver's fields beside the main value.
    package var fields: [String] { secret.rotationSpec.members.pairs.map(\.key) }

    /// Whether the store still asks for this run.
    package func isDue(in store: ReplicatedStore) -> Bool {
        guard let secret = store.secret(call.secret) else { return false }
        guard call.program != .check else { return secret.completed == call.version }
        guard loginTry == nil else {
            return secret[version: call.version]?.hook?.tries.contains { $0.isAnswered(by: call) } == true
        }
        guard dueCall == call else {
            return secret[version: dueCall.version]?.hook?.since == dueCall.since
                && secret.completed == self.secret.completed
        }
        return call.since
            == (call.program == .obtain ? secret.rotation?.turn : secret[version: call.version]?.hook?.since)
    }

    /// The command that answers the due call; the caller adds the outcome.
    package var hookResult: HookResult {
        HookResult {
            $0.secretID = dueCall.secret
            $0.version = dueCall.version
            $0.since = dueCall.since
        }
    }

    /// The command that records the end of a run of `obtain`. The caller adds the envelopes' sizes and the schedule's
    /// next time.
    package func rotationResult(_ output: DriverOutput? = nil) -> RotationResult {
        var result = RotationResult {
            $0.secretID = call.secret
            $0.turn = call.since
            $0.asked = secret.rotation?.asked ?? .zero
        }
        guard let output else { return result }
        result.obtained = output.obtained
        result.warning = output.warning.shown.revealed
        result.obtained?.driver = program
        result.obtained?.seedNames = seedNames
        result.obtained?.generation = authority?.authority?.generation ?? 0
        if secret.traits.owner == nil { result.obtained?.roots = "" }
        if var obtained = result.obtained {
            serviceToken?.describe(in: &obtained)
            // A key's ID names no credential that would have to be retired.
            if secret.traits.isPublished { obtained.keyID = exchange(&obtained.handle, with: "") }
            result.obtained = obtained
        }
        if result.obtained?.isLease == true { result.obtained?.seeds = seeds.filter { $0.secretID != secret.id } }
        return result
    }

    /// Whether a lease that this run took belongs to no version, so that nothing else would retire it.
    package func isStray(lease handle: String, in store: ReplicatedStore) -> Bool {
        !secret.traits.isPublished
            && !(secret.versions + (store.secret(secret.id)?.versions ?? [])).contains { $0.obtained?.handle == handle }
    }
}

extension LoginTry {
    fileprivate func isAnswered(by call: HookCall) -> Bool { call.program == .trial && isDue && asked == call.since }
}
