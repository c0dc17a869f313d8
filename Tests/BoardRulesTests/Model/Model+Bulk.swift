import BoardRules
import Primitives

/// Bulk operations: the model looks at all jobs again in each step.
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

    func startBulk(_ want: BulkRequest) throws {
        try require(board(want.board).exists, else: .notFound)
        let all = bulk.count(where: \.runs)
        let own = bulk.count(where: { $0.runs && $0.want.board == want.board })
        try require(hasShare(of: limits.bulkOperations, all: all, own: own, adding: 1), else: .overloaded)
        emit(.bulkStarted, on: board(want.board))
        bulk.append(Bulk(id: position, want: want, resumesAt: now))
        forgetOldBulk()
    }

    func cancelBulk(_ id: UInt64) throws {
        let index = try unwrap(bulk.firstIndex { $0.id == id }, else: .notFound)
        if bulk[index].runs { endBulk(index) }
    }

    private func endBulk(_ index: Int) {
        emit(.bulkDone, on: board(bulk[index].want.board))
        bulk[index].runs = false
        forgetOldBulk()
    }

    private func forgetOldBulk() {
        while bulk.count(where: { !$0.runs }) > limits.endedBulkOperations, let oldest = bulk.firstIndex(where: { !$0.runs }) {
            bulk.remove(at: oldest)
        }
    }

    /// `order`: see `reviveDependants`.
    func stepBulk(_ id: UInt64, changes: UInt32, order: [JobID]) {
        guard let index = bulk.firstIndex(where: { $0.id == id && $0.runs && $0.resumesAt <= now }) else { return }
        var operation = bulk[index]
        var most = min(max(1, Int(changes)), limits.bulkChanges)
        if let rate = operation.want.rate { most = min(most, max(1, rate / 10)) }
        if let limit = operation.want.limit { most = min(most, limit - operation.changed) }
        var chosen: [Item] = []
        for item in remaining(of: operation) where chosen.count < most {
            operation.seen = item.position
            if matches(item, operation.want), mayChange(item, operation.want.action), !leaves(item, operation.want) {
                chosen.append(item)
            }
        }
        let changed = chosen.count { change($0, operation.want.action) }
        operation.changed += changed
        if let rate = operation.want.rate { operation.resumesAt = now + Int64((1000 * changed + rate - 1) / rate) }
        bulk[index] = operation
        let isOver = operation.want.limit.map { operation.changed >= $0 } ?? false
        // Jobs that the step has moved lie behind it.
        if isOver || remaining(of: operation).isEmpty { endBulk(index) }
        guard operation.want.includesDependants else { return }
        let restored = chosen.filter { order.contains($0.id) && $0.state == .unclaimed }
        note(.bulkWithDependants, if: !restored.isEmpty)
        reviveDependants(of: restored, order: order)
    }

    /// The jobs that an operation has yet to look at, in posting order.
    private func remaining(of operation: Bulk) -> [Item] {
        let board = board(operation.want.board)
        return (board.items + board.complete).filter { isLookedAt($0, operation) }.sorted { $0.position < $1.position }
    }

    private func isLookedAt(_ item: Item, _ operation: Bulk) -> Bool {
        let want = operation.want
        let wanted = operation.want.filter.states
        guard item.position > operation.seen, item.position < operation.id,
            want.filter.priorities.isEmpty || want.filter.priorities.contains(item.priority)
        else { return false }
        switch (item.state, want.action) {
        case (.trashed, .restore), (.trashed, .retry), (.trashed, .purge): return wanted.isEmpty || wanted.contains(.trashed)
        case (.unclaimed, .cancel), (.claimed, .cancel): return true
        case (.complete, .purge): return wanted.contains(.complete)
        case (.unclaimed, .retry), (.unclaimed, .trash), (.unclaimed, .set), (.claimed, .retry), (.claimed, .trash),
            (.claimed, .set):
            return wanted.isEmpty || wanted.contains(.unclaimed)
        default: return false
        }
    }

    private func matches(_ item: Item, _ want: BulkRequest) -> Bool {
        guard want.filter.states.isEmpty || want.filter.states.contains(item.state) else { return false }
        return want.filter.terms.allSatisfy { term in
            switch term {
            case .details: false
            case .name(let name): item.name == name
            case .group(let group): item.group == group
            case .waitsFor(let name): item.run.awaited.contains { ["*", $0.name, $0.signal].contains(name) }
            case .failure(let text): item.lastFailure?.contains(text) == true
            case .failures(let least): item.failures + item.run.seventh.stepFailures >= least
            case .running(let least): item.claim?.startedAt.map { now - $0 >= Int64(least) } ?? false
            default: true
            }
        }
    }

    /// Whether a restore of this job would run one that was cancelled, or that may have run already.
    private func leaves(_ item: Item, _ want: BulkRequest, isCalled: Bool = false) -> Bool {
        guard format >= .seven, item.state == .trashed, want.action == .restore || want.action == .retry else { return false }
        if !isCalled, let caller = item.run.caller, !item.run.isDetached,
            caller.goneAs != nil || caller.state == .complete || caller.run.hookJob != nil
        {
            return true
        }
        let isCancelled = item.isCancelled || item.lastFailure == "cancelled"
        note(.cancelledJobStays, if: isCancelled)
        let word = isCancelled ? "cancelled" : item.lastFailure?.contains("outcome unknown: ") == true ? "unknown" : nil
        if let word, !want.filter.terms.contains(.failure(containing: word)) { return true }
        let reopened = entriesToReopen(of: item)
        return item.run.entries.contains { entry in
            guard entry.state == .reopened || reopened.contains(where: { $0 === entry }), let child = entry.child,
                child.goneAs == nil, child.run.caller === item, canHaveKeyAgain(child)
            else { return false }
            let wasGivenUp = entry.state != .failed || child.lastEvent > item.lastEvent
            return !(wasGivenUp && child.lastFailure == "cancelled") && leaves(child, want, isCalled: true)
        }
    }

    private func mayChange(_ item: Item, _ action: BulkAction) -> Bool {
        switch (item.state, action) {
        case (.claimed, _): action == .cancel
        case (.unclaimed, .retry) where !item.run.backoffs.isEmpty: true
        case (.unclaimed, .retry): item.delayedUntil != nil && item.run.wait == nil && (item.failures > 0 || item.lostClaims > 0)
        case (.trashed, .restore), (.trashed, .retry): canRestore(item)
        default: true
        }
    }

    /// False if the job must stay as it is.
    private func change(_ item: Item, _ action: BulkAction) -> Bool {
        switch (item.state, action) {
        case (.trashed, .restore), (.trashed, .retry):
            guard canRestore(item) else { return false }
            restore(item)
        case (_, .trash): trash(item, because: nil)
        case (_, .cancel):
            note(.bulkCancel)
            trashUnderOwner(item, because: "cancelled")
        case (_, .purge): purge(item)
        case (_, .set(let changes)): set(item, changes)
        default:
            emit(.changed, item)
            item.run.isSetAside = false
            delay(item, until: now)
            endBackoffsOfSteps(of: item, by: .backoffEndedByBulk)
        }
        return true
    }
}
