import Base
import Objects

extension Library {
    mutating func addTimes() {
        add("timestamp") { (time: WallTime) in time }
        add("timestamp") { (seconds: Int64) throws(ExpressionFault) in
            try WallTime(seconds: seconds).checked
        }
        add("timestamp") { (text: String) throws(ExpressionFault) in
            guard let time = WallTime(rfc3339: text) else {
                throw .noConversion(to: "google.protobuf.Timestamp")
            }
            return try time.checked
        }
        add("duration") { (span: Span) in span }
        add("duration") { (text: String) throws(ExpressionFault) in
            guard let span = try? GoDuration.parse(text) else {
                throw .noConversion(to: "google.protobuf.Duration")
            }
            return span
        }
        addParts()
        add(".getHours") { (span: Span) in span.nanoseconds / 3_600_000_000_000 }
        add(".getMinutes") { (span: Span) in span.nanoseconds / 60_000_000_000 }
        add(".getSeconds") { (span: Span) in span.nanoseconds / 1_000_000_000 }
        add(".getMilliseconds") { (span: Span) in span.nanoseconds / 1_000_000 }
    }

    /// Parts of a time in UTC, or in a zone that is named.
    private mutating func addParts() {
        addPart("getFullYear") { $0.date.year }
        addPart("getMonth") { $0.date.month - 1 }
        addPart("getDate") { $0.date.day }
        addPart("getDayOfMonth") { $0.date.day - 1 }
        addPart("getDayOfWeek") { ($0.days % 7 + 11) % 7 }
        addPart("getDayOfYear") { $0.days - WallTime.days(year: $0.date.year, month: 1, day: 1) }
        addPart("getHours") { $0.second / 3_600 }
        addPart("getMinutes") { $0.second / 60 % 60 }
        addPart("getSeconds") { $0.second % 60 }
        addPart("getMilliseconds") { Int64($0.nanoseconds) / 1_000_000 }
    }

    private mutating func addPart(_ name: String, _ part: @escaping @Sendable (Calendar) -> Int64) {
        add("." + name) { (time: WallTime) in part(Calendar(time, offset: 0)) }
        add("." + name) { (time: WallTime, zone: String) throws(ExpressionFault) in
            guard let offset = Calendar.offset(of: zone) else {
                throw ExpressionFault(.failed, "unknown time zone \(zone)")
            }
            return part(Calendar(time, offset: offset))
        }
    }
}

/// A time as a calendar and a clock show it, so many seconds east of UTC.
private struct Calendar {
    /// Since 1970-01-01.
    let days: Int64
    /// Of the day.
    let second: Int64
    let nanoseconds: Int32

    init(_ time: WallTime, offset: Int64) {
        let local = time.seconds + offset
        second = (local % 86_400 + 86_400) % 86_400
        days = (local - second) / 86_400
        nanoseconds = time.nanoseconds
    }

    var date: (year: Int64, month: Int64, day: Int64) { WallTime.civil(fromDays: days) }

    /// `UTC`, or hours and minutes such as `-08:00`.
    static func offset(of zone: String) -> Int64? {
        guard let rules = TimeZones.utc[zone] else { return offset(ofClock: zone) }
        return rules == .utc ? 0 : nil
    }

    private static func offset(ofClock zone: String) -> Int64? {
        let isNegative = zone.hasBytePrefix("-")
        let clock = zone.drop { $0 == "-" || $0 == "+" }
        let parts = clock.splitBytes(separator: ":", omittingEmptySubsequences: false)
        guard parts.count == 2, let hours = UInt8(parts[0]), let minutes = UInt8(parts[1]),
            hours < 24, minutes < 60
        else { return nil }
        let seconds = Int64(hours) * 3_600 + Int64(minutes) * 60
        return isNegative ? -seconds : seconds
    }
}
