/// Which ready job is next in line.
///
/// Ready jobs are kept by rank, and then by turn (`JobRecord.place`). While there is plenty of room, claims go by turn alone, so
/// that busy workflows can't starve other jobs: a mail that was posted before a workflow's child then goes first, although it
/// has a lower rank. The job with the earliest turn is found by comparing the first job of each rank.
extension RankedJobs {
    /// The most names of a group whose jobs are compared.
    private static var maxComparedNames: Int { 64 }

    /// Whether higher ranks go first, since the leader is short of memory or the board of room in its quota.
    func goesByRank(_ want: ClaimNext, on board: Board, at index: BoardIndex) -> Bool {
        want.prefersRanks || mayFillQuota(of: board, at: index)
    }

    /// The job that a claim gets. `first`: the job that it would get by rank, whose rank is above 0. `board`, `ready`: that job's
    /// board, and the ready jobs of its lane.
    func job(
        for want: ClaimNext, insteadOf first: Slot, on board: Board, ready: JobOrder, slots: JobSlots, groups: GroupTable
    ) -> Slot {
        let priority = slots[first].priority
        guard !goesByRank(want, on: board, at: slots[first].board) else { return first }
        let paused = board.policy?.unclaimableNames ?? []
        var heads: [Slot] = [first]
        if slots[first].extras?.values.group != nil {
            let index = groups.index(ofJob: first)
            guard !groups[index].isFIFO else { return first }
            let names: [String] =
                want.isByName ? want.queues.compactMap(\.self) : Self.names(of: groups[index].heads, priority, in: slots)
            for name in names where !paused.contains(name) {
                let key = GroupQueue.Key(hashedName: HashedText(name), group: index, priority: priority)
                heads += groups.queue(key)?.jobs?.firstOfEachRank(priority) ?? []
            }
        } else if want.isByName {
            for case let name? in want.queues where !paused.contains(name) {
                heads += board.names?.names[HashedText(name)]?.firstOfEachRank(priority) ?? []
            }
        } else if let unpaused = board.unpaused {
            heads += unpaused.names[HashedText(NameIndex.unpausedName)]?.firstOfEachRank(priority) ?? []
        } else {
            heads += JobRecord.firstOfEachRank { place in
                var location = ready.location(after: place)
                return ready.element(from: &location).map { ($0.position, $0.slot) }
            }
        }
        return heads.min { slots[$0].turn < slots[$1].turn } ?? first
    }

    /// How many of the ready jobs of a lane come before a job, and whether the number is exact. Each count ends after `pages`.
    func count(before job: JobRecord, on board: Board, ready: JobOrder, pages: Int) -> (count: Int, isExact: Bool) {
        func count(through place: UInt64) -> (count: Int, isExact: Bool) {
            ready.count(before: ready.location(after: place), pages: pages)
        }
        guard board.bytes.ranked > 0, !mayFillQuota(of: board, at: job.board) else { return count(through: job.place - 1) }
        var sum = 0
        var isExact = true
        for rank in 0...JobRecord.highestRank {
            let through = count(through: JobRecord.place(rank: rank, turn: job.turn - 1))
            sum += through.count - count(through: JobRecord.place(rank: rank, turn: 0)).count
            isExact = isExact && through.isExact
        }
        return (sum, isExact)
    }

    /// Whether the board's quota would be full if its workflows grew to three times their size.
    private func mayFillQuota(of board: Board, at index: BoardIndex) -> Bool {
        guard let settings = board.policy?.settings else { return false }
        let awaited = awaitedJobs(on: index)
        return board.counts.unclaimed + board.counts.claimed + 2 * (awaited.ready + awaited.claimed) >= settings.maxJobs ?? .max
            || board.bytes.all + 2 * board.bytes.ranked >= settings.maxBytes ?? .max
    }

    /// The names under which a group has ready jobs. `heads`: the first job of each of its queues.
    private static func names(of heads: NamedJobs?, _ priority: JobPriority, in slots: JobSlots) -> [String] {
        var names: [String] = []
        _ = heads?.first(priority) { head in
            names.append(slots.name(of: head.slot))
            return names.count == maxComparedNames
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
        var found = [] as [Slot]
        var after = 0 as UInt64
        while let (place, slot) = next(after) {
            found.append(slot)
            guard place < Self.place(rank: 0, turn: 0) else { break }
            after = place | turnMask
        }
        return found
    }
}
