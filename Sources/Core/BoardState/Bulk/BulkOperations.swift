/// The bulk operations that run, and those that ended last, by id.
struct BulkOperations: Sendable, Equatable {
    private(set) var all: [BulkOperation] = []
    /// Their accounted size.
    private(set) var bytes = 0
    private(set) var running = 0
    /// The next position in the archive of each purge that is still going through it, by id. Only looked up, never walked.
    var inArchive: [UInt64: UInt64] = [:]

    func index(of id: UInt64) -> Int? { all.firstIndex { $0.id == id } }

    subscript(id: UInt64) -> BulkOperation? { index(of: id).map { all[$0] } }

    /// Adds an operation that is newer than all others, and forgets the oldest of those that have ended if there are more than
    /// `remembered`.
    mutating func add(_ operation: BulkOperation, remembered: Int) {
        all.append(operation)
        bytes += operation.cost
        if operation.isRunning { running += 1 }
        forget(over: remembered)
    }

    mutating func replace(_ operation: BulkOperation, remembered: Int) {
        guard let index = index(of: operation.id) else { return }
        running += (operation.isRunning ? 1 : 0) - (all[index].isRunning ? 1 : 0)
        all[index] = operation
        if !operation.isRunning { inArchive[operation.id] = nil }
        forget(over: remembered)
    }

    /// For the ended operations that began before a position, since their reasons and filters may name a customer.
    mutating func eraseTexts(before position: UInt64) {
        all = all.map { $0.isRunning || $0.id >= position ? $0 : $0.withoutTexts }
        bytes = all.reduce(0) { $0 + $1.cost }
    }

    private mutating func forget(over remembered: Int) {
        while all.count - running > remembered, let oldest = all.firstIndex(where: { !$0.isRunning }) {
            bytes -= all[oldest].cost
            all.remove(at: oldest)
        }
    }
}

extension BulkOperation {
    /// One condition stands for those with a text, or the operation would seem to have been meant for all jobs.
    fileprivate var withoutTexts: BulkOperation {
        var request = request
        let kept = request.filter.terms.filter { $0.field == .board || $0.value == nil }
        if kept.count < request.filter.terms.count { request.filter = JobFilter(kept + [.name("(erased)")]) }
        request.reason = nil
        var erased = BulkOperation(id: id, request, startedOn: startedOn, expected: expected)
        erased.state = state
        erased.endedOn = endedOn
        erased.resumesOn = resumesOn
        erased.examined = examined
        erased.changed = changed
        erased.skipped = skipped
        erased.cursor = cursor
        return erased
    }
}
