import Admission
import KeyManagement
import Logging
import Model
import Planning
import Queries
import Store
import Wire

// MARK: - Duties that depend on the clock

extension Leadership {
    /// Has due times computed again when this leader's clock was set back, or an earlier leader's was ahead.
    func correctTimesIfDue() {
        let store = manager.store
        let time = manager.wallClock
        guard clockWatch.isCorrectionDue(at: manager.now, time: time) else { return }
        guard !isClockInDoubt else { return clockWatch.repeatSoon(at: manager.now) }
        stepPacer(.changed)
        let ahead = store.rotationQueries.secretsAhead(of: time)
        if !ahead.isEmpty { clockWatch.repeatSoon(at: manager.now) }
        let admission = RotationAdmission(store, zones: manager.zones, at: time)
        for secret in ahead.prefix(ClockWatch.mostAtOnce) {
            manager.logger.warning(
                "a secret's times are computed again, since a clock was ahead", ["secret": secret.name])
            proposeCommand(.resetTimes(admission.timeReset(of: secret))) { _, _ in }
        }
    }

    /// An expired permit gives nothing any more, but only an entry can begin to follow what its user has left.
    func endExpiredPermit() {
        guard !isEndingPermit, let user = manager.store.userWithExpiredPermit(at: manager.wallClock), !isClockInDoubt
        else { return }
        isEndingPermit = true
        proposeCommand(.changeUser(ChangeUser { $0.name = user.name })) { leadership, _ in
            leadership.isEndingPermit = false
        }
    }

    /// Whether most managers have another time, so that this one is about to hand over.
    var isClockInDoubt: Bool { Renewals.outvotedClock(manager) != nil }
}
