import BoardRules

/// Follows one job from its start, and compares what it is told with the job's ledger.
struct Follower {
    private(set) var query: OutputQuery
    /// Whether the budgets are so small that the oldest output may go.
    private let mayLoseOldest: Bool
    /// The offset in the ledger behind the last value.
    private var next = 0
    private var shown: [(entry: OutputEntry, offset: Int)] = []
    /// It has got `dropped`: since the last value, and ever.
    private var isWarned = false
    private var wasWarned = false

    init(_ query: OutputQuery, mayLoseOldest: Bool) {
        self.query = query
        self.mayLoseOldest = mayLoseOldest
    }

    private var who: String { "a follower of job \(query.job)" }

    mutating func take(_ page: OutputPage, _ ledger: OutputLedger, _ coverage: inout Coverage) throws(Violation) {
        for entry in page.entries where entry.kind != .end {
            guard entry.position > query.after || entry.kind == .dropped, entry.position <= page.cursor else {
                throw Violation("\(who) gets position \(entry.position) after \(query.after)")
            }
            query.after = entry.position
            switch entry.kind {
            case .value: try take(entry, ledger)
            case .void:
                guard
                    !shown.contains(where: { entry.voids($0.entry) && [.draft, .final].contains(ledger.items[$0.offset].fate) })
                else { throw Violation("\(who) is told that a value is void, although its attempt has not failed") }
                shown.removeAll { entry.voids($0.entry) }
                coverage.add(.valuesVoided)
            default:
                guard mayLoseOldest || ledger.items[next...].contains(where: { $0.value == nil }) else {
                    throw Violation("\(who) is told that values are missing, although there was room for all")
                }
                warn()
                coverage.add(.dropsTold)
            }
        }
        guard page.cursor >= query.after else { throw Violation("\(who) gets a cursor that goes back") }
        query.after = page.cursor
        if mayLoseOldest, page.unknownJobsDroppedThrough?.milliseconds ?? 0 > 0 { warn() }
    }

    private mutating func warn() {
        isWarned = true
        wasWarned = true
    }

    private mutating func take(_ entry: OutputEntry, _ ledger: OutputLedger) throws(Violation) {
        let value = EmitRequest.Value(entry.topic, json: entry.value, step: entry.step)
        guard let offset = ledger.items[next...].firstIndex(where: { $0.value == value }), wants(value) else {
            throw Violation("\(who) gets a value twice, out of order, or that was not emitted on its topic")
        }
        try check(skipped: ledger.items[next..<offset])
        shown.append((entry, offset))
        next = offset + 1
        isWarned = false
    }

    private func wants(_ value: EmitRequest.Value) -> Bool { query.topic ?? value.topic == value.topic }

    private func check(skipped: ArraySlice<OutputLedger.Item>) throws(Violation) {
        for item in skipped where item.value.map(wants) ?? true {
            let mayBeMissing = item.value == nil || item.mayBeMissing || mayLoseOldest
            guard mayBeMissing, isWarned || item.mayBeMissing else {
                throw Violation("\(who) misses a value" + (isWarned ? "" : ", and is not told"))
            }
        }
    }

    /// It has read all there is. So it shows exactly what has not failed, unless a void had to make room or its values had.
    func checkWhole(_ ledger: OutputLedger) throws(Violation) {
        try check(skipped: ledger.items[next...])
        for item in shown.map({ ledger.items[$0.offset] }) where item.fate == .void {
            guard mayLoseOldest, wasWarned else { throw Violation("\(who) keeps a value of a failed attempt") }
        }
    }
}
