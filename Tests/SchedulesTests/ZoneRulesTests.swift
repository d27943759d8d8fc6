import Foundation
import Testing
import Text

@testable import Schedules

func zoneFile(_ name: String) throws -> [UInt8] {
    [UInt8](try Data(contentsOf: URL(filePath: "/usr/share/zoneinfo/\(name)")))
}

func seconds(_ text: String) throws -> Int64 { try Moments.read(timestamp: text) / 1_000_000_000 }

@Suite struct ZoneRulesTests {
    /// From 2038 on, or much earlier, a file has only its last line. Dublin's winter is the exception to its summer,
    /// Lord Howe moves by half an hour, and Nuuk and Jerusalem change outside the day that their rules name.
    @Test(arguments: [
        "Europe/Berlin", "Europe/Dublin", "America/New_York", "America/Santiago", "America/Nuuk", "Asia/Jerusalem",
        "Asia/Kolkata", "Australia/Lord_Howe", "Pacific/Chatham", "Pacific/Apia", "Etc/GMT+5",
    ])
    func `a zone's offsets and changes are those that Foundation knows`(name: String) throws {
        let (rules, other) = (try ZoneRules(file: zoneFile(name)), try #require(TimeZone(identifier: name)))
        func expected(_ time: Int64) -> Int64 {
            Int64(other.secondsFromGMT(for: Date(timeIntervalSince1970: Double(time))))
        }
        let times = stride(
            from: try seconds("2005-01-01T00:00:00Z"), to: try seconds("2070-01-01T00:00:00Z"), by: 9_000_000)
        for time in times {
            let period = rules.period(at: time)
            for moment in [time, max(period.start ?? time, 1_000_000_000), (period.end ?? time + 1) - 1] {
                try #require(period.offset == expected(moment), "\(moment)")
            }
            try #require(period.start ?? time <= time && time < period.end ?? .max)
        }
    }

    @Test(arguments: [
        ("<+03>-3", "2028-06-01T00:00:00Z", 10_800),
        // Daylight-saving time all year.
        ("EST5EDT,0/0,J365/25", "2028-01-01T05:00:00Z", -14_400),
        ("EST5EDT,0/0,J365/25", "2028-07-01T00:00:00Z", -14_400),
        // Day 59 is 29 February in a leap year, and J60 is always 1 March.
        ("AAA0BBB,59/0,300", "2028-02-29T12:00:00Z", 3600), ("AAA0BBB,J60/0,300", "2028-02-29T12:00:00Z", 0),
        ("AAA0BBB-0:30:15,J60/0,300", "2028-03-01T00:00:00Z", 1815),
    ])
    func `the rarer forms of a yearly rule are read`(text: String, time: String, offset: Int64) throws {
        #expect(try ZoneRule(Array(text.utf8)[...])?.period(at: seconds(time)).offset == offset)
    }

    @Test(arguments: [
        "CET", "C-1", "CET-25", "CET-1CEST", "CET-1CEST,M3.5.0", "CET-1CEST,M13.5.0,J1", "CET-1CEST,1,2x", "<a",
    ])
    func `a broken yearly rule is refused`(text: String) {
        #expect(ZoneRule(Array(text.utf8)[...]) == nil)
    }

    @Test func `a file that is cut short anywhere is refused`() throws {
        let file = try zoneFile("Asia/Kolkata")
        for count in 0..<file.count {
            #expect(throws: TextError.self) { try ZoneRules(file: Array(file.prefix(count))) }
        }
    }

    @Test func `only a zone's name passes for one`() {
        for name in ["UTC", "America/Port-au-Prince", "America/Argentina/La_Rioja", "Etc/GMT+5"] {
            #expect(ZoneRules.isName(name))
        }
        for name in ["", "/UTC", "Europe/", "Europe/../UTC", "localtime", "right/UTC", "Europe/Ber lin", "Ö", "A\u{0}"]
        {
            #expect(!ZoneRules.isName(name), "\(name)")
        }
    }
}
