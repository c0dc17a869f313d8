package import BoardRules

/// Times as text: `2026-03-01T12:00:00.250Z` (RFC 3339, section 5.6).
package enum RFC3339 {
    /// From 0000-03-01 to 1970-01-01. Years are counted from March here, so that a leap day is a year's last day.
    private static let daysBeforeEpoch: Int64 = 719_468
    /// The number of days in 400 years, after which the calendar repeats.
    private static let cycleDays: Int64 = 146_097

    /// The time in UTC with milliseconds, clamped to the years 0 to 9999.
    package static func text(_ time: JobTimestamp) -> String { time.rfc3339 }

    /// What a time must look like, and why this text is refused if there is a usual reason.
    package static func requirement(for text: String) -> String {
        let form = "a time such as \"2026-03-01T12:00:00Z\""
        let text = Spelling.trimmed(text)
        if parse(text + "Z") != nil { return "\(form); this one has no time zone, so add Z or an offset such as +02:00" }
        if parse(text + "T00:00Z") != nil { return "\(form); this date has no time of day and no time zone" }
        if Double(text) != nil { return "\(form); a number could be seconds or milliseconds since 1970" }
        return text.prefix(10).contains { $0 == "/" || $0 == "." } ? "\(form), with the date as year-month-day" : form
    }

    /// Reads an RFC 3339 date-time, or one with a space for the T, no seconds, or a zone such as `+0200`, `+02` or `UTC`.
    /// Digits beyond milliseconds are dropped, and a leap
    /// second becomes the second after it.
    package static func parse(_ text: String) -> JobTimestamp? {
        var rest = Spelling.trimmed(text).uppercased()[...].utf8
        guard let year = digits(4, &rest), take("-", &rest),
            let month = digits(2, &rest), (1...12).contains(month), take("-", &rest),
            let day = digits(2, &rest), (1...daysOf(month, year)).contains(day), take("T", &rest) || take(" ", &rest),
            let hour = digits(2, &rest), hour < 24, take(":", &rest),
            let minute = digits(2, &rest), minute < 60,
            let second = take(":", &rest) ? digits(2, &rest) : isAtZone(rest) ? 0 : nil, second <= 60,
            let fraction = fraction(&rest), let offset = offset(&rest), rest.isEmpty
        else { return nil }
        let seconds =
            dayNumber(year, month, day) * 86_400 + (hour - offset.hours) * 3600 + (minute - offset.minutes) * 60 + second
        // Leap seconds are at the end of a UTC day only.
        guard second < 60 || seconds % 86_400 == 0 else { return nil }
        return JobTimestamp(milliseconds: seconds * 1000 + fraction)
    }

    /// The day counted from 1970-01-01.
    package static func dayNumber(_ year: Int64, _ month: Int64, _ day: Int64) -> Int64 {
        let marchMonth = (month + 9) % 12
        let marchYear = (month < 3 ? year - 1 : year) + 400
        let leapDays = marchYear / 4 - marchYear / 100 + marchYear / 400
        return marchYear * 365 + leapDays + (153 * marchMonth + 2) / 5 + day - 1 - cycleDays - daysBeforeEpoch
    }

    package static func daysOf(_ month: Int64, _ year: Int64) -> Int64 {
        switch month {
        case 2: year % 4 == 0 && (year % 100 != 0 || year % 400 == 0) ? 29 : 28
        case 4, 6, 9, 11: 30
        default: 31
        }
    }

    private static func digits(_ count: Int, _ rest: inout Substring.UTF8View) -> Int64? {
        var value: Int64 = 0
        for _ in 0..<count {
            guard let digit = digit(&rest) else { return nil }
            value = value * 10 + digit
        }
        return value
    }

    private static func digit(_ rest: inout Substring.UTF8View) -> Int64? {
        guard let byte = rest.first, (UInt8(ascii: "0")...UInt8(ascii: "9")).contains(byte) else { return nil }
        rest.removeFirst()
        return Int64(byte - UInt8(ascii: "0"))
    }

    private static func take(_ wanted: Unicode.Scalar, _ rest: inout Substring.UTF8View) -> Bool {
        guard rest.first == UInt8(ascii: wanted) else { return false }
        rest.removeFirst()
        return true
    }

    /// The milliseconds of a fraction of a second; 0 if there is none, nil if no digit follows the point.
    private static func fraction(_ rest: inout Substring.UTF8View) -> Int64? {
        guard take(".", &rest) || take(",", &rest) else { return 0 }
        guard var value = digit(&rest) else { return nil }
        var kept = 1
        while let digit = digit(&rest) {
            if kept < 3 { value = value * 10 + digit }
            kept += 1
        }
        while kept < 3 {
            value *= 10
            kept += 1
        }
        return value
    }

    /// A fraction here would be one of a minute.
    private static func isAtZone(_ rest: Substring.UTF8View) -> Bool { rest.first.map { !".,".utf8.contains($0) } ?? false }

    private static func offset(_ rest: inout Substring.UTF8View) -> (hours: Int64, minutes: Int64)? {
        _ = take(" ", &rest)
        for name in ["Z", "UTC", "GMT"] where rest.elementsEqual(name.utf8) {
            rest.removeFirst(name.count)
            return (0, 0)
        }
        let isBehind = take("-", &rest)
        guard isBehind || take("+", &rest), let hours = digits(2, &rest), hours < 24,
            let minutes = take(":", &rest) || !rest.isEmpty ? digits(2, &rest) : 0, minutes < 60
        else { return nil }
        return isBehind ? (-hours, -minutes) : (hours, minutes)
    }
}
