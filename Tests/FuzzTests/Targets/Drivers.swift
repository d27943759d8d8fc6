import Admission
import Bytes
import Meanings
import Model
import Rotating
import Store
import Wire

extension FuzzTarget {
    /// The files that a driver's `obtain` leaves, with `|` between them.
    static let driverOutput = FuzzTarget(
        name: "driver-output",
        variants: 3,
        seeds: {
            ["secret|app|id/1\n|lease|+60|1900000000|short", "p|u|u|prepare", "p|u||sole|2031-01-01T00:00:00Z"].map {
                Bytes(utf8: $0)
            }
        },
        run: { (input) throws(Broken) in
            let parts = unsafe [UInt8](input).split(separator: UInt8(ascii: "|"), omittingEmptySubsequences: false)
            let boxes = parts.map { SecretBox(SecretBytes(copying: Bytes(Array($0)))) }
            let files = Dictionary(uniqueKeysWithValues: zip(DriverOutput.paths(fields: ["user"]), boxes))
            let lease = DriverOutput.lease(in: files)
            guard let output = try? DriverOutput(files, fields: ["user"], start: Timestamp(seconds: 1), hiding: [])
            else { return }
            let handle = output.obtained.handle
            try Broken.unless(output.values == Array(boxes.prefix(2)), "a value was changed")
            try Broken.unless(lease == (output.obtained.isLease ? handle : nil), "a lease is overlooked")
            try Broken.unless(
                handle.utf8.count <= StoreLimits.handleBytes && !handle.utf8.contains(0), "a handle can't be passed on")
        })

    /// The files that a driver's `check` leaves, with `|` between them.
    static let checkOutput = FuzzTarget(
        name: "check-output",
        variants: 3,
        seeds: { ["|app_1\napp_2\n|ends soon|86400|yes", "|hunter2hunter2"].map { Bytes(utf8: $0) } },
        run: { (input) throws(Broken) in
            let parts = unsafe [UInt8](input).split(separator: UInt8(ascii: "|"), omittingEmptySubsequences: false)
            let boxes = parts.map { SecretBox(SecretBytes(copying: Bytes(Array($0)))) }
            let value = SecretBox(SecretBytes(copying: Bytes(utf8: "hunter2hunter2")))
            let files = Dictionary(uniqueKeysWithValues: zip(CheckOutput.paths, boxes))
            let check = CheckOutput(of: Secret(), failure: nil, nil, files, hiding: [value], stores: []).check
            try Broken.unless(check.encodedSize < 8192, "a check's result has no bound")
            try Broken.unless(!"\(check.strangers)\(check.warning)".contains("hunter2hunter2"), "a value is quoted")
        })

    /// The sessions that a driver lists for an old login.
    static let sessionList = FuzzTarget(
        name: "session-list",
        variants: 3,
        seeds: { ["0\n0 4000 10 10.0.0.7\n", "70\n40 - 10 socket\n61 - 9 b\n"].map { Bytes(utf8: $0) } },
        run: { (input) throws(Broken) in
            let list = unsafe SessionList(String(decoding: input, as: UTF8.self))
            let now = Timestamp(seconds: 1_800_000_000)
            var rule = SessionRule()
            rule.since = Timestamp(seconds: 1_799_999_990)
            for noticed in [Timestamp.zero, Timestamp(seconds: 1_799_999_900)] {
                rule.noticed = noticed
                guard let reprieve = list.reprieve(by: rule, counter: 0, during: now...now) else { continue }
                try Broken.unless(reprieve.encodedSize < 128, "a reprieve has no bound")
                try Broken.unless(!reprieve.sessionFrom.isEmpty || reprieve.again > now, "a reprieve has no reason")
            }
        })

    /// The text of `--rotate-every`.
    static let rotationSchedule = FuzzTarget(
        name: "rotation-schedule",
        variants: 3,
        seeds: { ["30d", "1d12h", "65535w", "@every 2d", "0 3 * * sun", "expiry"].map { Bytes(utf8: $0) } },
        run: { (input) throws(Broken) in
            guard let text = unsafe Bytes(input).text else { return }
            let now = Timestamp(seconds: 1_800_000_000)
            let secret = Secret { $0.spec = SecretSpec { $0.rotation = RotationSpec { $0.schedule = text } } }
            let next = try? RotationAdmission(ReplicatedStore(), zones: nil, at: now).timeAfterRun(of: secret)
            try Broken.unless(next?.unlessZero.map { $0 > now } != false, "a rotation is due again at once")
        })
}
