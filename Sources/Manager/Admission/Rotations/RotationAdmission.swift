import Applying
import Model
import Queries
import Schedules
import SharedRules
import Store
import Wire

/// Does the part of a rotation's rules that depends on the leader's host. Managers may differ in their installed
/// drivers and time zone files, but apply must give the same result on all of them.
///
/// So before the leader proposes a command, it checks that the driver is installed and that the schedule is ever due.
/// It also computes the schedule's next time, and puts that into the command.
package struct RotationAdmission {
    private let store: ReplicatedStore
    private let zones: (any ZoneDatabase)?
    private let time: Timestamp

    package init(_ store: ReplicatedStore, zones: (any ZoneDatabase)?, at time: Timestamp) {
        self.store = store
        self.zones = zones
        self.time = time
    }

    /// The command to propose in place of `command`.
    ///
    /// - Parameter absence: why a driver is not installed; `nil`: it is.
    package func admitCommand(_ command: Command, absence: (String) -> String?) throws(Failure) -> Command {
        switch command {
        case .createSecret(var create):
            create.change = try admitSpec(create.spec, of: create.id, create.change, absence)
            return .createSecret(create)
        case .updateSecret(var update) where update.spec?.name != nil:
            update.change = try admitSpec(update.spec, of: update.id, update.change, absence)
            return .updateSecret(update)
        case .stagePiece(var stage):
            guard case .secret(var staged) = stage.piece else { return command }
            staged.change = try admitSpec(staged.spec, of: staged.id, staged.change, absence)
            stage.piece = .secret(staged)
            return .stagePiece(stage)
        case .undoDeploy(var undo):
            undo.times = StackRollback(of: undo.stack, in: store).settings.compactMap(firstTime)
            return .undoDeploy(undo)
        default: return command
        }
    }

    /// The schedule's next time, if a run succeeds now. Times that were missed are not made up for: this run covers
    /// them all.
    package func timeAfterRun(of secret: Secret) throws(Failure) -> Timestamp {
        let next = secret.rotation?.next ?? .zero
        guard secret.rotationSpec.hasTimetable, next <= time else { return next }
        let timetable = try timetable(secret.rotationSpec)
        return timetable.nextRun(after: timetable.resumption(after: next, at: time)) ?? .zero
    }

    /// The command that computes a secret's times again, from now, after a clock that was ahead has been corrected.
    package func timeReset(of secret: Secret) -> ResetTimes {
        let next = secret.rotationSpec.hasTimetable ? try? timetable(secret.rotationSpec).nextRun(after: time) : nil
        return ResetTimes {
            $0.secretID = secret.id
            $0.next = next ?? secret.rotation?.next ?? .zero
        }
    }

    /// The first time of the schedule that an update gives a secret; `nil`: there is none.
    private func firstTime(after update: UpdateSecret) -> ResetTimes? {
        guard let rotation = update.spec?.rotation, rotation.hasTimetable,
            let next = try? timetable(rotation).nextRun(after: time)
        else { return nil }
        return ResetTimes {
            $0.secretID = update.id
            $0.next = next
        }
    }

    private func admitSpec(
        _ spec: SecretSpec?, of id: SecretID, _ change: VersionChange?, _ absence: (String) -> String?
    )
        throws(Failure) -> VersionChange?
    {
        if let name = spec?.driver?.name, name != store.secret(id)?.spec?.driver?.name {
            try RotationSpecRules.checkDriverName(name)
            if let why = absence(name) {
                throw Failure(
                    .notFound, "plugin \"\(name)\" not found", why: why,
                    try: "a driver that is installed on every manager, such as vault, postgres, mariadb or redis"
                ).because(.noSuchDriver)
            }
        }
        guard let rotation = spec?.rotation, rotation.hasTimetable else { return change }
        guard let first = try timetable(rotation).nextRun(after: time) else {
            throw Failure(.invalid, "the schedule \(rotation.schedule.quoted) is never due", try: "another day or time")
        }
        var change = change ?? VersionChange()
        change.nextRotation = first
        return change
    }

    private func timetable(_ rotation: RotationSpec) throws(Failure) -> Timetable {
        try rotation.checkScheduleForm()
        return try Timetable(JobSpec { $0.schedule = rotation.cronText }, zones: zones)
    }
}

extension RotationSpec {
    /// Refuses a schedule that is neither an interval nor in cron's syntax.
    package func checkScheduleForm() throws(Failure) {
        do { _ = try Schedule(cronText) } catch {
            throw Failure(
                .invalid, "invalid schedule \(schedule.quoted)",
                why: cronText == schedule ? "\(error)" : "an interval has whole numbers with w, d, h, m or s",
                try: "30d, 12h, \"30 2 * * sun\" for 02:30 on Sundays, expiry or never")
        }
    }

    /// The schedule, with a plain interval such as `30d` or `1d12h` as `@every`.
    fileprivate var cronText: String {
        let interval = schedule.hasPrefix("@every ") ? schedule.dropFirst(7) : schedule[...]
        guard interval.first?.isNumber == true, !interval.contains(where: \.isWhitespace) else { return schedule }
        let digits = interval.prefix(while: \.isNumber)
        let rest = interval.dropFirst(digits.count)
        guard let count = UInt16(digits), rest.first == "d" || rest.first == "w" else { return "@every \(interval)" }
        return "@every \(Int(count) * (rest.first == "d" ? 24 : 168))h\(rest.dropFirst())"
    }
}
