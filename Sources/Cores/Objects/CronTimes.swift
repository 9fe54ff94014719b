package import Base

/// When a schedule of cron is due: five fields, or a short form such as `@daily` or `@every 90m`.
///
/// The fields are those of the zone's clock: a time that is left out when the clock goes forward is
/// not due on that day, one that comes twice when it goes back is due twice.
package struct CronTimes {
    private enum Rule {
        case fields(Fields)
        /// Whole seconds, at least one.
        case every(Int64)
    }

    /// The values that each field allows.
    private struct Fields {
        var minutes: Set<Int64>
        var hours: Set<Int64>
        var days: Set<Int64>
        var months: Set<Int64>
        var weekdays: Set<Int64>
        /// A day has to match both fields when one of them is `*`, else either.
        var isAnyDay: Bool
        var isAnyWeekday: Bool
    }

    private static let shortForms = [
        "@yearly": "0 0 1 1 *", "@annually": "0 0 1 1 *", "@monthly": "0 0 1 * *",
        "@weekly": "0 0 * * 0", "@daily": "0 0 * * *", "@midnight": "0 0 * * *",
        "@hourly": "0 * * * *",
    ]
    /// So far ahead a schedule is looked for; `0 0 29 2 *` comes once in eight years at worst.
    private static let yearsMax: Int64 = 9

    private let rule: Rule
    private let zone: ZoneRules

    /// Nil when it is no schedule.
    package init?(_ schedule: String, in zone: ZoneRules = .utc) {
        self.zone = zone
        if schedule.hasBytePrefix("@every ") {
            guard let span = try? GoDuration.parse(String(schedule.dropFirstBytes(7))) else {
                return nil
            }
            rule = .every(max(1, span.nanoseconds / 1_000_000_000))
            return
        }
        let parts = (Self.shortForms[schedule] ?? schedule).split(whereSeparator: \.isWhitespace)
        let months = [
            "jan", "feb", "mar", "apr", "may", "jun", "jul", "aug", "sep", "oct", "nov", "dec",
        ]
        let weekdays = ["sun", "mon", "tue", "wed", "thu", "fri", "sat"]
        guard parts.count == 5, let minutes = Self.values(parts[0], 0...59),
            let hours = Self.values(parts[1], 0...23), let days = Self.values(parts[2], 1...31),
            let monthValues = Self.values(parts[3], 1...12, months),
            let weekdayValues = Self.values(parts[4], 0...6, weekdays)
        else { return nil }
        rule = .fields(
            Fields(
                minutes: minutes, hours: hours, days: days, months: monthValues,
                weekdays: weekdayValues, isAnyDay: Self.isAny(parts[2]),
                isAnyWeekday: Self.isAny(parts[4])))
    }

    /// Whether a field leaves all values open, which `*/2` does not.
    private static func isAny(_ part: Substring) -> Bool {
        part.splitBytes(separator: ",").contains { ["*", "?", "*/1", "?/1"].contains($0) }
    }

    private static func values(
        _ part: Substring, _ bounds: ClosedRange<Int64>, _ names: [String] = []
    ) -> Set<Int64>? {
        func number(_ text: Substring) -> Int64? {
            if let index = names.firstIndex(of: text.lowercased()) {
                return bounds.lowerBound + Int64(index)
            }
            return Int64(text).flatMap { bounds.contains($0) ? $0 : nil }
        }
        var result: Set<Int64> = []
        func add(_ first: Int64, _ last: Int64, _ step: Int64) {
            for value in stride(from: first, through: last, by: Int(step)) { result.insert(value) }
        }
        for entry in part.splitBytes(separator: ",") {
            let pieces = entry.splitBytes(separator: "/")
            let step = pieces.count > 1 ? Int64(pieces[1]) ?? 0 : 1
            guard let range = pieces.first, step > 0 else { return nil }
            let ends = range.splitBytes(separator: "-")
            if range == "*" || range == "?" {
                add(bounds.lowerBound, bounds.upperBound, step)
            } else if let first = ends.first.flatMap(number), let last = ends.last.flatMap(number) {
                // `5/10` goes on to the end of the field.
                let isOpen = ends.count == 1 && pieces.count > 1
                add(first, isOpen ? bounds.upperBound : last, step)
            } else {
                return nil
            }
        }
        return result.isEmpty ? nil : result
    }

    /// The first time behind `time`; nil when there is none in years.
    package func next(after time: WallTime) -> WallTime? {
        next(after: time, before: time.seconds + Self.yearsMax * 366 * 86_400)
    }

    private func next(after time: WallTime, before last: Int64) -> WallTime? {
        switch rule {
        case .every(let seconds): return WallTime(seconds: time.seconds + seconds)
        case .fields(let fields):
            var from = (time.seconds / 60 + 1) * 60
            while from <= last {
                let period = zone.period(at: from)
                let end = min(period.end, last)
                let due = Self.next(fields, from: from + period.offset, to: end + period.offset)
                if let due { return WallTime(seconds: due - period.offset) }
                from = end == last ? last + 1 : end
            }
            return nil
        }
    }

    /// The runs of the next years that a change of the clocks skips or repeats, one for each,
    /// as the zone's clock shows them. A schedule for every hour keeps its pace, and has none.
    package func irregularRuns(after now: WallTime) -> [(local: WallTime, isSkipped: Bool)] {
        guard case .fields(let fields) = rule, fields.hours.count < 24 else { return [] }
        var runs: [(local: WallTime, isSkipped: Bool)] = []
        var period: ZoneRules.Period = zone.period(at: now.seconds)
        while period.end < now.seconds + Self.yearsMax * 366 * 86_400 {
            let later: ZoneRules.Period = zone.period(at: period.end)
            let (old, new): (Int64, Int64) = (period.end + period.offset, period.end + later.offset)
            if let due = Self.next(fields, from: min(old, new), to: max(old, new)) {
                runs.append((WallTime(seconds: due), new > old))
            }
            period = later
        }
        return runs
    }

    /// The first second from `start` and before `end` that the fields name, on one clock.
    private static func next(_ fields: Fields, from start: Int64, to end: Int64) -> Int64? {
        let (first, last) = ((start + 59) / 60, (end + 59) / 60)
        var day = first / 1_440
        while day * 1_440 < last {
            if matches(fields, day: day) {
                for minute in max(first, day * 1_440)..<min(last, (day + 1) * 1_440)
                where fields.hours.contains(minute / 60 % 24)
                    && fields.minutes.contains(minute % 60)
                {
                    return minute * 60
                }
            }
            day += 1
        }
        return nil
    }

    private static func matches(_ fields: Fields, day: Int64) -> Bool {
        let (_, month, date) = WallTime.civil(fromDays: day)
        guard fields.months.contains(month) else { return false }
        let isDay = fields.days.contains(date)
        // 1970-01-01 was a Thursday.
        let isWeekday = fields.weekdays.contains((day + 4) % 7)
        return fields.isAnyDay || fields.isAnyWeekday ? isDay && isWeekday : isDay || isWeekday
    }

    /// The last time behind `earliest` that is not behind `now`; nil when none was due. A status
    /// may name a time ages ago, so what was missed since is not gone through one by one.
    package func latest(after earliest: WallTime, notAfter now: WallTime) -> WallTime? {
        if case .every(let seconds) = rule {
            let count = (now.seconds - earliest.seconds) / seconds
            return count > 0 ? WallTime(seconds: earliest.seconds + count * seconds) : nil
        }
        func next(after seconds: Int64) -> WallTime? {
            self.next(after: WallTime(seconds: seconds), before: now.seconds + 1)
        }
        // Behind `end` none was due.
        var end = now.seconds
        let start = max(earliest.seconds, end - Self.yearsMax * 366 * 86_400)
        guard var found = next(after: start) else { return nil }
        while found.seconds < end {
            let middle = found.seconds + (end - found.seconds) / 2
            if let later = next(after: middle) { found = later } else { end = middle }
        }
        return found
    }
}
