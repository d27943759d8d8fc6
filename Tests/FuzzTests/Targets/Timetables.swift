import Bytes
import Foundation
import Schedules

extension FuzzTarget {
    /// A job's schedule, in a zone with daylight-saving time.
    static let schedule = FuzzTarget(
        name: "schedule",
        variants: 3,
        seeds: {
            [
                "30 2 * * *", "0,10-40/5 */2 1,15 jan-mar MON-fri", "5/10 * * ? * 7", "0 0 29 2 */7", "@every 1h30m",
                "CRON_TZ=Asia/Tokyo @weekly",
            ]
            .map { Bytes(utf8: $0) }
        },
        run: { (input) throws(Broken) in
            guard let text = unsafe Bytes(input).text, let schedule = try? Schedule(text) else { return }
            guard let zone = berlin else { throw Broken("the package tzdata is missing") }
            try checkTimes(of: schedule, in: zone)
        })

    /// A TZif file.
    static let zone = FuzzTarget(
        name: "tzif",
        variants: 3,
        seeds: { ["Europe/Berlin", "Asia/Kolkata", "America/Nuuk", "Etc/UTC"].map { Bytes(zoneFile($0)) } },
        run: { (input) throws(Broken) in
            guard let zone = try? unsafe ZoneRules(file: [UInt8](input)) else { return }
            for time in moments {
                let period = zone.period(at: time)
                try Broken.unless(
                    period.start ?? time <= time && time < period.end ?? .max, "\(time) is outside its period")
            }
            guard let nightly = try? Schedule("30 2 * * *") else { throw Broken("a valid schedule is refused") }
            for time in moments {
                try Broken.unless(nightly.next(after: time, in: zone) ?? .max > time, "a run is not after \(time)")
            }
        })

    /// The ends of a timestamp's range, and the last seconds before Berlin's clocks change in 2027 and 2060.
    private static let moments: [Int64] = [0, 1_806_195_599, 1_824_944_399, 2_847_661_199, 18_446_744_073]
    private static let berlin = try? ZoneRules(file: zoneFile("Europe/Berlin"))

    private static func zoneFile(_ name: String) -> [UInt8] {
        [UInt8]((try? Data(contentsOf: URL(filePath: "/usr/share/zoneinfo/\(name)"))) ?? Data())
    }

    /// The next run is later, and no search that begins before it finds another; an interval is found from its last run.
    private static func checkTimes(of schedule: Schedule, in zone: ZoneRules) throws(Broken) {
        for time in moments {
            guard let next = schedule.next(after: time, in: zone) else { continue }
            try Broken.unless(next > time, "\(next) is not after \(time)")
            let again = schedule.next(after: schedule.resumption(after: time, at: next - 1), in: zone)
            try Broken.unless(again == next, "after \(time) comes \(next), but also \(again ?? 0)")
        }
    }
}
