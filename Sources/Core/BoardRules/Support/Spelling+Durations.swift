extension Spelling {
    /// What an error asks for.
    package static let durationForms =
        "a duration such as 500ms, 5m, 1.5h, 1:30:00 or 7d; months, years, 5M and 1:30 are ambiguous"

    /// The largest first.
    private static let units: [(milliseconds: UInt64, names: [String])] = [
        (604_800_000, ["w", "wk", "week", "weeks"]), (86_400_000, ["d", "day", "days"]),
        (3_600_000, ["h", "hr", "hrs", "hour", "hours"]), (60_000, ["m", "min", "mins", "minute", "minutes"]),
        (1000, ["s", "sec", "secs", "second", "seconds"]), (1, ["ms", "msec", "millisecond", "milliseconds"]),
    ]

    /// Reads `5s`, `1.5 min`, `1h30m`, `PT5M` or `1:30:00`; a plain number means seconds. Refuses what would be rounded to zero.
    package static func milliseconds(_ text: some StringProtocol) -> UInt64? {
        guard let terms = terms(of: trimmed(text)), !terms.isEmpty else { return nil }
        var sum = UInt64(0)
        var smallest = UInt64.max
        var isZero = true
        for (number, name) in terms {
            guard let unit = units.first(where: { $0.names.contains(name) })?.milliseconds, unit < smallest,
                let part = product(number, unit), part <= .max - sum
            else { return nil }
            sum = sum + part
            smallest = unit
            isZero = isZero && Double(number) == 0
        }
        return sum > 0 || isZero ? sum : nil
    }

    private static func terms(of text: String) -> [(number: Substring, unit: String)]? {
        let clock = text.split(separator: ":", omittingEmptySubsequences: false)
        if clock.count == 3 {
            return clock.dropFirst().allSatisfy { Double($0) ?? 60 < 60 } ? Array(zip(clock, ["h", "m", "s"])) : nil
        }
        let isISO = text.first == "P" || text.first == "p"
        var rest = text.dropFirst(isISO ? 1 : 0)
        var hasTime = false
        var terms: [(number: Substring, unit: String)] = []
        while !rest.isEmpty {
            if isISO, !hasTime, rest.first == "T" || rest.first == "t" {
                rest = rest.dropFirst()
                hasTime = true
            }
            let number = rest.prefix { isDigit($0) || $0 == "." }
            rest = rest.dropFirst(number.count).drop(while: \.isWhitespace)
            let unit = rest.prefix(while: \.isLetter).prefix(isISO ? 1 : .max)
            rest = rest.dropFirst(unit.count).drop(while: \.isWhitespace)
            // These mean months.
            if isISO ? !hasTime && unit.lowercased() == "m" : unit == "M" && terms.isEmpty { return nil }
            guard !unit.isEmpty else { return terms.isEmpty && rest.isEmpty && !isISO ? [(number, "s")] : nil }
            terms.append((number, unit.lowercased()))
        }
        return terms
    }

    private static func product(_ number: Substring, _ unit: UInt64) -> UInt64? {
        guard number.allSatisfy({ isDigit($0) || $0 == "." }), number.last != "." else { return nil }
        guard let whole = UInt64(number) else { return Double(number).flatMap { UInt64(exactly: ($0 * Double(unit)).rounded()) } }
        let (product, overflow) = whole.multipliedReportingOverflow(by: unit)
        return overflow ? nil : product
    }
}
