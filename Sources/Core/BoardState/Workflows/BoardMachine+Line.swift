/// Ready jobs are kept by rank, and then by turn. While there is plenty of room, claims go by turn alone, so that busy workflows
/// can't starve other jobs.
extension BoardMachine {
    /// The most names of a group whose jobs are compared.
    private static var maxComparedNames: Int { 64 }

    /// The job that a claim gets. `first`: its choice by rank, which has one.
    func job(for want: ClaimNext, insteadOf first: Slot) -> Slot {
        let (board, priority) = (slots[first].board, slots[first].priority)
        guard !goesByRank(want, on: board) else { return first }
        let paused = boards[board].policy?.unclaimableNames ?? []
        var heads: [Slot] = [first]
        if let index = group(of: first) {
            guard !groups[index].isFIFO else { return first }
            let names: [String] = want.isByName ? want.queues.compactMap(\.self) : readyNames(in: index, priority)
            for name in names where !paused.contains(name) {
                let key = GroupQueue.Key(hashedName: HashedText(name), group: index, priority: priority)
                heads += groups.queue(key)?.jobs?.firstOfEachRank(priority) ?? []
            }
        } else if want.isByName {
            for case let name? in want.queues where !paused.contains(name) {
                heads += boards[board].names?.names[HashedText(name)]?.firstOfEachRank(priority) ?? []
            }
        } else if let unpaused = boards[board].unpaused {
            heads += unpaused.names[HashedText(NameIndex.unpausedName)]?.firstOfEachRank(priority) ?? []
        } else {
            let order = lanes[lane(board, priority)].ready
            heads += JobRecord.firstOfEachRank { place in
                var location = order.location(after: place)
                return order.element(from: &location).map { ($0.position, $0.slot) }
            }
        }
        return heads.min { slots[$0].turn < slots[$1].turn } ?? first
    }

    /// How many ready jobs without a group come before this one, and whether the number is exact.
    func countBefore(_ slot: Slot) -> (count: Int, isExact: Bool) {
        let (job, order) = (slots[slot], lanes[lane(of: slot)].ready)
        func count(through place: UInt64) -> (count: Int, isExact: Bool) {
            order.count(before: order.location(after: place), pages: limits.pageScan)
        }
        guard boards[job.board].bytes.ranked > 0, !mayFillQuota(on: job.board) else { return count(through: job.place - 1) }
        var (sum, isExact) = (0, true)
        for rank in 0...JobRecord.highestRank {
            let through = count(through: JobRecord.place(rank: rank, turn: job.turn - 1))
            sum += through.count - count(through: JobRecord.place(rank: rank, turn: 0)).count
            isExact = isExact && through.isExact
        }
        return (sum, isExact)
    }

    func goesByRank(_ want: ClaimNext, on board: BoardIndex) -> Bool { want.prefersRanks || mayFillQuota(on: board) }

    /// Whether the board's quota would be full if its workflows grew to three times their size.
    private func mayFillQuota(on board: BoardIndex) -> Bool {
        guard let settings = boards[board].policy?.settings else { return false }
        let (counts, bytes, awaited) = (boards[board].counts, boards[board].bytes, ranked.awaited[board] ?? AwaitedJobs())
        return counts.unclaimed + counts.claimed + 2 * (awaited.ready + awaited.claimed) >= settings.maxJobs ?? .max
            || bytes.all + 2 * bytes.ranked >= settings.maxBytes ?? .max
    }

    private func readyNames(in index: GroupIndex, _ priority: JobPriority) -> [String] {
        var names: [String] = []
        _ = groups[index].heads?.first(priority) { head in
            names.append(slots.name(of: head.slot))
            return names.count == Self.maxComparedNames
        }
        return names
    }
}

extension NamedJobs {
    fileprivate func firstOfEachRank(_ priority: JobPriority) -> [Slot] {
        guard case .several(let pages) = self else { return first(priority).map { [$0.slot] } ?? [] }
        return JobRecord.firstOfEachRank { place in
            var location = pages.location(after: NamedEntry(position: place, slot: .nowhere, priority: priority))
            return pages.element(from: &location).flatMap { $0.priority == priority ? ($0.position, $0.slot) : nil }
        }
    }
}

extension JobRecord {
    /// `next` gives the first job of an order after a place.
    fileprivate static func firstOfEachRank(_ next: (UInt64) -> (place: UInt64, slot: Slot)?) -> [Slot] {
        var (found, after) = ([] as [Slot], 0 as UInt64)
        while let (place, slot) = next(after) {
            found.append(slot)
            guard place < Self.place(rank: 0, turn: 0) else { break }
            after = place | turnMask
        }
        return found
    }
}
