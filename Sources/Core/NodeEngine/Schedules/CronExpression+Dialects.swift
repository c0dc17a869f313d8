/// What other tools write or mean differently. Their forms are explained and not accepted, since every node that may lead must
/// be able to read a schedule.
extension CronExpression {
    /// How a valid expression would run elsewhere; nil if tools agree about it.
    static func warning(about text: String) -> String? {
        let parts = text.split(whereSeparator: \.isWhitespace)
        guard parts.count >= 5 else { return nil }
        let day = parts[parts.count - 3]
        let weekday = parts[parts.count - 1]
        if day == "?" {
            // Quartz has no day 0, so an expression with one is not from there.
            let starts = weekday.split(separator: ",").map { $0.prefix { $0 != "/" } }
            guard starts.contains(where: { $0.contains(where: \.isNumber) }), !starts.contains(where: { $0.first == "0" })
            else { return nil }
            return "day of week 1 is Monday here, but Sunday in Quartz and EventBridge; write names such as MON to be sure"
        }
        guard day != "*", weekday != "*", weekday != "?" else { return nil }
        return day.first == "*" || weekday.first == "*"
            ? "a day field starts with *, so it runs only on days that match both day of month and day of week"
            : "day of month and day of week are both set, so it runs on days that match either"
    }

    /// For an invalid expression: the part that belongs to another dialect, and what to do about it.
    static func foreignSyntax(in parts: [Substring]) -> (Substring, String)? {
        guard let first = parts.first, let last = parts.last else { return nil }
        let year = "found a year, which is not supported; leave it out, and write names for weekdays"
        let zone = "found a time zone; give it separately, as tz"
        if first.hasPrefix("CRON_TZ=") || first.hasPrefix("TZ=") { return (first, zone) }
        if first == "@every" || first.hasPrefix("rate(") { return (first, "found an interval; use every instead of cron") }
        if first.hasPrefix("cron(") {
            return (first, "found EventBridge's form; give only its first five fields, with names for weekdays")
        }
        if first.first == "\"" || first.first == "'" { return (first, "found a quote; give the expression without quotes") }
        if let time = parts.prefix(3).first(where: { $0.contains(":") }), first.first != "@" {
            return (time, "found a time of day; cron writes 02:30 every day as '30 2 * * *'")
        }
        let count = first.first == "@" ? 1 : parts.count > 5 && isWeekdayField(parts[5]) ? 6 : 5
        if let special = parts.prefix(count).lazy.compactMap(unsupportedMark).first { return special }
        // Seconds come first here, so EventBridge's `?` lands in the hour or the month.
        if parts.count == 6, parts[2] == "?" || parts[4] == "?", last == "*" { return (last, year) }
        guard parts.count > count else { return nil }
        let extra = parts[count]
        if extra.first == "#" { return (extra, "found a comment; give only the times") }
        if extra == last, isZone(extra) { return (extra, zone) }
        if count > 1, extra == last, isYear(extra) || count == 6 && extra == "*" {
            return (extra, year)
        }
        let isCommand = extra.first.map { $0.isLetter || "/.~$".contains($0) } ?? false
        // A sixth and last word may be a misspelled weekday.
        guard isCommand, count != 5 || extra != last || !extra.allSatisfy({ $0.isLetter || ",-".contains($0) }) else {
            return nil
        }
        return (extra, "found a command; give only the times of a crontab line")
    }

    private static func isWeekdayField(_ part: Substring) -> Bool { isDayOfWeek(part) || unsupportedMark(in: part) != nil }

    private static func unsupportedMark(in part: Substring) -> (Substring, String)? {
        let text = part.uppercased()
        let letters = text.filter(\.isLetter)
        if letters == "H" && text.first == "H" || text.contains("~") && text.allSatisfy({ $0 == "~" || $0.isNumber }) {
            return (part, "random values, as in Jenkins and OpenBSD, are not supported; choose a number, and use jitter")
        }
        let isNth = text.contains("#") && text.first != "#"
        let isLast = text != "L" && (letters == "L" && !text.contains(",") || text.last == "L" && isDayOfWeek(part.dropLast()))
        guard isNth || isLast || letters == "W" || letters == "LW" else { return nil }
        return (part, "Quartz's #, W and L with a number or weekday are not supported; L alone is the month's last day")
    }

    private static func isZone(_ part: Substring) -> Bool {
        part.uppercased() == "UTC" || part == "GMT"
            || part.first?.isUppercase == true && part.split(separator: "/").dropFirst().first?.first?.isLetter == true
    }

    private static func isYear(_ part: Substring) -> Bool { part.prefix(while: \.isNumber).count == 4 }
}
