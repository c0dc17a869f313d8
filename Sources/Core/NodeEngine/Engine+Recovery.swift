package import Consensus
import BoardState

/// The log as a node finds it when it starts.
package struct RecoveredLog: Sendable {
    package var hardState: HardState
    /// Entries up to this index are known to be committed.
    package var commit: LogIndex
    /// The entry before the first one kept.
    package var base: EntrySummary
    /// Nil for an entry of which nothing is known.
    package var entries: [EntrySummary?]
    /// The indexes of the entries whose blocks are unreadable, in order.
    package var missing: [LogIndex]

    package init(
        hardState: HardState, commit: LogIndex, base: EntrySummary = .beforeFirst, entries: [EntrySummary?],
        missing: [LogIndex] = []
    ) {
        self.hardState = hardState
        self.commit = commit
        self.base = base
        self.entries = entries
        self.missing = missing
    }

    /// For the entries kept and the one before them; nil for others.
    package func summary(at index: LogIndex) -> EntrySummary? {
        guard index >= base.index, index - base.index <= LogIndex(entries.count) else { return nil }
        return index == base.index ? base : entries[Int(index - base.index) - 1]
    }

    /// The part of the log that a node with a snapshot up to `index` needs; nil if entries after `index` are missing.
    package func suffix(after index: LogIndex) -> RecoveredLog? {
        guard let last = missing.last else { return self }
        guard last <= index, let newBase = summary(at: index) else { return nil }
        var rest = self
        rest.base = newBase
        rest.entries.removeFirst(Int(index - base.index))
        rest.missing = []
        rest.commit = max(commit, index)
        return rest
    }
}

/// A snapshot that a node finds when it starts, with its state.
package struct RecoveredSnapshot: Sendable {
    package var snapshot: SnapshotReference
    package var state: AppliedState
    package var storedBytes: UInt64

    package init(snapshot: SnapshotReference, state: AppliedState, storedBytes: UInt64) {
        self.snapshot = snapshot
        self.state = state
        self.storedBytes = storedBytes
    }
}

extension Engine {
    /// Starts a node as a follower: applies the committed entries, and keeps the others, which may yet be committed.
    ///
    /// `found`: a snapshot up to an entry of the log or the one before it; required if the log does not begin at entry 1.
    /// `read` returns at least one entry, beginning with `from`. Throws the errors of `read`, and `ApplyError` if an entry
    /// can't be applied.
    ///
    /// `voters`: the cluster's founders, which count until the log holds a configuration.
    ///
    /// `archive`: receives the events and jobs that it lacks, so a damaged archive is rebuilt as far as the log reaches.
    /// `details`: the same for large details.
    package static func recover(
        id: NodeID, voters: [NodeID], settings: EngineSettings, log: RecoveredLog, snapshot found: RecoveredSnapshot? = nil,
        archive: (any ArchiveRecorder)? = nil, details files: (any DetailsRecorder)? = nil, blockEncoder: BlockEncoder,
        blockDecoder: BlockDecoder, seed: UInt64, now: Moment,
        read: (_ from: LogIndex, _ through: LogIndex) throws -> [Entry]
    ) throws -> Engine {
        var state = found?.state ?? AppliedState(limits: settings.limits, rememberedEvents: settings.rememberedEvents)
        invariant(state.index >= log.base.index, "the log begins behind \(log.base.index), the state at \(state.index)")
        let commit = max(log.commit, state.index)
        var schedule = SnapshotSchedule(settings, jobBytes: state.machine.jobBytes, newestBytes: found?.storedBytes ?? 0)
        var details = DetailsReplay(settings.details, files: files)
        var hasDetails = files?.hasFiles == true
        schedule.details = DetailsGrowth(liveBytes: state.machine.largeDetailsBytes, hasFiles: hasDetails)
        state.collectDetails()
        if let archive {
            archive.cutDamage(events: state.recentEvents.firstRecent, finished: state.recentEvents.nextPosition)
            state.record(in: archive)
        }
        var hasWarned = settings.replica.memoryBytes == 0
        while state.index < commit {
            for entry in try read(state.index + 1, commit) {
                let events = try state.replay(entry, blockDecoder: blockDecoder)
                if state.machine.hasDetailsChanges {
                    let hasPeers = state.configuration?.members.count ?? 1 > 1
                    try details.take(from: &state, archived: archive?.nextFinished ?? 0, hasPeers: hasPeers)
                    schedule.details.add(
                        details.lastStep, blockBytes: entry.block.count, liveBytes: state.machine.largeDetailsBytes, now: 0)
                    hasDetails = true
                }
                schedule.replayed(entry, events: events, jobBytes: state.machine.jobBytes)
                if let archive { state.record(in: archive) }
                if !hasWarned, state.machine.accountedBytes - state.machine.conversationBytes > settings.replica.memoryBytes {
                    settings.replayExceedsMemory(state.machine.accountedBytes)
                    hasWarned = true
                }
            }
        }
        invariant(log.missing.isEmpty, "a node goes on from a whole log alone")
        if let archive { state.endReplay(into: archive) }
        if state.machine.hasArchive { archive?.prepareReads() }
        let summaries = log.entries.compactMap(\.self)
        let last = log.base.index + LogIndex(summaries.count)
        var tail: [Entry] = []
        while commit + LogIndex(tail.count) < last { tail += try read(commit + LogIndex(tail.count) + 1, last) }
        for entry in tail { _ = try AppliedState.configuration(in: entry) }
        let replica = Replica(
            id: id, configuration: state.configuration ?? Configuration(voters: voters), settings: settings.replica,
            blockEncoder: blockEncoder, hardState: log.hardState,
            log: ReplicaLog(base: log.base, summaries: summaries, tail: tail), commit: commit,
            snapshot: found?.snapshot, seed: seed, now: now)
        var random = SplitMix64(seed: seed ^ 0x4d41_524b)
        var engine = Engine(
            replica: replica, state: state, settings: settings, blockDecoder: blockDecoder, now: now, mark: random.next() | 1)
        engine.snapshots.schedule = schedule
        engine.details.cache = details.cache
        if hasDetails { engine.details.isInUse = true }
        if let found { engine.snapshots.comparison = SnapshotComparison(own: [found.snapshot]) }
        return engine
    }
}
