package import BoardRules

// The encoding of a job's parents, and of a finished job.

extension ByteWriter {
    mutating func parents(_ parents: JobParents) {
        let batch = parents.batch
        varint(
            flag(parents.poster != nil, 0) | flag(batch != nil, 1) | flag(batch?.through != nil, 2)
                | flag(batch?.isUncertain == true, 3))
        varint(UInt64(parents.jobs.count))
        for job in parents.jobs { parent(job) }
        if let poster = parents.poster { parent(poster) }
        guard let batch else { return }
        string(batch.group)
        for number in [batch.series, batch.after, batch.restoredAt] { varint(number) }
        if let through = batch.through { varint(through) }
    }

    private mutating func parent(_ job: JobExtras.Dependency) {
        jobID(job.id)
        varint(job.position)
    }

    mutating func earlierRun(_ run: EarlierRun) {
        varint(flag(run.hasOtherContent, 0) | flag(run.completion != nil, 1))
        varint(run.position)
        guard let completion = run.completion else { return }
        timestamp(completion.createdOn)
        timestamp(completion.completedOn)
        varint(UInt64(completion.resultBytes))
    }

    package mutating func part(_ part: BatchPart) {
        varint(part.series)
        varint(part.number)
    }

    package mutating func finished(_ finished: FinishedJob) {
        varint(finished.consumed)
        job(finished.job)
    }
}

extension ByteReader {
    mutating func parents() throws(WireError) -> JobParents {
        let flags = try flags(known: 0b1111)
        guard flags.has(1) || flags & 0b1100 == 0 else { throw WireError("a field for no batch") }
        var parents = JobParents()
        for _ in 0..<(try count(minimumSize: 17, maximum: RequestBounds.dependencies)) { parents.jobs.append(try parent()) }
        if flags.has(0) { parents.poster = try parent() }
        guard flags.has(1) else { return parents }
        var batch = BatchRange(group: try name())
        batch.series = try varint()
        batch.after = try varint()
        batch.restoredAt = try varint()
        batch.through = try flags.has(2) ? varint() : nil
        batch.isUncertain = flags.has(3)
        parents.batch = batch
        return parents
    }

    private mutating func parent() throws(WireError) -> JobExtras.Dependency {
        JobExtras.Dependency(id: try jobID(), position: try varint())
    }

    mutating func earlierRun() throws(WireError) -> EarlierRun {
        let flags = try flags(known: 0b11)
        let position = try varint()
        var completion: EarlierRun.Completion?
        if flags.has(1) {
            completion = .init(createdOn: try timestamp(), completedOn: try timestamp(), resultBytes: try varint32())
        }
        return EarlierRun(position: position, hasOtherContent: flags.has(0), completion: completion)
    }

    package mutating func part() throws(WireError) -> BatchPart { BatchPart(series: try varint(), number: try varint()) }

    package mutating func finished() throws(WireError) -> FinishedJob {
        let consumed = try varint()
        return FinishedJob(try job(), consumed: consumed)
    }
}
