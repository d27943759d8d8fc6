import Model
import Store

/// Makes the objects of earlier levels like new ones, once, when the cluster reaches level 14.
///
/// No spec or label changes, since a changed spec restarts tasks and a deploy would undo it. Running tasks keep the level
/// that they have copied, and their successors get the new one.
enum EarlierObjectRules {
    /// Gives each service today's defaults: the volume policy `wait`, its engine's log driver, and so on.
    ///
    /// Its view of the engine's swarm stays, because a proxy's next task would otherwise route to other services.
    static func raiseFirstLevels(to level: UInt32, _ tx: inout Transaction) {
        for var service in tx.store.services.values where service.kind != .grant && service.earlier.hasOtherDefaults {
            service.seesEngineSwarm = service.earlier.seesEngineSwarm
            service.firstLevel = level
            tx.putSilently(service)
        }
    }

    /// Records a fault beside each failure that was stored only as a text.
    static func recordFaults(_ tx: inout Transaction) {
        func changed<Row: Equatable>(_ rows: [Row], by convert: (inout Row) -> Void) -> [Row] {
            rows.compactMap { row in
                var converted = row
                convert(&converted)
                return converted == row ? nil : converted
            }
        }
        for row in changed(tx.store.tasks.values, by: { $0.recordEarlierFaults() }) { tx.putSilently(row) }
        for row in changed(tx.store.services.values, by: { $0.recordEarlierFaults() }) { tx.putSilently(row) }
        for row in changed(tx.store.rollouts.values, by: { $0.recordEarlierFaults() }) { tx.putSilently(row) }
        for row in changed(tx.store.secrets.values, by: { $0.recordEarlierFaults() }) { tx.putSilently(row) }
        for row in changed(tx.store.nodes.values, by: { $0.recordEarlierFaults() }) { tx.putSilently(row) }
    }
}
