extension BoardMachine {
    /// The first boards from a name on, at most `limit`. All numbers come from counters.
    package func boards(from name: String, limit: Int) -> BoardsPage {
        // With the one after the page.
        var found: [(name: String, index: BoardIndex)] = []
        // Most names are compared once: the boards have no order, and there may be 65,536.
        for index in boards.indices {
            let other = boards[index].name
            // A vacant board has an empty name.
            guard other >= name, !other.isEmpty else { continue }
            if found.count > limit {
                guard let last = found.last, other < last.name else { continue }
                found.removeLast()
            }
            found.insert((other, index), at: found.position(of: other))
        }
        let next = found.count > limit ? found.removeLast().name : nil
        var summaries = found.map { summary(of: $0.index) }
        for (offset, board) in found.enumerated() { summaries[offset].claimedSince = oldestClaim(on: board.index) }
        return BoardsPage(boards: summaries, next: next, position: lastPosition)
    }

    /// A board and what was set for it; nil if it does not exist.
    package func status(of board: String) -> BoardStatus? {
        guard let index = boards.indexes[board] else { return nil }
        let policy = boards[index].policy
        return BoardStatus(
            summary: summary(of: index), pauses: policy?.values.pauses ?? [], settings: policy?.settings ?? BoardSettings(),
            countedBytes: maxBytes(of: index) == nil ? 0 : boards[index].bytes.all)
    }

    /// For each priority. Only jobs that were given back, changed or delayed make the search go beyond the first.
    private static let maxExaminedForAge = 256

    private func summary(of index: BoardIndex) -> BoardsPage.Board {
        var summary = BoardsPage.Board(name: boards[index].name)
        summary.stopped = boards[index].policy?.stopped ?? []
        summary.pausedNames = UInt64(boards[index].policy?.values.pauses.count { $0.name != nil } ?? 0)
        let counts = boards[index].counts
        let ready = summary.stopped.contains(.claims) ? 0 : boards[index].ready
        summary.unclaimed = UInt64(counts.unclaimed)
        summary.ready = UInt64(ready + (summary.stopped.contains(.claims) ? 0 : boards[index].flow.setAside))
        summary.claimed = UInt64(counts.claimed)
        summary.complete = UInt64(counts.complete)
        summary.trashed = UInt64(counts.trashed)
        let flow = boards[index].flow
        summary.flow.groups = UInt64(flow.groups)
        summary.flow.schedules = UInt64(flow.schedules)
        summary.flow.limited = UInt64(min(limitedCount(on: index), ready))
        summary.flow.dependent = UInt64(flow.dependent)
        summary.flow.suspended = UInt64(flow.suspended)
        summary.flow.held = UInt64(flow.held)
        guard ready > 0, !isAtSharedLimit(index) else { return summary }
        for priority in JobPriority.allCases {
            var left = Self.maxExaminedForAge
            _ = groups.earliestTurn(on: index, priority) { least in
                groups.firstTurn(like: least, named: nil) { turn in
                    if let slot = next(in: turn.group, priority, named: nil) {
                        summary.readySince = min(summary.readySince ?? slots[slot].readySince, slots[slot].readySince)
                    }
                    left -= 1
                    return left <= 0
                }
            }
            var walk = JobWalk(lanes[lane(index, priority)].ready, after: 0, wanted: true)
            for _ in 0..<Self.maxExaminedForAge {
                guard let next = walk.take() else { break }
                let job = slots[next.slot]
                // The rest were posted even later, so none of them has waited longer.
                if let longest = summary.readySince, job.createdOn >= longest { break }
                summary.readySince = min(summary.readySince ?? job.readySince, job.readySince)
            }
        }
        return summary
    }
}

extension [(name: String, index: BoardIndex)] {
    /// Where a name belongs in an array that is sorted by name.
    fileprivate func position(of name: String) -> Int {
        var low = 0
        var high = count
        while low < high {
            let middle = (low + high) / 2
            if self[middle].name < name { low = middle + 1 } else { high = middle }
        }
        return low
    }
}
