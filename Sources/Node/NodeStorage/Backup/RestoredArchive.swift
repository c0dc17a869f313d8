import BoardState
package import EventLog
import NodeEngine

/// The archive of a backup that is being replayed. The replay gives the positions after the snapshot, so `--until` cuts it, and
/// the backup's blocks give those before.
package struct RestoredArchive {
    /// What a backup has of one part.
    package struct Part: Sendable, Equatable {
        package var first: UInt64
        /// The positions that the cluster had kept, but the backup lacks.
        package var missing: UInt64
        /// Those positions, and any before `first` that the cluster had at the restored moment.
        package var gaps = RangeSet<UInt64>()
        /// What the cluster had recorded as lost.
        package var lost = RangeSet<UInt64>()
        /// What the backup has, but the new node drops for its limit of size, and for its limit of age.
        package var tooLarge = RangeSet<UInt64>()
        package var tooOld = RangeSet<UInt64>()
    }

    /// Enough for those that no archive had when the backup was taken.
    static let rememberedEvents = 1024

    /// Nil if the backup is only verified.
    private let service: ArchiveService?
    private let disk: (any Disk)?
    /// Where the replay begins.
    private var starts: [ArchivePart: UInt64] = [:]
    private var readable: [ArchivePart: RangeSet<UInt64>] = [:]
    /// In Unix milliseconds.
    private var now: UInt64 = 0
    /// Nil unless the replay has a limit.
    var erased: ErasedJobs?

    /// Writes nothing.
    package init() {
        service = nil
        disk = nil
    }

    /// Writes a marked folder that has no archive. The node applies its limits of free space when it starts. `now`: in Unix
    /// milliseconds, to tell what is too old.
    package init(
        on disk: any Disk, cluster: String, options: ArchiveOptions, finished: ArchiveOptions?, now: UInt64 = 0
    ) throws(EventLogError) {
        service = try ArchiveService(on: disk, cluster: cluster, options: options, finished: finished)
        self.disk = disk
        self.now = now
        service?.beginArchive()
    }

    /// Takes what has happened since the last call. The first call is with the snapshot's state.
    mutating func record(_ state: inout AppliedState) throws(EventLogError) {
        if starts.isEmpty { starts = [.events: state.recentEvents.firstPosition, .finished: state.recentEvents.nextPosition] }
        erased?.noteRestored(state.machine.finished ?? [])
        if let service { state.record(in: service) }
        try check()
    }

    /// Takes a block of the backup. The replay has ended.
    mutating func add(_ block: ArchiveBlock, of part: ArchivePart, restoring machine: BoardMachine) throws(EventLogError) {
        if part == .finished, service?.finished != nil { erased?.note(block.finishedJobs ?? [], restoring: machine) }
        guard let end = starts[part], block.first < end else { return }
        guard let block = block.end <= end ? block : block.trimmed(to: block.first..<end, as: part) else {
            throw EventLogError(.damaged, "a block of the backup's archive can't be decoded")
        }
        readable[part, default: RangeSet()].insert(contentsOf: block.first..<block.end)
        guard let files = service?.files(of: part), block.first >= files.retired else { return }
        try files.fill(block, before: end)
    }

    mutating func endReplay(_ state: inout AppliedState) throws(EventLogError) {
        guard let service else { return }
        erased?.noteRestored(state.machine.finished ?? [])
        state.endRecording(in: service)
        service.finished?.flush(isThorough: true)
        try check()
    }

    /// Makes the files durable, and ready for reads. `isFromFolder`: otherwise a gap means that retention has overtaken the
    /// copy, so the part begins after it.
    func finish(_ state: AppliedState, isFromFolder: Bool) throws(EventLogError) -> [ArchivePart: Part] {
        var parts: [ArchivePart: Part] = [:]
        for (part, start) in starts {
            let readable = readable[part] ?? RangeSet()
            var first = readable.ranges.first?.lowerBound ?? start
            let recorded = state.machine.archive[part] ?? ArchivePlan()
            var plan = recorded
            if !isFromFolder, plan.isKept {
                first = plan.kept(before: start).subtracting(readable).ranges.last?.upperBound ?? first
            }
            if !isFromFolder || !plan.isKept { plan.begin(at: first) }
            let missing = plan.kept(before: start).subtracting(readable)
            var restored = Part(first: first, missing: missing.size, gaps: missing)
            // Otherwise only retention has moved on while the backup was taken.
            if !isFromFolder, recorded.isKept, erased != nil || (readable.ranges.first?.lowerBound ?? first) < first {
                restored.gaps.formUnion(recorded.kept(before: first))
            }
            restored.lost = recorded.lost.intersection(RangeSet(0..<start)).subtracting(readable)
            if let files = service?.files(of: part) {
                try files.endFilling()
                while try files.makeMissingIndex() {}
                let all = plan.kept(before: state.recentEvents.nextPosition).subtracting(missing)
                let cutoffs = files.cutoffs(at: now, lastEvent: UInt64(clamping: state.lastEventTime.milliseconds))
                restored.tooOld = all.intersection(RangeSet(0..<cutoffs.age))
                restored.tooLarge = all.intersection(RangeSet(0..<cutoffs.size))
            }
            parts[part] = restored
        }
        try check()
        do { try disk?.sync(archiveFiles: service?.takeUnsynced() ?? []) } catch { throw EventLogError(error) }
        // A block that could not be appended is only in memory, and the sync has tried it again.
        try check()
        return parts
    }

    /// A node gets over a failed write, but a restore must not.
    private func check() throws(EventLogError) {
        if let failure = service?.takeFailure() ?? service?.finished?.takeFailure() { throw EventLogError(.disk, failure) }
        for part in ArchivePart.allCases {
            if let failure = service?.files(of: part)?.writeFailure { throw EventLogError(.disk, failure.description) }
        }
    }
}

extension AppliedState {
    fileprivate var lastEventTime: JobTimestamp {
        recentEvents.count > 0 ? recentEvents[recentEvents.nextPosition - 1].time : machine.now
    }
}
