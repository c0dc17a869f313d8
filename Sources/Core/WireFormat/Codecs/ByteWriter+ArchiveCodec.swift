package import BoardRules

// The encoding of the archive's plans and records. See `Docs/Formats/Archive.md`.

extension ByteWriter {
    package mutating func archivePlan(_ plan: ArchivePlan, of part: ArchivePart) {
        u8(part.rawValue)
        varint(plan.first)
        positions(plan.lost)
        varint(UInt64(plan.limits.count))
        for limits in plan.limits { for number in [limits.node, limits.bytes, limits.age] { varint(number) } }
    }

    package mutating func positions(_ range: Range<UInt64>) {
        varint(range.lowerBound)
        varint(range.upperBound - range.lowerBound)
    }

    package mutating func positions(_ set: RangeSet<UInt64>) {
        varint(UInt64(set.ranges.count))
        for range in set.ranges { positions(range) }
    }

    mutating func storedPurgeStep(_ step: StoredPurgeStep) {
        varint(step.operation)
        positions(step.positions)
        varint(UInt64(step.jobs.count))
        for job in step.jobs { finished(job) }
    }

    /// A finished job or a mark.
    package mutating func archived(_ record: FinishedJob) {
        u8(record.fate.rawValue)
        finished(record)
    }
}

extension ByteReader {
    package mutating func archivePart() throws(WireError) -> ArchivePart { try tag("part of the archive") }

    /// Reads what follows the part.
    package mutating func archivePlan() throws(WireError) -> ArchivePlan {
        var plan = ArchivePlan()
        (plan.first, plan.lost) = (try varint(), try positions(mostRanges: ArchivePlan.mostLosses))
        for _ in 0..<(try count(minimumSize: 3, maximum: ArchivePlan.mostLimits)) {
            plan.limits.append(ArchivePlan.Limits(node: try varint(), bytes: try varint(), age: try varint()))
        }
        return plan
    }

    package mutating func positions() throws(WireError) -> Range<UInt64> {
        let (first, count) = (try varint(), try varint())
        guard count <= .max - first else { throw WireError("a range of positions is too long") }
        return first..<first + count
    }

    package mutating func positions(mostRanges: Int) throws(WireError) -> RangeSet<UInt64> {
        var set = RangeSet<UInt64>()
        for _ in 0..<(try count(minimumSize: 2, maximum: mostRanges)) {
            let range = try positions()
            guard !range.isEmpty, set.ranges.last.map({ $0.upperBound < range.lowerBound }) ?? true else {
                throw WireError("ranges of positions are out of order")
            }
            set.insert(contentsOf: range)
        }
        return set
    }

    mutating func storedPurgeStep() throws(WireError) -> StoredPurgeStep {
        var step = StoredPurgeStep(operation: try varint(), positions: try positions(), jobs: [])
        for _ in 0..<(try count(minimumSize: 17, maximum: StoredPurgeStep.mostJobs)) { step.jobs.append(try finished()) }
        return step
    }

    package mutating func archived() throws(WireError) -> FinishedJob {
        let fate: FinishedJob.Fate = try tag("fate of a job")
        var record = try finished()
        record.fate = fate
        return record
    }
}
