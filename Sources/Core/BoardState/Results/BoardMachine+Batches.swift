/// What a new job is posted after, and the batches of groups.
extension BoardMachine {
    /// By the ids of a post's jobs that are not added because another job holds their key: their place in the post, and that job.
    /// Its position is 0 unless it is gone.
    typealias KeyHolders = [JobID: (index: Int, job: JobExtras.Dependency)]

    func keyHolders(_ steps: [PostStep], _ jobs: [NewJob], on board: String) -> KeyHolders {
        guard format.has(.afterKeyHolders), !steps.allSatisfy(\.isNew), jobs.contains(where: { !$0.after.isEmpty }) else {
            return [:]
        }
        var holders: KeyHolders = [:]
        for (index, id) in ids(after: steps, jobs, on: board).enumerated() where id != jobs[index].id {
            var position: UInt64 = 0
            if case .gone = steps[index] {
                let gone = goneHolder(of: jobs[index].key, on: board)
                guard gone.state == .complete else { continue }
                position = gone.position
            }
            if holders[jobs[index].id] == nil {
                holders[jobs[index].id] = (index, JobExtras.Dependency(id: id, position: position))
            }
        }
        return holders
    }

    /// A job of `after` that the leader has found on its disk.
    func finishedParent(_ id: JobID, of job: NewJob) -> JobExtras.Dependency? {
        job.extras?.values.parents?.jobs.first { $0.id == id && $0.position >= 1 && $0.position <= lastPosition }
    }

    /// The extras of a job that is posted now. It waits only for the dependencies that are not met yet.
    mutating func extras(of new: NewJob, on board: BoardIndex, poster: Slot?, _ holders: KeyHolders) -> JobExtras? {
        var values = new.extras?.values ?? JobExtras.Values()
        var parents = JobParents()
        values.after = []
        values.maxDelayMilliseconds = nil
        values.parents = nil
        values.inheritsNothing = false
        for named in new.after {
            // A holder that comes later in the post has no position yet.
            let holder = (holders[named]?.job).flatMap { $0.position > 0 || slots.find($0.id, on: board) != nil ? $0 : nil }
            let id = holder?.id ?? named
            guard !parents.jobs.contains(where: { $0.id == id }) else { continue }
            let slot = slots.find(id, on: board)
            let known = slot.map { JobExtras.Dependency(id: id, position: slots[$0].position) }
            guard let parent = known ?? holder ?? finishedParent(id, of: new) else { continue }
            parents.jobs.append(parent)
            if let slot, slots[slot].state != .complete { values.after.append(parent) }
        }
        let awaited = values.afterGroup
        if let awaited, fate(ofGroup: awaited, on: board) == .complete { values.afterGroup = nil }
        if !values.isWaiting { values.afterFailed = .trash }
        guard format.has(.parents) else { return JobExtras(values) }
        for case let group? in [awaited, values.group] {
            batches.unshelve(GroupKey(board: board, name: group), ofBoard: boards[board].name, at: now, most: limits.idleBatches)
        }
        parents.batch = awaited.map { range(of: GroupKey(board: board, name: $0), isMet: values.afterGroup == nil) }
        parents.poster = poster.map { JobExtras.Dependency(id: slots[$0].id, position: slots[$0].position) }
        if parents != JobParents() { values.parents = parents }
        values.part = values.ownGroup.map { nextPart(of: GroupKey(board: board, name: $0)) }
        if values.isGroupInherited, let group = values.group { keepBatch(of: GroupKey(board: board, name: group)) }
        return JobExtras(values)
    }

    /// To be called before the next event creates a group without giving it a part.
    mutating func keepBatch(of key: GroupKey) {
        guard groups.find(key.name, on: key.board) == nil else { return }
        batches.unshelve(key, ofBoard: boards[key.board].name, at: now, most: limits.idleBatches)
        var batch = batches[key] ?? newBatch(key, series: (lastPosition + 1) << 1)
        batch.idleSince = nil
        batches[key] = batch
    }

    /// A group that exists without a count is from before format 3.
    private func newBatch(_ key: GroupKey, series: UInt64) -> Batch {
        var batch = Batch(series: series)
        batch.isUncertain =
            groups.find(key.name, on: key.board) != nil || batches.mayHaveLost(on: key.board, isOpen: true, at: now)
        return batch
    }

    private mutating func nextPart(of key: GroupKey) -> BatchPart {
        var batch = batches[key] ?? newBatch(key, series: (lastPosition + 1) << 1)
        if batch.isClosed {
            batch.after = batch.posted
            batch.isClosed = false
            batch.isUncertain = false
        }
        batch.posted = batch.posted + 1
        batch.idleSince = nil
        batches[key] = batch
        return BatchPart(series: batch.series, number: batch.posted)
    }

    private mutating func range(of key: GroupKey, isMet: Bool) -> BatchRange {
        var range = BatchRange(group: key.name)
        let isGroup = groups.find(key.name, on: key.board) != nil
        // An odd series, since the same job may begin that of its own group.
        guard var batch = batches[key] ?? (isGroup ? newBatch(key, series: (lastPosition + 1) << 1 | 1) : nil) else {
            range.through = 0
            range.isUncertain = batches.mayHaveLost(on: key.board, isOpen: false, at: now)
            return range
        }
        range.series = batch.series
        range.after = batch.after
        range.isUncertain = batch.isUncertain
        if isMet {
            range.through = batch.posted
            batch.isClosed = true
        }
        batches[key] = batch
        return range
    }

    /// The count of the group that a job was posted after.
    func batch(awaitedBy slot: Slot) -> (key: GroupKey, batch: Batch)? {
        guard let range = slots[slot].extras?.values.parents?.batch else { return nil }
        let key = GroupKey(board: slots[slot].board, name: range.group)
        return batches[key].flatMap { $0.series == range.series ? (key, $0) : nil }
    }

    /// Whether one of the parts that a job was posted after has failed for good.
    func hasLostPart(_ slot: Slot) -> Bool {
        guard let range = slots[slot].extras?.values.parents?.batch, let batch = batch(awaitedBy: slot)?.batch else {
            return false
        }
        return batch.lastPurged > range.after && batch.lastPurgedFailure > range.restoredAt
    }

    /// The job has seen its group empty. It ends only its own batch, since a later one may still get parts.
    mutating func closeBatch(of slot: Slot) {
        let start = slots[slot].extras?.values.parents?.batch?.after
        if let (key, batch) = batch(awaitedBy: slot), !batch.isClosed, batch.after == start { batches[key]?.isClosed = true }
    }

    /// The job stops waiting for its group, so it is now known which parts are its parents.
    mutating func endBatch(of slot: Slot) {
        guard let last = batch(awaitedBy: slot)?.batch.posted else { return }
        closeBatch(of: slot)
        parentIndex.closeRange(of: slots[slot], in: slot, at: last)
        changeExtras(of: slot) { $0.parents?.batch?.through = last }
    }

    /// A part is purged from the trash.
    mutating func losePart(_ slot: Slot) {
        guard let name = slots[slot].extras?.values.group, let part = slots[slot].extras?.values.part else { return }
        let key = GroupKey(board: slots[slot].board, name: name)
        guard var batch = batches[key], batch.series == part.series else { return }
        batch.lastPurged = max(batch.lastPurged, part.number)
        batch.lastPurgedFailure = max(batch.lastPurgedFailure, slots[slot].lastEvent)
        batches[key] = batch
    }
}
