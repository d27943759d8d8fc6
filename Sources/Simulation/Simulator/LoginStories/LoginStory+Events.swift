import Model
import Node
import Store
import Wire

// MARK: - Events

extension LoginStory {
    func perform(_ event: LoginEvent) throws(Failure) {
        switch event {
        case .rotation: try rotateSecret()
        case .overlap: try rotateSecret(overlapSeconds: world.pick([10, 60]))
        // It is refused while the secret has only one version.
        case .rollback: try changeSecret(VersionChange { $0.rollback = true })
        case .abort: try interruptRollout(.abort)
        case .retire:
            judge.noteOrderToRetire()
            try changeSecret(VersionChange { $0.retiresOld = true })
            judge.noteOrderToRetire()
        case .newLeader: try changeLeader()
        case .restoredDatabase: restoreDatabase()
        case .slowCommit:
            server.isNextCommitSlow = true
            try rotateSecret()
        case .backup: backup = try takeBackup()
        case .pause:
            try interruptRollout(.pause)
            endTrouble = { [unowned self] () throws(Failure) in try steerRollout(.resume) }
        case .silentDaemon:
            worker.kill()
            endTrouble = { [unowned self] in cluster.boot(worker) }
        case .lostNode: try loseWorker()
        case .serverAway:
            server.isAway = true
            endTrouble = { [server] in server.isAway = false }
        case .stop:
            try steerStack(.stop)
            endTrouble = { [unowned self] () throws(Failure) in try steerStack(.start) }
        case .restoredCluster: try restoreManagers()
        }
    }

    // MARK: - Commands

    func changeSecret(_ change: VersionChange) throws(Failure) {
        var replace = ReplaceSecret()
        replace.reference = Application.password
        replace.change = change
        if case .failure(let refusal) = try ask(.replaceSecret(replace)) {
            cluster.noteInStory("it is refused: \(refusal.message) \(refusal.why)")
        }
    }

    func rotateSecret(overlapSeconds: UInt64 = 0) throws(Failure) {
        databaseCopies.append(server.logins)
        var change = VersionChange { $0.rotate = true }
        if overlapSeconds > 0 { change.rollout = RolloutSpec { $0.overlapMilliseconds = overlapSeconds * 1000 } }
        try changeSecret(change)
    }

    /// It is refused if the rollout has ended.
    func steerRollout(_ action: RolloutAction) throws(Failure) {
        var change = ChangeRollout()
        change.reference = Application.password
        change.action = action
        try ask(.changeRollout(change))
    }

    private func interruptRollout(_ action: RolloutAction) throws(Failure) {
        if activeRollout == nil {
            try rotateSecret()
            try cluster.advanceSeconds(world.pick([1, 3]))
        }
        try steerRollout(action)
    }

    private func steerStack(_ action: StackAction) throws(Failure) {
        var steer = SteerStack()
        steer.stack = Application.stack
        steer.action = action
        try require(.steerStack(steer))
    }

    // MARK: - The server and the nodes

    private func restoreDatabase() {
        let copy = world.pick(databaseCopies + databaseCopies.suffix(1) + databaseCopies.suffix(1))
        cluster.noteInStory("the server has only \(copy.keys.sorted())")
        judge.noteRevived(copy.keys.filter { server.logins[$0] == nil })
        server.restoreLogins(copy)
    }

    private func restoreManagers() throws(Failure) {
        try restoreCluster(beforeRestoring: judge.noteRestoredCluster)
        let joinAll = endTrouble
        endTrouble = { [unowned self] () throws(Failure) in
            // The next event may have ended the worker's daemon, and a host can't join without one.
            cluster.boot(worker)
            try cluster.advanceSeconds(1)
            try joinAll?()
        }
    }

    private func loseWorker() throws(Failure) {
        if world.pick([false, true]) { worker.losePower() } else { worker.kill() }
        // Only a node that is down can be declared lost.
        try cluster.advanceSeconds(25)
        judge.noteAbandoned(worker.host)
        try ask(.declareLost(DeclareLost { $0.nodes = [worker.host.name] }))
        endTrouble = { [unowned self] in cluster.boot(worker) }
    }
}
