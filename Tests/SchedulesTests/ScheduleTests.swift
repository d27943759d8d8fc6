import Bytes
import Schedules
import TestSupport
import Testing
import Text

/// The next times of a schedule, in UTC and without the seconds that are zero.
private func times(_ text: String, after start: String, in zone: String = "UTC", count: Int = 3) throws -> String {
    let (schedule, rules) = (try Schedule(text), try ZoneRules(file: zoneFile(zone)))
    return sequence(first: try seconds(start + ":00Z")) { schedule.next(after: $0, in: rules) }.dropFirst().prefix(
        count
    )
    .map { Moments.timestamp($0 * 1_000_000_000) }
    .map { String($0.dropLast($0.hasSuffix(":00Z") ? 4 : 1)) }.joined(separator: " ")
}

@Suite struct ScheduleTests {
    /// The start is a Monday.
    @Test(arguments: [
        ("* * * * *", "2026-12-28T12:01 2026-12-28T12:02 2026-12-28T12:03"),
        ("0,40-59/15 12 * * *", "2026-12-28T12:40 2026-12-28T12:55 2026-12-29T12:00"),
        (" 30\t2 * * FRI-sun ", "2027-01-01T02:30 2027-01-02T02:30 2027-01-03T02:30"),
        ("0 0 * * 7", "2027-01-03T00:00 2027-01-10T00:00 2027-01-17T00:00"),
        ("0 0 * * 3/2", "2026-12-30T00:00 2027-01-01T00:00 2027-01-06T00:00"),
        ("0 0 31 feb-may ?", "2027-03-31T00:00 2027-05-31T00:00 2028-03-31T00:00"),
        ("0 0 29 2 *", "2028-02-29T00:00 2032-02-29T00:00 2036-02-29T00:00"),
        // Either field of the day is enough, unless one begins with a star.
        ("0 0 1 * tue", "2026-12-29T00:00 2027-01-01T00:00 2027-01-05T00:00"),
        ("0 0 */2 * tue", "2026-12-29T00:00 2027-01-05T00:00 2027-01-19T00:00"),
        ("0 0 29 2 */7", "2032-02-29T00:00 2060-02-29T00:00 2088-02-29T00:00"),
        ("10/25 * * * * *", "2026-12-28T12:00:10 2026-12-28T12:00:35 2026-12-28T12:01:10"),
        ("*/60 * * * *", "2026-12-28T13:00 2026-12-28T14:00 2026-12-28T15:00"),
        ("@weekly", "2027-01-03T00:00 2027-01-10T00:00 2027-01-17T00:00"),
        ("@yearly", "2027-01-01T00:00 2028-01-01T00:00 2029-01-01T00:00"),
        ("@every 1m30s", "2026-12-28T12:01:30 2026-12-28T12:03 2026-12-28T12:04:30"),
        ("0 0 30 2 *", ""),
    ])
    func `a schedule has the times that cron gives it`(text: String, expected: String) throws {
        #expect(try times(text, after: "2026-12-28T12:00") == expected)
    }

    /// Berlin skips 02:00 to 03:00 at 01:00 UTC on 28 March 2027, and repeats that hour at 01:00 UTC on 31 October.
    @Test(arguments: [
        ("30 2 * * *", "2027-03-27T00:00", "2027-03-27T01:30 2027-03-28T01:00 2027-03-29T00:30"),
        ("0,30 2,3 * * *", "2027-03-28T00:00", "2027-03-28T01:00 2027-03-28T01:30 2027-03-29T00:00"),
        ("30 * * * *", "2027-03-28T00:00", "2027-03-28T00:30 2027-03-28T01:30 2027-03-28T02:30"),
        ("30 2 * * *", "2027-10-30T00:00", "2027-10-30T00:30 2027-10-31T00:30 2027-11-01T01:30"),
        ("30 2 * * *", "2027-10-31T01:10", "2027-11-01T01:30 2027-11-02T01:30 2027-11-03T01:30"),
        ("0 2,3 * * *", "2027-10-30T12:00", "2027-10-31T00:00 2027-10-31T02:00 2027-11-01T01:00"),
        ("30 * * * *", "2027-10-31T00:00", "2027-10-31T00:30 2027-10-31T01:30 2027-10-31T02:30"),
        ("30 2 * * *", "2060-03-27T00:00", "2060-03-27T01:30 2060-03-28T01:00 2060-03-29T00:30"),
    ])
    func `when the clocks change, a time of day comes once and a wildcard follows the clock`(
        text: String, start: String, expected: String
    ) throws {
        #expect(try times(text, after: start, in: "Europe/Berlin") == expected)
    }

    @Test(arguments: Effort.seeds(1...8 as ClosedRange<UInt64>))
    func `a daily time comes once on each day of a year, wherever the search begins`(seed: UInt64) throws {
        var random = SplitMix(seed: seed)
        let name = ["Europe/Berlin", "America/New_York", "Australia/Lord_Howe", "America/Havana"][Int(seed % 4)]
        let zone = try ZoneRules(file: zoneFile(name))
        let schedule = try Schedule("\(random.next() % 60) \(random.next() % 3) * * *")
        var last = try #require(schedule.next(after: 1_800_000_000 + Int64(random.next() % 1_000_000_000), in: zone))
        func day(_ time: Int64) -> Int64 { (time + zone.period(at: time).offset) / 86_400 }
        for _ in 0..<366 {
            let next = try #require(schedule.next(after: last, in: zone))
            try #require(day(next) == day(last) + 1, "\(name) after \(last)")
            try #require(schedule.next(after: last + Int64(random.next() % UInt64(next - last)), in: zone) == next)
            last = next
        }
    }

    @Test func `an interval keeps its rhythm after a late run`() throws {
        #expect(try Schedule("@every 1m").resumption(after: 1000, at: 1190) == 1180)
        #expect(try Schedule("* * * * *").resumption(after: 1000, at: 1190) == 1190)
    }

    @Test(arguments: ["CRON_TZ=Asia/Tokyo 0 4 * * *", "TZ=Asia/Tokyo @daily"])
    func `a schedule may name its zone`(text: String) throws {
        #expect(try Schedule(text).zone == "Asia/Tokyo")
    }

    @Test(arguments: [
        ("", "it has 0 fields"), ("* * * *", "it has 4 fields"), ("* * * * * * *", "it has 7 fields"),
        ("60 * * * *", "the minute is \"60\", and must be from 0 to 59"),
        ("* * 0 * *", "the day of the month is \"0\""),
        ("* * * * monday", "or a name such as mon"), ("* * L * *", "is \"L\""), ("1,,2 * * * *", "the minute is \"\""),
        ("+1 * * * *", "the minute is \"+1\""), ("* 5-2 * * *", "the range 5-2 of the hour runs backwards"),
        ("*/0 * * * *", "the step of the minute is \"0\""), ("\u{1b} * * * *", "is \"\\x1b\""),
        ("@reboot", "@reboot is not one of"), ("@daily 3", "nothing may follow"), ("@every 500ms", "whole seconds"),
        ("@every", "whole seconds"), ("TZ= @daily", "names no time zone"),
        (String(repeating: "1,", count: 200), "longer than 256 bytes"),
    ])
    func `a wrong schedule is refused with its fault`(text: String, fault: String) {
        let error = #expect(throws: TextError.self) { try Schedule(text) }
        #expect(error?.description.contains(fault) == true, "\(String(describing: error))")
    }
}
