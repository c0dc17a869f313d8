import BoardRules

/// The offsets of a time zone from UTC, read from a TZif file (RFC 8536). Foundation's time zones would add ICU to the program.
/// All times are in seconds since 1970, and offsets in seconds east of UTC.
struct TimeZoneRules: Sendable {
    /// A span of time with one offset. A nil bound means that it has none.
    struct Period: Sendable {
        var start, end: Int64?
        var offset: Int64
    }

    static let utc = TimeZoneRules()

    /// The times at which the offset changes, ascending.
    private var changes: [Int64] = []
    /// The offset before the first change, and after each.
    private var offsets: [Int64] = [0]
    /// Daylight saving after the last change.
    private var rule: DaylightRule?

    private init() {}

    /// Whether the name is of the form `Europe/Berlin`, so that it can't lead out of the folder of time zones. `localtime` is
    /// refused, since it differs between nodes.
    static func isName(_ name: String) -> Bool {
        name != "localtime"
            && name.split(separator: "/", omittingEmptySubsequences: false).allSatisfy { part in
                !part.isEmpty && part.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || "_+-".contains($0)) }
            }
    }

    /// Nil unless the file has version 2 or later, and no leap seconds.
    init?(file: [UInt8]) {
        let header = 44
        func number(at offset: Int, bytes: Int) -> Int64 {
            file[offset + 1..<offset + bytes].reduce(Int64(Int8(bitPattern: file[offset]))) { $0 << 8 | Int64($1) }
        }
        /// The counts of UT indicators, standard indicators, leap seconds, changes, types and characters, and the block's length.
        func block(at start: Int, timeBytes: Int) -> (counts: [Int], length: Int)? {
            guard file.count >= start + header, file[start...].starts(with: "TZif".utf8), file[start + 4] != 0 else { return nil }
            let counts = (0..<6).map { Int(number(at: start + 20 + 4 * $0, bytes: 4)) }
            let length = header + zip(counts, [1, 1, timeBytes + 4, timeBytes + 1, 6, 1]).reduce(0) { $0 + $1.0 * $1.1 }
            return counts.allSatisfy { $0 >= 0 } && start + length <= file.count ? (counts, length) : nil
        }
        guard let start = block(at: 0, timeBytes: 4)?.length, let (counts, length) = block(at: start, timeBytes: 8),
            counts[2] == 0
        else { return nil }
        let times = start + header
        let count = counts[3]
        let types = [0] + file[times + 8 * count..<times + 9 * count].map(Int.init)
        guard types.allSatisfy({ $0 < counts[4] }) else { return nil }
        changes = (0..<count).map { number(at: times + 8 * $0, bytes: 8) }
        offsets = types.map { number(at: times + 9 * count + 6 * $0, bytes: 4) }
        let footer = String(decoding: file[(start + length)...].filter { $0 != 10 }, as: UTF8.self)
        rule = DaylightRule(footer)
        guard rule != nil || !footer.contains(","), zip(changes, changes.dropFirst()).allSatisfy(<),
            changes.allSatisfy({ $0.magnitude < 1 << 62 }), offsets.allSatisfy({ $0.magnitude < 93_600 })
        else { return nil }
    }

    func period(at time: Int64) -> Period {
        var low = 0
        var high = changes.count
        while low < high {
            let middle = (low + high) / 2
            if changes[middle] <= time { low = middle + 1 } else { high = middle }
        }
        let start = low > 0 ? changes[low - 1] : nil
        guard low == changes.count, let rule else {
            return Period(start: start, end: low < changes.count ? changes[low] : nil, offset: offsets[low])
        }
        let year = JobTimestamp.civil(days: time.floorDivided(by: 86_400)).year
        var period = Period(start: start, end: nil, offset: offsets[low])
        for change in (year - 2...year + 2).flatMap(rule.changes).sorted(by: { $0.time < $1.time })
        where change.time > start ?? .min {
            guard change.time <= time else { return Period(start: period.start, end: change.time, offset: period.offset) }
            (period.start, period.offset) = change
        }
        return period
    }
}
