import DequeModule

/// A part of the state that formats 3 to 7 have added. The `ParentIndex` follows from the jobs.
package enum SavedResult: Sendable, Equatable {
    /// `board`: the number of the board in the snapshot, or the highest number for a board that was removed.
    case batch(board: UInt32, group: String, Batch)
    case losses(board: UInt32, BatchLosses)
    /// A group that has yet to get its board's new policy.
    case formerRule(board: UInt32, group: String, GroupRule?)
    /// Left out if all are 0.
    case positions(ofOldFormats: UInt64, storedAfter: UInt64, floor: Int64)
    case deletions(board: String, floor: Int64)
    case tombstone(board: String, Tombstone)
    case archive(ArchivePart, ArchivePlan)
    /// A bulk purge that is going through the archive.
    case storedPurge(operation: UInt64, position: UInt64)
    /// The parts of the `PurgeLedger`. Its start is left out if it is 0.
    case ledger(start: UInt64)
    case unlistedPurges(board: String, Range<UInt64>)
    case listedPurge(PurgeLedger.Purge)
    /// Left out if all are 0.
    case output(OutputCounters)
    /// Only the jobs that were posted later pass anything on. Left out if it is 0.
    case heirs(after: UInt64)
}

extension BoardMachine {
    /// `order`: the indexes of the boards by name. `numbers`: the reverse.
    func savedResults(of order: [BoardIndex], _ numbers: [BoardIndex: UInt32]) -> [SavedResult] {
        var counted: [(key: GroupKey, batch: Batch)] = []
        batches.records.forEach { counted.append(($0, $1)) }
        var parts: [SavedResult] = counted.sorted { $0.batch.series < $1.batch.series }.map {
            .batch(board: numbers[$0.key.board] ?? .max, group: $0.key.name, $0.batch)
        }
        for (number, board) in zip(UInt32(0)..., order) {
            if let losses = batches.losses[board] { parts.append(.losses(board: number, losses)) }
            guard deferred.work(like: DeferredWork(.whole, .regroup, on: board)) != nil else { continue }
            for entry in groups.names.on(board) {
                guard groups[entry.index].limits.rule?.value != rule(for: entry.name, on: board)?.value else { continue }
                parts.append(.formerRule(board: number, group: entry.name, groups[entry.index].limits.rule?.value))
            }
        }
        if lastPositionOfOldFormats > 0 || deletions.storedAfter > 0 || deletions.floor > 0 {
            parts.append(
                .positions(ofOldFormats: lastPositionOfOldFormats, storedAfter: deletions.storedAfter, floor: deletions.floor))
        }
        for (name, record) in deletions.boards.sorted(by: { $0.key < $1.key }) {
            parts += [.deletions(board: name, floor: record.floor)] + record.tombstones.map { .tombstone(board: name, $0) }
        }
        parts += ArchivePart.allCases.compactMap { part in archive[part].map { .archive(part, $0) } }
        parts += bulk.all.compactMap { purge in bulk.inArchive[purge.id].map { .storedPurge(operation: purge.id, position: $0) } }
        if purges.start > 0 { parts.append(.ledger(start: purges.start)) }
        parts += purges.unlisted.sorted { $0.key < $1.key }.map { .unlistedPurges(board: $0.key, $0.value) }
        parts += purges.purges.map { .listedPurge($0) }
        if lastPositionWithoutHeirs > 0 { parts.append(.heirs(after: lastPositionWithoutHeirs)) }
        return conversations.counters == OutputCounters() ? parts : parts + [.output(conversations.counters)]
    }
}

extension BoardRestorer {
    mutating func add(_ part: SavedResult) throws(BrokenInvariant) {
        try require(machine.format.has(.parents), "the snapshot has a part of a later format")
        let last = machine.lastPosition
        let times = 0...machine.now.milliseconds
        switch part {
        case .batch(let number, let name, let batch):
            let isShelved = number == .max && machine.format.has(.batchesOfRemovedBoards)
            let key = isShelved ? BatchTable.key(ofShelved: name) : GroupKey(board: try board(number), name: name)
            try require(machine.batches[key] == nil && batch.series > lastSeries, "the batch of group \(name) is out of order")
            lastSeries = batch.series
            let isCounted = batch.series >> 1 <= last && batch.after <= batch.posted && batch.posted <= last
            let mostSuccesses = machine.format.has(.groupSuccesses) ? last : 0
            try require(batch.successes <= mostSuccesses, "group \(name) has too many successes")
            try require(isCounted && times.contains(batch.idleSince ?? 0), "group \(name) has an impossible batch")
            try require(name.utf8.count <= machine.limits.groupBytes, "a batch has a name that is too long")
            machine.batches[key] = batch
        case .losses(let number, let losses):
            try require(times.contains(losses.open) && times.contains(losses.any), "a batch was lost at an impossible time")
            machine.batches.losses[try board(number)] = losses
        case .formerRule(let number, let name, let rule):
            guard let index = machine.groups.find(name, on: try board(number)) else {
                throw BrokenInvariant("a rule without a group")
            }
            try check(rule.map { [$0] } ?? [], of: machine.boards[try board(number)].name)
            machine.groups.setRule(rule.map(Group.Rule.init), of: index)
        case .positions(let old, let stored, let floor):
            try require(old <= last && stored <= last && times.contains(floor), "format 3 began at an impossible time")
            machine.lastPositionOfOldFormats = old
            machine.deletions.storedAfter = stored
            machine.deletions.floor = floor
        case .deletions(let name, let floor):
            try require(machine.deletions.boards[name] == nil && times.contains(floor), "the deletions of \(name) are impossible")
            try require(machine.deletions.boards.count < machine.limits.boards, "too many boards have deletions")
            try require(name.utf8.count <= machine.limits.boardNameBytes, "deletions have a board's name that is too long")
            machine.deletions.raiseFloor(of: name, to: floor, maxBoards: .max)
        case .tombstone(let name, let stone):
            let count = machine.deletions.boards[name]?.tombstones.count ?? .max
            try require(
                count < machine.limits.tombstones && times.contains(stone.completedOn ?? 0), "a tombstone is out of place")
            machine.deletions.insert(stone, on: name)
        case .archive(let part, let plan):
            let fits = machine.hasArchive && machine.archive[part] == nil && plan.isPossible(before: last + 1)
            try require(fits && (machine.format.has(.purgeLedger) || !plan.needsFormatFive), "the archive has an impossible plan")
            machine.archive[part] = plan
        case .storedPurge(let id, let position):
            let runs = machine.bulk[id].map { $0.isRunning && $0.request.purgesComplete } ?? false
            let isNew = machine.hasArchive && machine.bulk.inArchive[id] == nil
            try require(runs && isNew && position >= 1 && position <= id, "bulk operation \(id) can't be in the archive")
            machine.bulk.inArchive[id] = position
        case .ledger(let start):
            try requireInLedger(start > 0 && start <= last + 2 && machine.purges.start == 0, on: "")
            machine.purges.start = start
        case .unlistedPurges(let name, let positions):
            let isNew = machine.purges.unlisted[name] == nil && machine.purges.unlisted.count <= PurgeLedger.maxBoards
            try requireInLedger(isNew && !positions.isEmpty && positions.upperBound <= last + 2, on: name)
            machine.purges.unlisted[name] = positions
        case .listedPurge(let purge):
            let count = machine.purges.purges.count
            let previous = machine.purges.purges.last?.position ?? 0
            let isInOrder = purge.position >= max(previous, purge.before) && purge.position <= last + 1
            try requireInLedger(isInOrder && count < machine.limits.listedPurges, on: purge.board)
            machine.purges.add(purge, limit: .max)
            try requireInLedger(machine.purges.purges.count > count, on: purge.board)
        case .output(let counters):
            let isPossible = counters.last <= 1 << 62 && counters.droppedThrough <= counters.last
            let isPast = times.contains(counters.droppedJobsEndedBy.milliseconds)
            try require(machine.format.has(.conversations) && isPossible && isPast, "the counters of the output are impossible")
            machine.conversations.counters = counters
        case .heirs(let position):
            try require(machine.format.has(.inheritance) && position <= last, "format 7 began at an impossible position")
            machine.lastPositionWithoutHeirs = position
        }
    }

    private func requireInLedger(_ condition: Bool, on board: String) throws(BrokenInvariant) {
        let fits = machine.format.has(.purgeLedger) && board.utf8.count <= machine.limits.boardNameBytes
        try require(condition && fits, "the list of purges is impossible")
    }

    /// Checks what format 3 has added to the extras of a job.
    func checkParents(of job: Job) throws(BrokenInvariant) {
        guard let values = job.extras?.values else { return }
        let isPlain = values.maxRunMilliseconds == nil && values.checkpoint == nil && values.parents == nil && values.part == nil
        try require(isPlain && values.marks.isEmpty || machine.format.has(.parents), "\(job.id) is of a later format")
        try require(
            values.checkpoint?.count ?? 0 <= machine.limits.checkpointBytes, "\(job.id) has a checkpoint that is too long")
        let runs = job.state == .claimed && values.maxRunMilliseconds != nil
        try require((values.runUntil != nil) == runs, "\(job.id): its time limit and its state differ")
        let mayBeLast = job.state == .claimed && machine.format.has(.atMostOnce)
        try require(!job.isInLastClaim || mayBeLast, "\(job.id) has an impossible last claim")
        try require(!values.marks.contains(.isPinned) || job.state == .complete, "\(job.id) is pinned and not complete")
        try require(!values.marks.contains(.hasLostPins) || job.state == .trashed, "\(job.id) has lost its pins too early")
        let mayBeCancelled = job.state == .trashed && machine.format.has(.carefulRestores)
        try require(!values.marks.contains(.isCancelled) || mayBeCancelled, "\(job.id) has an impossible cancel")
        if let part = values.part {
            let before = BatchPart(series: part.series, number: part.number &- 1)
            let isPossible = part.number >= 1 && part.number <= machine.lastPosition && part.series >> 1 <= job.position
            try require(isPossible && machine.parentIndex.part(after: before)?.part != part, "\(job.id) has an impossible number")
        }
        guard let parents = values.parents else { return }
        let positions = parents.jobs.map(\.position) + [parents.poster?.position ?? 1, (parents.batch?.series ?? 0) >> 1 | 1]
        try require(positions.allSatisfy { $0 >= 1 && $0 <= job.position | 1 }, "\(job.id) has a parent that is younger")
        try require(
            (parents.batch.map { $0.through == nil } ?? false) == (values.afterGroup != nil) || parents.batch == nil,
            "\(job.id): bad batch")
    }
}

extension Mixer {
    mutating func combine(_ part: SavedResult) {
        switch part {
        case .batch(let board, let name, let batch):
            combine(UInt64(board) << 2 | (batch.isClosed ? 2 : 0) | (batch.isUncertain ? 1 : 0))
            combine(name)
            for number in [batch.series, batch.after, batch.posted, batch.lastPurged, batch.lastPurgedFailure] { combine(number) }
            combine(batch.idleSince.map(JobTimestamp.init))
            if batch.successes > 0 { combine(batch.successes) }
        case .losses(let board, let losses):
            for number in [Int64(board), losses.open, losses.any] { combine(UInt64(bitPattern: number)) }
        case .formerRule(let board, let name, let rule):
            combine(UInt64(board))
            combine(name)
            if let rule { combine(rule) }
        case .positions(let old, let stored, let floor):
            for number in [old, stored, UInt64(bitPattern: floor)] { combine(number) }
        case .deletions(let board, let floor):
            combine(board)
            combine(UInt64(bitPattern: floor))
        case .tombstone(_, let stone):
            combine(stone.job)
            for number in [stone.position, stone.part?.series, stone.part?.number] { combine(number) }
            combine(stone.completedOn.map(JobTimestamp.init))
        case .storedPurge(let id, let position): for number in [id, position] { combine(number) }
        case .archive(let part, let plan):
            for number in [UInt64(part.rawValue), plan.first, UInt64(plan.limits.count)] { combine(number) }
            for limits in plan.limits { for number in [limits.node, limits.bytes, limits.age] { combine(number) } }
            for range in plan.lost.ranges { for number in [range.lowerBound, range.upperBound] { combine(number) } }
            for range in plan.acknowledged.ranges { for number in [range.lowerBound, range.upperBound] { combine(number) } }
            if plan.erased > 0 { combine(plan.erased) }
        case .output(let counters):
            for number in [counters.last, counters.droppedThrough] { combine(number) }
            combine(counters.droppedJobsEndedBy)
        case .ledger(let position), .heirs(let position): combine(position)
        case .unlistedPurges(let board, let positions):
            combine(board)
            for number in [positions.lowerBound, positions.upperBound] { combine(number) }
        case .listedPurge(let purge):
            combine(purge.board)
            combine(purge.job)
            for number in [purge.before, purge.position] { combine(number) }
        }
    }

    /// What the board has added to a job's extras. It adds nothing for a job of an old format.
    mutating func combineState(of extras: JobExtras) {
        let values = extras.values
        if let end = values.runUntil { combine(end) }
        if let checkpoint = values.checkpoint { combine(checkpoint) }
        if let part = values.part { for number in [part.series, part.number] { combine(number) } }
        if !values.marks.isEmpty { combine(UInt64(values.marks.rawValue)) }
        if let workflow = values.workflow { combine(workflow) }
        if let older = values.olderVersions {
            for job in older.jobs { combine(job.position) }
            combine(older.nextCheck)
        }
        guard let parents = values.parents else { return }
        for parent in parents.jobs.map(Optional.some) + [parents.poster] {
            combine(parent?.position)
            if let parent { combine(parent.id) }
        }
        guard let range = parents.batch else { return }
        combine(range.group)
        for number in [range.series, range.after, range.through, range.restoredAt, range.isUncertain ? 1 : 0] { combine(number) }
    }
}
