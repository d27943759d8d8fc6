import Dispatching
import DriverContract
import KeyManagement
import Logging
import Model
import Platform
import Rotating
import Store
import Wire

// MARK: - Drivers and hooks

extension Leadership {
    func stepHooks(_ event: DriverAndHookPacer.Event) {
        guard !isStopped else { return }
        let observed = Observations(tasks: dispatcher.observed, begun: planningBegun ?? manager.wallClock)
        let around = DriverAndHookPacer.Surroundings(observed, leader: manager.identity.nodeID)
        for run in driverAndHookPacer.step(
            event, store: manager.store, around, at: manager.now, time: manager.wallClock)
        {
            guard run.call.program != .check || needsCheck(run) else {
                skipCheck(run)
                continue
            }
            confirmLeader(for: run, files: run.files(in: manager.store))
        }
    }

    /// A leader that was deposed without knowing it must not remove a credential that its successor has made again.
    /// One with a wrong clock must not issue certificates, or compute when anything is due.
    private func confirmLeader(for run: DriverOrHookRun, files: [DriverOrHookRun.File]) {
        manager.member.readIndex { [weak self] result in
            guard let self, !isStopped else { return }
            let store = manager.store
            guard result.failure == nil, run.isDue(in: store), !isClockInDoubt,
                let sealer = manager.keys.sealer(for: store.cluster)
            else {
                return stepHooks(.ended(run.call, .failed))
            }
            environment.work.job {
                (launch: sealer.openLaunch(of: run, files), signing: run.loginToken.flatMap(sealer.openSigning))
            } done: { [weak self] opened in
                guard let self, !isStopped else { return }
                guard run.loginToken != nil else { return startRun(run, opened.launch, begunWith: store) }
                signLoginToken(opened.signing, for: run, opened.launch, begunWith: store)
            }
        }
    }

    /// The program that logs in must never see the issuer's key. So the signing driver runs first, and the program gets
    /// only the token, as one of its seeds.
    private func signLoginToken(
        _ signing: HookLaunch?, for run: DriverOrHookRun, _ launch: HookLaunch?, begunWith store: ReplicatedStore
    ) {
        // These fail before the program would start.
        guard run.absence == nil, run.storeFault == nil else { return startRun(run, launch, begunWith: store) }
        runProgram(signing, of: run) { leadership, end in
            var run = run
            var launch = launch
            if end.failure == nil, let token = end.files[DriverOutput.valuePath] {
                launch?.files.append(("secrets/\(IdentityContract.tokenSeed)", token))
            } else {
                run.tokenFault = (end.failure ?? "there is no output").prefixed("its token could not be signed: ")
            }
            leadership.startRun(run, launch, begunWith: store)
        }
    }

    private func startRun(_ run: DriverOrHookRun, _ launch: HookLaunch?, begunWith store: ReplicatedStore) {
        switch run.call.program {
        case .obtain: rotateSecret(run, launch)
        case .prepare, .retire: runProgram(launch, of: run) { $0.commitResult(of: run, $1) }
        case .check: runProgram(launch, of: run) { $0.commitCheck(of: run, $1, launch, begunWith: store) }
        case .trial, .sessions: askServer(run, launch, begunWith: store)
        }
    }

    /// - Parameters:
    ///   - launch: `nil`: its values could not be opened.
    ///   - done: not called after this term, nor if the run is postponed.
    func runProgram(_ launch: HookLaunch?, of run: DriverOrHookRun, done: @escaping (Leadership, HookEnd) -> Void) {
        guard let hooks = manager.hooks, let launch else {
            return done(
                self, HookEnd(failure: launch == nil ? "the value could not be opened" : "this manager runs no hooks"))
        }
        if let absence = run.absence {
            return done(self, HookEnd(failure: Fault(text: absence), code: run.isHeld ? nil : .away))
        }
        if let fault = run.storeFault ?? run.tokenFault { return done(self, HookEnd(failure: fault)) }
        runningHooks[run.call.secret] = hooks.runHook(launch) { [weak self] end in
            guard let self else { return }
            runningHooks[run.call.secret] = nil
            guard !isStopped else { return }
            let isPostponed =
                run.isPostponed(by: end.code) || end.failure != nil && run.hasLostServer(in: manager.store)
            if isPostponed { stepHooks(.ended(run.call, .postponed)) } else { done(self, end) }
        }
    }

    /// The failure of a step before `retire` counts as that of `retire`.
    func commitResult(of run: DriverOrHookRun, _ end: HookEnd) {
        let call = run.dueCall
        // The hook's output stays out of the daemon's log, which is on plain disk.
        let fields: KeyValuePairs = [
            "secret": run.secret.name, "version": "\(call.version)", "hook": call.program.rawValue,
        ]
        if end.failure == nil {
            manager.logger.info("a hook succeeded", fields)
        } else {
            manager.logger.warning("a hook failed", fields)
        }
        var result = run.hookResult
        result.fault = end.failure?.prefixed("on \(manager.identity.name): ")
        result.refused = end.isRefusal
        proposeCommand(.hookResult(result)) { leadership, _ in leadership.stepHooks(.ended(call, end.ending(of: run))) }
    }
}

extension HookEnd {
    func ending(of run: DriverOrHookRun) -> DriverAndHookPacer.Ending {
        failure == nil ? .succeeded : run.ending(ofFailure: code, files)
    }
}

extension Sealer {
    /// `nil`: one of the values can't be opened.
    fileprivate func openLaunch(of run: DriverOrHookRun, _ files: [DriverOrHookRun.File]) -> HookLaunch? {
        let call = run.call
        let version = run.getsValue ? run.secret[version: call.version] : nil
        var launch = HookLaunch(
            hook: run.program.name, program: call.program.step, environment: run.environment(),
            value: version.flatMap { openValue($0.sealed, of: call.secret) })
        launch.isOfDriver = run.isOfDriver
        launch.isAwaited = call.program == .trial
        launch.usesProxy = run.secret.traits.isPublished
        if call.program == .obtain { launch.collected = DriverOutput.paths(fields: run.fields) }
        if call.program == .check || call.program == .trial { launch.collected = CheckOutput.paths }
        if call.program == .sessions { launch.collected = SessionList.paths }
        launch.hosts = run.servers.map { ($0.bound.host, $0.tasks.map(\.address)) }
        launch.reached = run.servers.flatMap(\.tasks).filter(\.isInNetwork).map(\.address)
        launch.openSubnets = run.openSubnets
        launch.closedHosts = run.closedHosts
        launch.avoidsLoopback = run.avoidsLoopback
        for file in files {
            guard let content = openValue(file.version.sealed, of: file.secret) else { return nil }
            launch.files.append((file.path, content))
        }
        return launch.value != nil || call.program == .obtain || !run.getsValue ? launch : nil
    }

    /// `nil`: the issuer's key can't be opened.
    fileprivate func openSigning(of order: TokenOrder) -> HookLaunch? {
        guard let key = openValue(order.key.version.sealed, of: order.key.secret) else { return nil }
        var launch = HookLaunch(
            hook: IdentityContract.token, program: HookCall.Program.obtain.rawValue, environment: order.environment,
            value: nil)
        launch.isOfDriver = true
        launch.files = [(order.key.path, key)]
        launch.collected = [DriverOutput.valuePath]
        return launch
    }
}
