import Model
import Store

/// Raises the cluster's feature level, which switches on the rules of a newer release.
///
/// Those rules may expect records that earlier levels did not keep. So the entry that crosses a level also fills them
/// in, once and alike on every manager. One entry may cross several levels.
enum LevelRules {
    static func raiseLevel(_ command: RaiseLevel, _ tx: inout Transaction) throws(Failure) -> Outcome {
        guard var cluster = tx.store.cluster, command.level > tx.store.level, command.level <= FeatureLevel.own else {
            throw Failure(.conflict, "the cluster can't go from level \(tx.store.level) to level \(command.level)")
        }
        let before = tx.store.earlier
        let after = EarlierRules(level: command.level)
        func ends(_ holds: (EarlierRules) -> Bool) -> Bool { holds(before) && !holds(after) }

        // The order of these steps is part of the result. The first ones see the store at its old level.
        if ends(\.lacksKeyTurnIndex) { BackfillRules.dateKeyTurn(of: &cluster) }
        if ends(\.lacksStackField) { BackfillRules.fillStackFields(&tx) }
        if ends(\.reusesOrdinals) { BackfillRules.skipEarlierOrdinals(&tx) }
        if ends(\.lacksManagerEnds) { BackfillRules.dateFormerManagers(&tx) }
        if ends(\.masksOutputLess) { EarlierOutputRules.dropEarlierOutputs(&tx) }

        cluster.level = command.level
        tx.put(cluster)

        if ends(\.lacksKeptData) { BackfillRules.beginKeptData(&tx) }
        if ends(\.lacksPastUses) { BackfillRules.recordUsesOfTasks(&tx) }
        if ends(\.lacksDriverAuthors) { BackfillRules.findAuthorsInAudit(&tx) }
        if ends(\.lacksRemovals) { BackfillRules.beginEarlierRemovals(&tx) }
        if ends(\.expiresPermitsQuietly) { BackfillRules.endEarlierPermits(&tx) }
        if !after.lacksNodeNumbers { ConnectionRules.numberAllNodes(&tx) }
        if ends(\.keepsOldObjects) {
            EarlierObjectRules.recordFaults(&tx)
            EarlierObjectRules.raiseFirstLevels(to: command.level, &tx)
        }
        if ends(\.lacksRecoveryKey) { BackupRules.assumeStoredElsewhere(&tx) }
        if ends(\.endsLoginsUnasked) { SavedLoginRules.doubtStoppedClients(&tx) }
        return tx.success(cluster.id)
    }
}
