/// Where a page of a listing ended: after the job with this priority and posting position, whether it is still there or not.
struct PageEnd: Equatable {
    var priority: JobPriority
    var position: UInt64

    /// The first character of each cursor's text. Another layout gets another one.
    private static let layout = "1"
    private static let digestDigits = 8

    init(priority: JobPriority, position: UInt64) {
        self.priority = priority
        self.position = position
    }

    /// The end of the page that gave this cursor.
    init(_ cursor: JobsQuery.Cursor, of query: JobsQuery) throws(JobboardError) {
        let text = cursor.text
        let digest = text.dropFirst().prefix(Self.digestDigits)
        let numbers = text.dropFirst(1 + Self.digestDigits)
        guard text.hasPrefix(Self.layout), text.utf8.allSatisfy(Self.isDigit),
            let priority = numbers.first?.hexDigitValue.flatMap({ JobPriority(rawValue: UInt8($0)) }),
            let position = UInt64(numbers.dropFirst(), radix: 16)
        else { throw JobboardError(.invalidArgument, "the cursor is not one that a page gave") }
        guard digest == Self.digest(of: query) else {
            throw JobboardError(.invalidArgument, "the cursor belongs to another filter")
        }
        self.init(priority: priority, position: position)
    }

    func cursor(of query: JobsQuery) -> JobsQuery.Cursor {
        let numbers = String(priority.rawValue, radix: 16) + String(position, radix: 16)
        return JobsQuery.Cursor(text: Self.layout + Self.digest(of: query) + numbers)
    }

    private static func isDigit(_ byte: UInt8) -> Bool {
        (UInt8(ascii: "0")...UInt8(ascii: "9")).contains(byte) || (UInt8(ascii: "a")...UInt8(ascii: "f")).contains(byte)
    }

    /// Distinguishes filters, so that a cursor is not used with another one. The size of the page may differ.
    private static func digest(of query: JobsQuery) -> String {
        var mixer = Mixer()
        mixer.combine(query.board)
        mixer.combine((query.isStored ? query.filter.onlyComplete : query.filter).description)
        if query.isNewestFirst, !query.isStored { mixer.combine("newest") }
        if query.isStored { mixer.combine("stored") }
        let digits = String(UInt32(truncatingIfNeeded: mixer.value), radix: 16)
        return String(repeating: "0", count: digestDigits - digits.utf8.count) + digits
    }
}

extension JobsQuery {
    /// The cursor of a page of the archive that was searched down to this position.
    package func storedCursor(before position: UInt64) -> Cursor {
        PageEnd(priority: .normal, position: position).cursor(of: self)
    }
}
