import Text

/// The five fields of a line of crontab(5), or six with the second first. All times are seconds since 1970.
struct CronExpression: Equatable, Sendable {
    private let second: CronField
    private let minute: CronField
    private let hour: CronField
    private let day: CronField
    private let month: CronField
    private let weekday: CronField

    /// How far ahead a time is searched. The rarest date, 29 February on one day of the week, comes within 40 years.
    private static let horizon: Int64 = 41 * 366 * 86_400

    init(_ words: [Substring]) throws(TextError) {
        guard words.count == 5 || words.count == 6 else {
            throw .invalid(
                "it has \(words.count) field\(words.count == 1 ? "" : "s"), and needs five: "
                    + "minute, hour, day of the month, month, day of the week")
        }
        let words = words.count == 5 ? ["0"] + words : words
        second = try CronField(words[0], .second)
        minute = try CronField(words[1], .minute)
        hour = try CronField(words[2], .hour)
        day = try CronField(words[3], .day)
        month = try CronField(words[4], .month)
        weekday = try CronField(words[5], .weekday)
    }

    /// The first matching moment after `time`; `nil`: there is none.
    ///
    /// When the zone's clocks change, the rule is cron(8)'s. An expression with a wildcard for hour or minute follows
    /// the new clock. Any other names a time of day, which comes once: at the change if the clocks skip it, and only the
    /// first time if they repeat it.
    func next(after time: Int64, in zone: ZoneRules) -> Int64? {
        let isTimeOfDay = !hour.isWildcard && !minute.isWildcard
        var from = time + 1
        while from < time + Self.horizon {
            let period = zone.period(at: from)
            var earliest = from + period.offset
            if isTimeOfDay, let start = period.start {
                // The time at which the old clock stopped.
                let stopped = start + zone.period(at: start - 1).offset
                earliest = from == start ? stopped : max(earliest, stopped)
            }
            let end = min(period.end ?? .max, time + Self.horizon)
            if let local = firstLocalTime(from: earliest, before: end + period.offset) {
                return max(from, local - period.offset)
            }
            from = end
        }
        return nil
    }

    private func firstLocalTime(from start: Int64, before end: Int64) -> Int64? {
        var days = start.wholeDays
        while days * 86_400 < end {
            let date = Moments.civil(days)
            guard month.contains(date.month) else {
                days = Moments.days(date.year + date.month / 12, date.month % 12 + 1, 1)
                continue
            }
            if matches(day: date.day, weekday: days.weekday),
                let clock = firstTimeOfDay(from: max(0, start - days * 86_400))
            {
                return days * 86_400 + clock < end ? days * 86_400 + clock : nil
            }
            days += 1
        }
        return nil
    }

    /// Whether robfig/cron joins the two fields of the day in the other way.
    var differsInRobfig: Bool { (day.isWildcard || weekday.isWildcard) != (day.hasPlainStar || weekday.hasPlainStar) }

    /// If both fields of the day are restricted, either one is enough.
    private func matches(day number: Int64, weekday name: Int64) -> Bool {
        let isWeekday = weekday.contains(name) || name == 0 && weekday.contains(7)
        return day.isWildcard || weekday.isWildcard
            ? day.contains(number) && isWeekday : day.contains(number) || isWeekday
    }

    private func firstTimeOfDay(from start: Int64) -> Int64? {
        var clock = start
        while let hours = hour.first(from: clock / 3600) {
            clock = max(clock, hours * 3600)
            guard let minutes = minute.first(from: clock / 60 % 60) else {
                clock = (hours + 1) * 3600
                continue
            }
            let minuteStart = hours * 3600 + minutes * 60
            if let seconds = second.first(from: max(0, clock - minuteStart)) { return minuteStart + seconds }
            clock = minuteStart + 60
        }
        return nil
    }
}

extension Int64 {
    /// The day of this second, both counted from 1970.
    var wholeDays: Int64 { (self >= 0 ? self : self - 86_399) / 86_400 }

    /// The day of the week of this day since 1970; Sunday is 0.
    var weekday: Int64 { (self % 7 + 11) % 7 }
}
