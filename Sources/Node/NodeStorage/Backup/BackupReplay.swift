package import BoardState
import Consensus
package import EventLog
package import NodeEngine

/// Verifies a backup and replays it, from pieces that can be cut anywhere. Accepts any bytes.
package struct BackupReplay {
    /// Where the replay stops. The rest of the backup is still verified.
    package enum Limit: Sendable, Equatable {
        /// After the last command whose events all have this position or a lower one.
        case position(UInt64)
        /// After the last entry with this log time or an earlier one, in Unix milliseconds.
        case time(UInt64)
    }

    /// A backup that was read to its end.
    package struct Contents {
        package let header: BackupHeader
        /// The SHA-256 that identifies the backup.
        package let digest: [UInt8]
        /// The state at the limit.
        package var state: AppliedState
        /// Empty if it has none, or if that was left out.
        package let archive: [ArchivePart: RestoredArchive.Part]
        /// Empty without a limit.
        package let erased: ErasedJobs
        /// The size of the whole file.
        package let bytes: UInt64
        /// The number of jobs whose large details the backup lacks.
        package let lackingDetails: Int
        /// The folder has got files of large details.
        let hasDetails: Bool
    }

    /// Called once for a backup with an archive, before its first entry. Returns nil to leave the archive out.
    package typealias ArchiveOpener = () throws(EventLogError) -> RestoredArchive?

    /// Called once, when there are large details to write. Returns the new data folder, marked as unfinished.
    package typealias FolderOpener = () throws(EventLogError) -> any Disk

    /// A copy of the state makes its next changes slow, so one is made only after this many bytes of blocks.
    private static let checkpointBytes = 4 << 20
    private static let blocks = BlockDecoder { try? BlockCodec.payload(of: $0) }

    private let limit: Limit?
    private var reader = BackupReader()
    /// Nil once the snapshot is read.
    private var decoder: SnapshotDecoder?
    private var state: AppliedState
    private var hasStopped = false
    private let openArchive: ArchiveOpener
    private var archive: RestoredArchive?
    private var details: RestoredDetails
    private var hasEnded = false
    /// An entry's positions are known only once it is applied. This earlier state and the entries since are the way back.
    private var checkpoint: AppliedState?
    private var recent: (entries: [Entry], bytes: Int) = ([], 0)

    /// `settings`: the board's limits, and the largest state that can be loaded. `details`: nil to only verify them.
    package init(
        until limit: Limit? = nil, settings: EngineSettings, archive: @escaping ArchiveOpener = { RestoredArchive() },
        details: FolderOpener? = nil
    ) {
        self.details = RestoredDetails(settings, folder: details)
        self.limit = limit
        openArchive = archive
        decoder = SnapshotDecoder(
            limits: settings.limits, rememberedEvents: RestoredArchive.rememberedEvents, largest: settings.loadableBytes)
        state = AppliedState(limits: settings.limits)
    }

    /// Nil until its bytes have arrived.
    package var header: BackupHeader? { reader.header }

    /// Throws `damaged` or `newer`, and `notInLog` if the limit is before the backup's snapshot.
    package mutating func take(_ piece: [UInt8]) throws(EventLogError) {
        reader.add(piece)
        while let part = try reader.next() {
            switch part {
            case .state(let bytes):
                do { try decoder?.take(bytes) } catch { throw Self.unreadable(error) }
            case .details(let record):
                try endSnapshot()
                try details.add(record)
            case .entry(let entry):
                try endSnapshot()
                guard !hasStopped else { continue }
                // What the archive has taken can't be undone, so it gets only what a checkpoint has.
                if checkpoint == nil || recent.bytes > Self.checkpointBytes {
                    try details.record(&state)
                    try archive?.record(&state)
                }
                do { try apply(entry) } catch { throw EventLogError(.damaged, error.description) }
            case .archived(let kind, let block):
                try endReplay()
                try archive?.add(block, of: kind == .events ? .events : .finished, restoring: state.machine)
            }
        }
    }

    /// To be called at the end of the file. Also throws `notInLog` if the limit is after the end of the backup.
    package consuming func finish() throws(EventLogError) -> Contents {
        let (header, digest) = try reader.finish()
        try endReplay()
        let parts = try archive?.finish(state, isFromFolder: header.isFromFolder) ?? [:]
        let erased = archive?.erased ?? ErasedJobs()
        let lacking = try details.finish(state)
        return Contents(
            header: header, digest: digest, state: state, archive: parts, erased: erased, bytes: reader.byteCount,
            lackingDetails: lacking, hasDetails: details.hasFiles)
    }

    private mutating func endReplay() throws(EventLogError) {
        guard !hasEnded, let header = reader.header else { return }
        hasEnded = true
        try endSnapshot()
        switch limit {
        case .position(let position)? where !hasStopped && position > state.machine.lastPosition:
            throw EventLogError(.notInLog, "the backup ends earlier, at position \(state.machine.lastPosition)")
        case .time(let time)? where time > max(header.time, header.last.time):
            throw EventLogError(.notInLog, "the backup was taken earlier, at \(Self.text(max(header.time, header.last.time)))")
        case .time? where state.index == 0:
            throw EventLogError(.notInLog, "the cluster did not exist yet")
        default:
            try details.record(&state)
            try archive?.endReplay(&state)
        }
    }

    private mutating func endSnapshot() throws(EventLogError) {
        guard let decoder = decoder.take(), let header = reader.header else { return }
        if header.base.index > 0 { try load(decoder, at: header.base) }
        details.begin(&state)
        if header.hasArchive { archive = try openArchive() }
        if limit != nil { archive?.erased = ErasedJobs() }
        try archive?.record(&state)
    }

    private mutating func load(_ decoder: consuming SnapshotDecoder, at base: EntrySummary) throws(EventLogError) {
        do { state = try decoder.finish() } catch { throw Self.unreadable(error) }
        guard state.index == base.index else { throw Self.unreadable(SnapshotError("it belongs to entry \(state.index)")) }
        let isTooEarly =
            switch limit {
            case .position(let position)?: position < state.machine.lastPosition
            case .time(let time)?: time < base.time
            case nil: false
            }
        guard isTooEarly else { return }
        throw EventLogError(
            .notInLog,
            "the backup starts later, at position \(state.machine.lastPosition) (\(Self.text(base.time))); "
                + "use an older backup, or one taken with --full-log")
    }

    private mutating func apply(_ entry: Entry) throws(ApplyError) {
        switch limit {
        case .time(let time)? where entry.time > time: hasStopped = true
        case .position(let position)?:
            if checkpoint == nil || recent.bytes > Self.checkpointBytes {
                checkpoint = state
                recent = ([], 0)
            }
            _ = try state.replay(entry, blockDecoder: Self.blocks)
            guard state.machine.lastPosition <= position else { return try stop(inside: entry, at: position) }
            recent.entries.append(entry)
            recent.bytes += entry.block.count
        case .time?, nil: _ = try state.replay(entry, blockDecoder: Self.blocks)
        }
    }

    /// Goes back to the state before the entry, and applies as many of its commands as the position allows. Unrelated requests
    /// share entries, so stopping before the whole entry would lose some that came first.
    private mutating func stop(inside entry: Entry, at position: UInt64) throws(ApplyError) {
        hasStopped = true
        state = checkpoint.take() ?? state
        for earlier in recent.entries { _ = try state.replay(earlier, blockDecoder: Self.blocks) }
        let calls = try AppliedState.commands(in: entry, blockDecoder: Self.blocks)
        var trial = state
        var count = 0
        trial.begin(entry)
        guard trial.machine.lastPosition <= position else { return }
        for call in calls {
            _ = trial.carryOut(call)
            guard trial.machine.lastPosition <= position else { break }
            count += 1
        }
        _ = state.apply(entry, count: count, call: { calls[$0] }, outcome: { _, _ in })
    }

    private static func unreadable(_ error: SnapshotError) -> EventLogError {
        EventLogError(.damaged, "the backup's snapshot can't be loaded: \(error)")
    }

    private static func text(_ time: UInt64) -> String { JobTimestamp(milliseconds: Int64(time)).description }
}
