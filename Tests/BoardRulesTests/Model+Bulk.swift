@testable import BoardRules
@testable import BoardState

/// What the plain model does for bulk operations: it looks at all jobs again in each step.
extension Model {
    struct Bulk {
        var id: UInt64
        var want: BulkRequest
        var resumesAt: Int64
        /// The posting position of the last job that it has looked at.
        var seen: UInt64 = 0
        var changed = 0
        var runs = true
    }

    mutating func startBulk(_ want: BulkRequest) -> Bool {
        guard exists(want.board), bulk.count(where: \.runs) < limits.bulkOperations else { return false }
        position += 1
        bulk.append(Bulk(id: position, want: want, resumesAt: now))
        forgetOldBulk()
        return true
    }

    mutating func cancelBulk(_ id: UInt64) -> Bool {
        guard let index = bulk.firstIndex(where: { $0.id == id }) else { return false }
        if bulk[index].runs { endBulk(index) }
        return true
    }

    private mutating func endBulk(_ index: Int) {
        position += 1
        bulk[index].runs = false
        forgetOldBulk()
    }

    private mutating func forgetOldBulk() {
        while bulk.count(where: { !$0.runs }) > limits.endedBulkOperations, let oldest = bulk.firstIndex(where: { !$0.runs }) {
            bulk.remove(at: oldest)
        }
    }

    mutating func stepBulk(_ id: UInt64, changes: UInt32) {
        guard let index = bulk.firstIndex(where: { $0.id == id && $0.runs && $0.resumesAt <= now }) else { return }
        var operation = bulk[index]
        var most = min(max(1, Int(changes)), limits.bulkChanges)
        if let rate = operation.want.rate { most = min(most, max(1, rate / 10)) }
        if let limit = operation.want.limit { most = min(most, limit - operation.changed) }
        var chosen: [UInt64] = []
        for item in items.filter({ isLookedAt($0, operation) }).sorted(by: { $0.position < $1.position })
        where chosen.count < most {
            operation.seen = item.position
            if matches(item, operation.want), mayChange(item, operation.want.action) { chosen.append(item.position) }
        }
        let changed = chosen.count { change($0, operation.want.action) }
        operation.changed += changed
        if let rate = operation.want.rate { operation.resumesAt = now + Int64((1000 * changed + rate - 1) / rate) }
        bulk[index] = operation
        let isOver = operation.want.limit.map { operation.changed >= $0 } ?? false
        // Jobs that the step has moved lie behind it.
        if isOver || !items.contains(where: { isLookedAt($0, operation) }) { endBulk(index) }
    }

    private func isLookedAt(_ item: Item, _ operation: Bulk) -> Bool {
        let (want, wanted) = (operation.want, operation.want.filter.states)
        guard item.board == want.board, item.position > operation.seen, item.position < operation.id,
            want.filter.priorities.isEmpty || want.filter.priorities.contains(item.priority)
        else { return false }
        switch (item.state, want.action) {
        case (.trashed, .restore), (.trashed, .retry), (.trashed, .purge): return wanted.isEmpty || wanted.contains(.trashed)
        case (.complete, .purge): return wanted.contains(.complete)
        case (.unclaimed, .retry), (.unclaimed, .trash), (.unclaimed, .set), (.claimed, .retry), (.claimed, .trash),
            (.claimed, .set):
            return wanted.isEmpty || wanted.contains(.unclaimed)
        default: return false
        }
    }

    private func matches(_ item: Item, _ want: BulkRequest) -> Bool {
        want.filter.terms.allSatisfy { term in
            switch term {
            case .name(let name): item.new.name == name
            case .failures(let least): item.failures >= least
            default: true
            }
        }
    }

    private func mayChange(_ item: Item, _ action: BulkAction) -> Bool {
        switch (item.state, action) {
        case (.claimed, _): false
        case (.unclaimed, .retry): !item.ready && (item.failures > 0 || item.lost > 0)
        case (.trashed, .restore), (.trashed, .retry): canRestore(item)
        default: true
        }
    }

    func canRestore(_ item: Item) -> Bool {
        guard let key = item.new.key, !item.new.hasTimedKey else { return true }
        return holder(of: key, item.board) == nil
    }

    /// False if the job must stay as it is.
    private mutating func change(_ place: UInt64, _ action: BulkAction) -> Bool {
        guard let index = items.firstIndex(where: { $0.position == place }) else { return false }
        switch (items[index].state, action) {
        case (.trashed, .restore), (.trashed, .retry):
            guard canRestore(items[index]) else { return false }
            restore(index)
        case (_, .trash): move(index, to: .trashed)
        case (_, .purge): purge(index)
        case (_, .set(let changes)): set(index, changes)
        default:
            position += 1
            (items[index].readyAt, items[index].ready) = (now, true)
        }
        return true
    }
}
