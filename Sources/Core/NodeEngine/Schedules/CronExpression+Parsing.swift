import BoardRules

extension CronExpression {
    private struct Field {
        let name: String
        let range: ClosedRange<Int>
        /// The names of the values, from the first one on.
        var words: [String] = []
    }

    private static let second = Field(name: "second", range: 0...59)
    private static let minute = Field(name: "minute", range: 0...59)
    private static let hour = Field(name: "hour", range: 0...23)
    private static let dayOfMonth = Field(name: "day of month", range: 1...31)
    private static let month = Field(
        name: "month", range: 1...12,
        words: [
            "january", "february", "march", "april", "may", "june", "july", "august", "september", "october", "november",
            "december",
        ])
    private static let dayOfWeek = Field(
        name: "day of week", range: 0...7, words: ["sunday", "monday", "tuesday", "wednesday", "thursday", "friday", "saturday"])

    private static let macros = [
        "@yearly": "0 0 1 1 *", "@annually": "0 0 1 1 *", "@monthly": "0 0 1 * *", "@weekly": "0 0 * * 0", "@daily": "0 0 * * *",
        "@midnight": "0 0 * * *", "@hourly": "0 * * * *",
    ]

    /// Throws `invalid_argument`, naming the field and the column.
    init(_ given: String) throws(JobboardError) {
        let text = Self.macros[Spelling.trimmed(given).lowercased()] ?? given
        let parts = text.split(whereSeparator: \.isWhitespace)
        func failure(_ part: Substring, _ message: String) -> JobboardError {
            let (part, message) = Self.foreignSyntax(in: parts) ?? (part, message)
            let column = text.distance(from: text.startIndex, to: part.startIndex) + 1
            return JobboardError(.invalidArgument, "cron, column \(column), \(message)")
        }
        if parts.count == 1, parts[0].first == "@" {
            throw failure(parts[0], "macro: expected @hourly, @daily, @weekly, @monthly or @yearly; for an interval, use every")
        }
        guard parts.count == 5 || parts.count == 6 else {
            let form = "minute hour day-of-month month day-of-week, with an optional second first"
            throw failure(parts.count > 6 ? parts[6] : text[text.endIndex...], "found \(parts.count) fields; expected \(form)")
        }
        var sets: [UInt64] = parts.count == 5 ? [1] : []
        let fields = [Self.second, Self.minute, Self.hour, Self.dayOfMonth, Self.month, Self.dayOfWeek]
        for (field, part) in zip(fields.suffix(parts.count), parts) {
            var bits: UInt64 = 0
            for item in part.split(separator: ",", omittingEmptySubsequences: false) {
                do {
                    bits |= try Self.values(of: item, in: field)
                } catch {
                    let shown = String(item).hasControlCharacter ? "" : " '\(item.prefix(40))'"
                    throw failure(item, "\(field.name)\(shown): \(error.message)")
                }
            }
            sets.append(bits)
        }
        seconds = sets[0]
        minutes = sets[1]
        hours = sets[2]
        days = sets[3]
        months = sets[4]
        weekdays = sets[5] | sets[5] >> 7
        let isStar = parts.suffix(5).map { $0.first == "*" || $0 == "?" }
        isFixedTime = !isStar[0] && !isStar[1]
        takesEitherDay = !isStar[2] && !isStar[4]
        guard firstLocal(from: 0) != nil else {
            throw failure(parts[parts.count - 3], "day of month: no such day in these months")
        }
    }

    /// Reads `*`, `5`, `mon-fri`, `*/15`, `10-50/5` or `5/15`; for days also `?`, and `L` for the last day of the month.
    private static func values(of item: Substring, in field: Field) throws(JobboardError) -> UInt64 {
        if field.name == dayOfMonth.name, item.lowercased() == "l" { return 1 }
        let halves = item.split(separator: "/", maxSplits: 1, omittingEmptySubsequences: false)
        var first = field.range.lowerBound
        var last = field.range.upperBound
        var step = 1
        if halves.count == 2 {
            guard let number = number(halves[1]), (1...field.range.count).contains(number) else {
                throw JobboardError(
                    .invalidArgument, "the step must be from 1 to \(field.range.count); for longer intervals, use every")
            }
            step = number
        }
        if halves[0] != "*", item != "?" || !field.name.hasPrefix("day") {
            let ends = halves[0].split(separator: "-", maxSplits: 1, omittingEmptySubsequences: false)
            first = try value(ends[0], in: field)
            if ends.count == 2 { last = try value(ends[1], in: field) } else if halves.count == 1 { last = first }
            if field.name == dayOfWeek.name, last == 0, first > 0 { last = 7 }
            guard first <= last else { throw JobboardError(.invalidArgument, "a range must ascend; write it as two ranges") }
        }
        return stride(from: first, through: last, by: step).reduce(0) { $0 | 1 << $1 }
    }

    private static func value(_ text: Substring, in field: Field) throws(JobboardError) -> Int {
        if let number = number(text), field.range.contains(number) { return number }
        if text.count >= 3, let index = field.words.firstIndex(where: { $0.hasPrefix(text.lowercased()) }) {
            return field.range.lowerBound + index
        }
        let names = field.words.first.map { ", or a name such as \($0.prefix(3))" } ?? ""
        throw JobboardError(.invalidArgument, "must be from \(field.range.lowerBound) to \(field.range.upperBound)\(names)")
    }

    /// Whether the text is one or more weekdays.
    static func isDayOfWeek(_ part: Substring) -> Bool {
        part.split(separator: ",", omittingEmptySubsequences: false).allSatisfy { (try? values(of: $0, in: dayOfWeek)) != nil }
    }

    private static func number(_ text: Substring) -> Int? { text.allSatisfy { $0.isASCII && $0.isNumber } ? Int(text) : nil }
}
