/// Recounts from the jobs which complete ones are remembered, and what keeps them.
extension InvariantChecker {
    func checkCompleted(_ special: [Slot]) throws(BrokenInvariant) {
        try require(!machine.completed.isOver(machine.limits.sharedRetention), "too many complete jobs are remembered")
        var remembered = 0
        var shared = CompletedLimits()
        for index in boards.indices {
            let memory = boards[index].completed
            let pinned = boards[index].pinned
            try check(memory, of: index, isPinned: false)
            try check(pinned, of: index, isPinned: true)
            remembered += memory.count + pinned.count
            if !memory.isOwn {
                shared.jobs = shared.jobs + memory.count
                shared.bytes = shared.bytes + memory.bytes
            }
        }
        try require(
            shared.jobs == machine.completed.count && shared.bytes == machine.completed.bytes,
            "the shared totals differ from a recount")
        try require(boards.reduce(0) { $0 + $1.pinned.bytes } == boards.pinnedBytes, "the pinned bytes differ from a recount")
        let complete = special.count { slots[$0].state == .complete }
        try require(complete == remembered, "a complete job is not in the list of remembered ones")
        try checkMovedResults(special)
    }

    private func checkMovedResults(_ special: [Slot]) throws(BrokenInvariant) {
        var bytes = 0
        for slot in special where slots[slot].movedResultBytes > 0 {
            let job = slots[slot]
            let isPossible = machine.format.has(.movedResults) && job.state == .complete && job.rare?.values.result == nil
            try require(isPossible, "the result of \(job.id) can't have moved")
            bytes += job.movedResultBytes
        }
        try require(bytes == slots.movedResultBytes, "the bytes of the moved results differ from a recount")
    }

    private func check(_ memory: CompletedMemory, of board: BoardIndex, isPinned: Bool) throws(BrokenInvariant) {
        var bytes = 0
        var last = Int64.min
        let entries = memory.entries.all
        for entry in entries {
            let record = slots[entry.slot]
            try require(record.state == .complete, "\(record.id) is remembered and not complete")
            try require(record.board == board && record.has(.isPinned) == isPinned, "\(record.id) is in the wrong memory")
            let time = record.lastModified.milliseconds
            try require(entry == slots.completedEntry(entry.slot) && time >= last, "the remembered jobs are out of order")
            bytes += Int(slots.completedEntry(entry.slot).cost)
            last = time
        }
        try require(memory.bytes == bytes, "the bytes of the remembered jobs differ from a recount")
        try require(Set(entries.map(\.slot)).count == memory.count, "a complete job is remembered twice")
    }

    func checkParentIndex(_ special: [Slot]) throws(BrokenInvariant) {
        try machine.parentIndex.check(against: special, in: slots)
        for slot in special where slots[slot].extras != nil {
            let mayBeCancelled = slots[slot].state == .trashed && machine.format.has(.carefulRestores)
            try require(!slots[slot].has(.isCancelled) || mayBeCancelled, "\(slots[slot].id) is cancelled outside the trash")
            if isWhole, slots[slot].has(.isPinned) { try checkWillBeReleased(slot) }
            guard slots[slot].hasPins, let range = slots[slot].extras?.values.parents?.batch, range.through == nil else {
                continue
            }
            try require(machine.batch(awaitedBy: slot) != nil, "the batch that \(slots[slot].id) waits for is not counted")
        }
        var areRight = true
        machine.batches.records.forEach { key, batch in
            areRight = areRight && (batch.idleSince == nil) == (groups.find(key.name, on: key.board) != nil)
            areRight = areRight && machine.batches.idleCount(on: key.board) <= machine.limits.idleBatches
        }
        try require(areRight, "a batch is idle although its group exists, or the reverse, or too many are")
        try machine.deferred.check(marked: boards.indices.filter { boards[$0].hasDeferredWork })
    }

    /// No job stays pinned without a dependant that needs it.
    private func checkWillBeReleased(_ slot: Slot) throws(BrokenInvariant) {
        func release(of source: DependencySource) -> DeferredWork? {
            machine.deferred.work(like: DeferredWork(source, .release, on: slots[slot].board))
        }
        if machine.parentIndex.isNeeded(slots[slot], most: .max) || release(of: .job(slots[slot].position)) != nil { return }
        if machine.calls.caller(thatNeeds: slots[slot].position, format: machine.format) != nil { return }
        if let part = slots[slot].extras?.values.part, let work = release(of: .group(part.series)) {
            if work.cursor < part.number, part.number <= work.end { return }
        }
        throw BrokenInvariant("\(slots[slot].id) would stay pinned forever")
    }
}
