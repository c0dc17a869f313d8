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
    }

    /// Enough for those that no journal had when the backup was taken.
    static let rememberedEvents = 1024

    /// Nil if the backup is only verified.
    private let service: JournalService?
    private let disk: (any Disk)?
    /// Where the replay begins.
    private var starts: [ArchivePart: UInt64] = [:]
    private var held: [ArchivePart: RangeSet<UInt64>] = [:]

    /// Writes nothing.
    package init() { (service, disk) = (nil, nil) }

    /// Writes a marked folder that has no journal. The node applies its limits of free space when it starts.
    package init(on disk: any Disk, cluster: String, options: JournalOptions, finished: JournalOptions?) throws(EventLogError) {
        var (options, finished) = (options, finished)
        options.freeBytes = 0
        finished?.freeBytes = 0
        (service, self.disk) = (try JournalService(on: disk, cluster: cluster, options: options, finished: finished), disk)
        service?.beginArchive()
    }

    /// Takes what has happened since the last call. The first call is with the snapshot's state.
    mutating func record(_ state: inout AppliedState) throws(EventLogError) {
        if starts.isEmpty { starts = [.events: state.history.firstPosition, .finished: state.history.nextPosition] }
        if let service { state.record(in: service) }
        try check()
    }

    /// Takes a block of the backup. The replay has ended.
    mutating func add(_ block: JournalBlock, of part: ArchivePart) throws(EventLogError) {
        guard let end = starts[part], block.first < end else { return }
        guard let block = block.end <= end ? block : block.trimmed(to: block.first..<end, as: part) else {
            throw EventLogError(.damaged, "a block of the backup's archive can't be decoded")
        }
        held[part, default: RangeSet()].insert(contentsOf: block.first..<block.end)
        guard let files = service?.files(of: part), block.first >= files.retired else { return }
        try files.fill(block, before: end)
    }

    mutating func endReplay(_ state: inout AppliedState) throws(EventLogError) {
        guard let service else { return }
        state.endRecording(in: service)
        service.finished?.flush(isThorough: true)
        try check()
    }

    /// Makes the files durable, and ready for reads. `isFromFolder`: otherwise a gap means that retention has overtaken the
    /// copy, so the part begins after it.
    func finish(_ state: AppliedState, isFromFolder: Bool) throws(EventLogError) -> [ArchivePart: Part] {
        var parts: [ArchivePart: Part] = [:]
        for (part, start) in starts {
            let held = held[part] ?? RangeSet()
            var first = held.ranges.first?.lowerBound ?? start
            var plan = state.machine.archive[part] ?? ArchivePlan()
            if !isFromFolder, plan.isKept { first = plan.kept(before: start).subtracting(held).ranges.last?.upperBound ?? first }
            if !isFromFolder || !plan.isKept { plan.begin(at: first) }
            parts[part] = Part(first: first, missing: plan.kept(before: start).subtracting(held).size)
            guard let files = service?.files(of: part) else { continue }
            try files.endFilling()
            while try files.makeMissingIndex() {}
        }
        try check()
        do { try disk?.sync(journalFiles: service?.takeUnsynced() ?? []) } catch { throw EventLogError(error) }
        return parts
    }

    /// A node gets over a failed write, but a restore must not.
    private func check() throws(EventLogError) {
        if let failure = service?.takeFailure() ?? service?.finished?.takeFailure() { throw EventLogError(.disk, failure) }
    }
}
