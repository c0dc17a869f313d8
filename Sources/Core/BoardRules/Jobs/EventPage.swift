/// Consecutive events, stored as plain rows, so that most are kept, measured and dropped without reference counting.
package struct EventPage: Sendable, RandomAccessCollection {
    private struct Row: BitwiseCopyable, Sendable {
        var time: Int64
        var jobHigh, jobLow, fence, previous: UInt64
        var bytes: UInt32
        /// Offsets in `texts`, or `absent`.
        var board, name, owner: UInt16
        /// An offset in `unusual`, or `absent`.
        var whole: UInt16
        var kind: UInt8
        var hasJob, hasFence, hasPrevious: Bool
    }

    /// The most events in a page: each adds up to three texts, which are numbered in 16 bits.
    package static var capacity: Int { Int(absent) / 3 }
    private static var absent: UInt16 { .max }

    private var firstPosition: UInt64 = 0
    private var rows: [Row] = []
    private var texts: [String] = []
    /// The events with fields that rows lack.
    private var unusual: [JobEvent] = []
    /// The texts that were added last in each role. Only they are shared, so no choice of texts makes this slow.
    private var recent = (board: absent, name: absent, owner: absent)
    /// The sum of its events' `byteCount`.
    package private(set) var byteCount = 0

    package init(expecting count: Int = 0) { rows.reserveCapacity(count) }

    package init(_ events: some Collection<JobEvent>) {
        self.init(expecting: events.count)
        for event in events { append(event) }
    }

    package var startIndex: Int { 0 }
    package var endIndex: Int { rows.count }
    package var count: Int { rows.count }

    package subscript(offset: Int) -> JobEvent {
        let row = rows[offset]
        guard row.whole == Self.absent else { return unusual[Int(row.whole)] }
        return JobEvent(
            position: position(at: offset), kind: kind(at: offset), time: JobTimestamp(milliseconds: row.time),
            board: board(at: offset), job: job(at: offset), name: text(row.name), owner: text(row.owner),
            fence: row.hasFence ? row.fence : nil, previous: row.hasPrevious ? row.previous : nil)
    }

    // Single fields, without building the event.

    package func position(at offset: Int) -> UInt64 { firstPosition + UInt64(offset) }
    package func kind(at offset: Int) -> JobEvent.Kind { JobEvent.Kind(rawValue: rows[offset].kind) }
    package func board(at offset: Int) -> String { texts[Int(rows[offset].board)] }
    package func byteCount(at offset: Int) -> Int { Int(rows[offset].bytes) }

    package func job(at offset: Int) -> JobID? {
        rows[offset].hasJob ? JobID(high: rows[offset].jobHigh, low: rows[offset].jobLow) : nil
    }

    /// Adds the event that follows the last one, and returns its `byteCount`.
    @discardableResult
    package mutating func append(_ event: JobEvent) -> Int {
        if rows.isEmpty { firstPosition = event.position }
        precondition(event.position == position(at: rows.count) && rows.count < Self.capacity, "the event does not fit")
        var whole = Self.absent
        if event.isUnusual {
            whole = UInt16(unusual.count)
            unusual.append(event)
        }
        let job = event.job
        let bytes = event.byteCount
        let board = Self.number(of: event.board, in: &texts, &recent.board)
        let name = event.name.map { Self.number(of: $0, in: &texts, &recent.name) } ?? Self.absent
        let owner = event.owner.map { Self.number(of: $0, in: &texts, &recent.owner) } ?? Self.absent
        rows.append(
            Row(
                time: event.time.milliseconds, jobHigh: job?.high ?? 0, jobLow: job?.low ?? 0, fence: event.fence ?? 0,
                previous: event.previous ?? 0, bytes: UInt32(bytes), board: board, name: name, owner: owner, whole: whole,
                kind: event.kind.rawValue, hasJob: job != nil, hasFence: event.fence != nil, hasPrevious: event.previous != nil))
        byteCount += bytes
        return bytes
    }

    private func text(_ number: UInt16) -> String? { number == Self.absent ? nil : texts[Int(number)] }

    /// Compares storage, since `==` treats two spellings of a text as equal, and the bytes must be kept.
    @inline(__always)
    private static func number(of text: String, in texts: inout [String], _ recent: inout UInt16) -> UInt16 {
        if recent == absent || !texts[Int(recent)]._isIdentical(to: text) {
            recent = UInt16(texts.count)
            texts.append(text)
        }
        return recent
    }
}
