import DequeModule

/// The stored entries of one job, oldest first. They are packed, since most values are a few bytes long.
package struct OutputEntries: Sendable, Equatable, RandomAccessCollection {
    private struct Row: Sendable {
        let position: UInt64
        let time: Int64
        /// Where its topic, step and value begin, counted with overflow from the job's first entry.
        let start: UInt32
        let valueBytes: UInt32
        let attempt: UInt32
        let topicBytes, stepBytes: UInt8
        let kind: OutputEntry.Kind

        var length: Int { Int(topicBytes) + Int(stepBytes) + Int(valueBytes) }
    }

    private var rows: Deque<Row> = []
    private var texts: Deque<UInt8> = []
    /// The most `bytes` that the deques have had. They never give memory back.
    private var peak = 0

    package init() {}

    package var startIndex: Int { 0 }
    package var endIndex: Int { rows.count }
    /// The accounted size. A void's `from` is stored in place of a value.
    package var bytes: Int { rows.count * StateCost.outputEntry + texts.count }

    package subscript(offset: Int) -> OutputEntry {
        let row = rows[offset]
        let topic = start(of: row)
        let step = topic + Int(row.topicBytes)
        let value = step + Int(row.stepBytes)
        let rest = texts[value..<topic + row.length]
        var entry = OutputEntry(row.kind, position: row.position)
        guard row.kind != .dropped else { return entry }
        entry.time = JobTimestamp(milliseconds: row.time)
        entry.topic = String(decoding: Array(texts[topic..<step]), as: UTF8.self)
        entry.step = step == value ? nil : String(decoding: Array(texts[step..<value]), as: UTF8.self)
        entry.attempt = row.attempt
        if row.kind == .void { entry.from = rest.reduce(0) { $0 << 8 | UInt64($1) } } else { entry.value = Array(rest) }
        return entry
    }

    func position(at offset: Int) -> UInt64 { rows[offset].position }
    var endsWithGap: Bool { rows.last?.kind == .dropped }

    /// Whether a follower of this topic gets the entry.
    func concerns(_ topic: [UInt8], at offset: Int) -> Bool {
        let row = rows[offset]
        return row.kind == .dropped || texts[start(of: row)..<start(of: row) + Int(row.topicBytes)].elementsEqual(topic)
    }

    /// The offset of the first entry with a higher position.
    func offset(after position: UInt64) -> Int {
        var range = rows.indices
        while !range.isEmpty {
            let middle = range.lowerBound + range.count / 2
            range = rows[middle].position <= position ? middle + 1..<range.upperBound : range.lowerBound..<middle
        }
        return range.lowerBound
    }

    /// Precondition: its topic and step have at most 255 bytes each.
    package mutating func append(_ entry: OutputEntry) {
        let value: [UInt8] = entry.kind == .void ? withUnsafeBytes(of: entry.from.bigEndian) { Array($0) } : entry.value
        rows.append(
            Row(
                position: entry.position, time: entry.time?.milliseconds ?? 0,
                start: (rows.first?.start ?? 0) &+ UInt32(texts.count), valueBytes: UInt32(value.count), attempt: entry.attempt,
                topicBytes: UInt8(entry.topic.utf8.count), stepBytes: UInt8(entry.step?.utf8.count ?? 0), kind: entry.kind))
        texts.append(contentsOf: entry.topic.utf8)
        if let step = entry.step { texts.append(contentsOf: step.utf8) }
        texts.append(contentsOf: value)
    }

    /// Drops the oldest entries until the rest fits. Returns the position of the last one dropped.
    mutating func trim(to most: Int) -> UInt64? {
        var last: UInt64?
        peak = Swift.max(peak, bytes)
        while bytes > most, let row = rows.popFirst() {
            texts.removeFirst(row.length)
            last = row.position
        }
        if bytes < peak / 2 { self = OutputEntries(self) }
        return last
    }

    package static func == (left: OutputEntries, right: OutputEntries) -> Bool { left.elementsEqual(right) }

    private func start(of row: Row) -> Int { Int(row.start &- (rows.first?.start ?? 0)) }
}

extension OutputEntries {
    package init(_ entries: some Sequence<OutputEntry>) {
        self.init()
        for entry in entries { append(entry) }
    }
}
