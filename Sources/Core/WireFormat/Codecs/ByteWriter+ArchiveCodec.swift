package import BoardRules

// The encoding of the archive's plans, records and status. `Docs/Formats/Archive.md` has those that are stored.

extension ByteWriter {
    package mutating func archivePlan(_ plan: ArchivePlan, of part: ArchivePart) {
        u8(part.rawValue)
        varint(plan.first)
        positions(plan.lost)
        positions(plan.skipped)
        varint(UInt64(plan.limits.count))
        for limits in plan.limits { for number in [limits.node, limits.bytes, limits.age] { varint(number) } }
        guard plan.needsFormatFive else { return }
        positions(plan.acknowledged)
        varint(plan.erased)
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
        guard !step.earlierRuns.isEmpty else { return }
        varint(UInt64(step.earlierRuns.count))
        for run in step.earlierRuns { finished(run) }
    }

    mutating func movedResults(_ jobs: [JobLink]) {
        varint(UInt64(jobs.count))
        for job in jobs { link(job) }
    }

    mutating func archiveStatus(_ status: ArchiveStatus) {
        for part in ArchivePart.allCases.map({ status[$0] }) {
            varint(flag(part.isShort, 0) | flag(part.isClusterShort, 1) | flag(part.isLimited, 2))
            for number in [part.first, part.missing, part.unavailable, part.lost] { varint(number) }
        }
        varint(status.lastBeforeRestore)
    }

    mutating func archiveDetails(_ status: ArchiveStatus) {
        for part in ArchivePart.allCases {
            bool(status[part].diagnostics != nil)
            guard let diagnostics = status[part].diagnostics else { continue }
            varint(flag(diagnostics.isBacklogged, 0) | flag(diagnostics.refusesWrites, 1))
            positions(diagnostics.lostPositions)
            for number in [
                diagnostics.acknowledged, diagnostics.underReplicated, diagnostics.oldestReadable, diagnostics.maxBytes,
                diagnostics.maxAge,
            ] {
                varint(number)
            }
        }
    }

    mutating func maintenance(_ step: MaintenanceStep) {
        switch step {
        case .eraseLog(let index):
            u8(MaintenanceTag.eraseLog.rawValue)
            varint(index)
        case .eraseArchive(let position):
            u8(MaintenanceTag.eraseArchive.rawValue)
            varint(position)
        case .eraseEvents(let position):
            u8(MaintenanceTag.eraseEvents.rawValue)
            varint(position)
        case .snapshot: u8(MaintenanceTag.snapshot.rawValue)
        case .declareLost: u8(MaintenanceTag.declareLost.rawValue)
        case .acknowledgeLoss(let part, let lost):
            u8(MaintenanceTag.acknowledgeLoss.rawValue)
            u8(part.rawValue)
            positions(lost)
        case .advanceClock(let time):
            u8(MaintenanceTag.advanceClock.rawValue)
            varint(time)
        }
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
        plan.first = try varint()
        plan.lost = try positions(maxRanges: ArchivePlan.maxLosses)
        plan.skipped = try positions(maxRanges: ArchivePlan.maxSkips)
        for _ in 0..<(try count(minimumSize: 3, maximum: ArchivePlan.maxLimits)) {
            plan.limits.append(ArchivePlan.Limits(node: try varint(), bytes: try varint(), age: try varint()))
        }
        return plan
    }

    /// An archive plan with the fields of format 5.
    package mutating func fullArchivePlan() throws(WireError) -> ArchivePlan {
        var plan = try archivePlan()
        plan.acknowledged = try positions(maxRanges: ArchivePlan.maxLosses)
        plan.erased = try varint()
        guard plan.needsFormatFive else { throw WireError("a plan has empty fields of format 5") }
        return plan
    }

    package mutating func positions() throws(WireError) -> Range<UInt64> {
        let first = try varint()
        let count = try varint()
        guard count <= .max - first else { throw WireError("a range of positions is too long") }
        return first..<first + count
    }

    package mutating func positions(maxRanges: Int) throws(WireError) -> RangeSet<UInt64> {
        var set = RangeSet<UInt64>()
        for _ in 0..<(try count(minimumSize: 2, maximum: maxRanges)) {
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
        for _ in 0..<(try count(minimumSize: 17, maximum: StoredPurgeStep.maxJobs)) { step.jobs.append(try finished()) }
        return step
    }

    mutating func movedResults() throws(WireError) -> [JobLink] {
        var jobs: [JobLink] = []
        for _ in 0..<(try count(minimumSize: 18, maximum: BoardLimits.movedResults)) { jobs.append(try link()) }
        return jobs
    }

    mutating func storedPurgeStepWithEarlierRuns() throws(WireError) -> StoredPurgeStep {
        var step = try storedPurgeStep()
        for _ in 0..<(try count(minimumSize: 17, maximum: StoredPurgeStep.maxJobs)) { step.earlierRuns.append(try finished()) }
        guard !step.earlierRuns.isEmpty else { throw WireError("a step of a purge has no earlier runs") }
        return step
    }

    mutating func archiveStatus() throws(WireError) -> ArchiveStatus {
        var status = ArchiveStatus()
        for name in ArchivePart.allCases {
            var part = ArchiveStatus.Part()
            let flags = try flags(known: 0b111)
            part.isShort = flags.has(0)
            part.isClusterShort = flags.has(1)
            part.isLimited = flags.has(2)
            part.first = try varint()
            part.missing = try varint()
            part.unavailable = try varint()
            part.lost = try varint()
            status[name] = part
        }
        status.lastBeforeRestore = try varint()
        return status
    }

    mutating func archiveDetails(into status: inout ArchiveStatus) throws(WireError) {
        for part in ArchivePart.allCases where try bool() {
            var diagnostics = ArchiveStatus.Diagnostics()
            let flags = try flags(known: 0b11)
            diagnostics.isBacklogged = flags.has(0)
            diagnostics.refusesWrites = flags.has(1)
            diagnostics.lostPositions = try positions(maxRanges: ArchivePlan.maxLosses)
            diagnostics.acknowledged = try varint()
            diagnostics.underReplicated = try varint()
            diagnostics.oldestReadable = try varint()
            diagnostics.maxBytes = try varint()
            diagnostics.maxAge = try varint()
            status[part].diagnostics = diagnostics
        }
    }

    mutating func maintenance() throws(WireError) -> MaintenanceStep {
        switch try tag("step of maintenance") as MaintenanceTag {
        case .eraseLog: .eraseLog(through: try varint())
        case .eraseArchive: .eraseArchive(through: try varint())
        case .eraseEvents: .eraseEvents(through: try varint())
        case .snapshot: .snapshot
        case .declareLost: .declareLost
        case .acknowledgeLoss: .acknowledgeLoss(try archivePart(), try positions(maxRanges: ArchivePlan.maxLosses))
        case .advanceClock: .advanceClock(toward: try varint())
        }
    }

    package mutating func archived() throws(WireError) -> FinishedJob {
        let fate: FinishedJob.Fate = try tag("fate of a job")
        var record = try finished()
        record.fate = fate
        return record
    }
}

private enum MaintenanceTag: UInt8 {
    case eraseLog = 1
    case eraseArchive = 2
    case snapshot = 3
    case declareLost = 4
    case acknowledgeLoss = 5
    case advanceClock = 6
    case eraseEvents = 7
}
