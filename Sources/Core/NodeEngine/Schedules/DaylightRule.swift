import WireFormat

/// The yearly rule at the end of a TZif file, a POSIX TZ string such as `CET-1CEST,M3.5.0,M10.5.0/3`.
struct DaylightRule: Sendable {
    private enum Day {
        /// Week 5 is the last one of the month.
        case weekday(month: Int64, week: Int64, day: Int64)
        /// From 0. `skipsLeapDay`: February 29 is never counted.
        case ofYear(Int64, skipsLeapDay: Bool)
    }

    private let standard, daylight: Int64
    /// The start and the end of daylight saving, in the local time before each.
    private let start, end: (day: Day, second: Int64)

    /// Nil if the text has no daylight saving, or is malformed.
    init?(_ text: String) {
        let parts = text.split(separator: ",")
        guard parts.count == 3, let start = Self.moment(parts[1]), let end = Self.moment(parts[2]) else { return nil }
        var rest = parts[0]
        // POSIX counts offsets westwards.
        guard let west = Self.seconds(Self.offset(in: &rest)) else { return nil }
        let summer = Self.offset(in: &rest)
        guard let summerWest = summer.isEmpty ? west - 3600 : Self.seconds(summer) else { return nil }
        standard = -west
        daylight = -summerWest
        self.start = start
        self.end = end
    }

    /// The changes of a year, each with the offset after it.
    func changes(in year: Int64) -> [(time: Int64, offset: Int64)] {
        [
            (Self.number(of: start.day, in: year) * 86_400 + start.second - standard, daylight),
            (Self.number(of: end.day, in: year) * 86_400 + end.second - daylight, standard),
        ]
    }

    private static func number(of day: Day, in year: Int64) -> Int64 {
        switch day {
        case .ofYear(let number, let skipsLeapDay):
            return RFC3339.dayNumber(year, 1, 1) + number + (skipsLeapDay && number >= 59 ? RFC3339.daysOf(2, year) - 28 : 0)
        case .weekday(let month, let week, let weekday):
            let first = RFC3339.dayNumber(year, month, 1)
            let offset = (weekday - first.weekday + 7) % 7 + 7 * (week - 1)
            return first + (offset < RFC3339.daysOf(month, year) ? offset : offset - 7)
        }
    }

    /// Skips an abbreviation, such as `CET` or `<+03>`, and takes the offset after it.
    private static func offset(in rest: inout Substring) -> Substring {
        rest = rest.first == "<" ? rest.drop { $0 != ">" }.dropFirst() : rest.drop(while: \.isLetter)
        let offset = rest.prefix { $0.isNumber || "+-:".contains($0) }
        rest = rest.dropFirst(offset.count)
        return offset
    }

    /// Reads `[+-]h[:mm[:ss]]`.
    private static func seconds(_ text: Substring) -> Int64? {
        let parts = text.drop { "+-".contains($0) }.split(separator: ":").map { UInt8($0) }
        guard (1...3).contains(parts.count), !parts.contains(nil) else { return nil }
        return (text.first == "-" ? -1 : 1) * zip(parts, [3600, 60, 1]).reduce(0) { $0 + Int64($1.0 ?? 0) * $1.1 }
    }

    /// Reads `Mm.w.d`, `Jn` or `n`, perhaps followed by `/time`.
    private static func moment(_ text: Substring) -> (day: Day, second: Int64)? {
        let parts = text.split(separator: "/")
        guard let date = parts.first, let second = parts.count > 1 ? seconds(parts[1]) : 7200 else { return nil }
        let numbers = date.drop { "MJ".contains($0) }.split(separator: ".").map { UInt16($0).map(Int64.init) ?? -1 }
        if date.first == "M" {
            guard numbers.count == 3, (1...12).contains(numbers[0]), (1...5).contains(numbers[1]), (0...6).contains(numbers[2])
            else { return nil }
            return (.weekday(month: numbers[0], week: numbers[1], day: numbers[2]), second)
        }
        guard numbers.count == 1, (0...365).contains(numbers[0]) else { return nil }
        return (
            date.first == "J" ? .ofYear(numbers[0] - 1, skipsLeapDay: true) : .ofYear(numbers[0], skipsLeapDay: false), second
        )
    }
}
