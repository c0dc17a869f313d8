package import Consensus

extension EventLog {
    /// The state of the log when it was opened.
    package struct Recovery: Sendable {
        /// The newest hard state that is known; see `isHardStateLost`.
        package var hardState: HardState
        /// Every entry up to here is committed and readable. A lower bound: later ones may be committed too.
        package var commit: LogIndex
        /// The entry before the first one in the log; `EntrySummary.beforeFirst` unless segments were released.
        package var base: EntrySummary
        /// All entries before the first missing one, in order.
        package var entries: [EntrySummary]
        /// The entries from the first missing one to the last, in order; nil if at most the entry's digest is known.
        package var afterFirstHole: [EntrySummary?]
        /// The last entry of the log; its block may be missing. Used in elections.
        package var last: EntrySummary
        /// The missing blocks, and the digests by which they can be fetched; nil if there are none. See `EventLog.repair`.
        package var missing: MissingBlocks?
        /// Acknowledged entries after the last one are lost, and it is unknown which, so the log seems shorter than it was. The
        /// node must not vote, lead or acknowledge entries before it has called `EventLog.adopt`. Persists across restarts.
        package var isEndLost: Bool
        /// The node may have given a vote that it no longer knows, so it must not vote before it has called `EventLog.adopt`.
        /// Persists across restarts.
        package var isHardStateLost: Bool
        /// The node once joined the cluster with an empty log. Stays true afterwards.
        package var isMember: Bool
        /// See `EventLog.noteNewCluster`.
        package var isClusterNew: Bool
        /// Describes the damage; nil if no acknowledged data is missing.
        package var damage: LogDamage?
        /// The cluster's first voters; empty if no membership was given or recorded.
        package var founders: [UInt64]
        /// The torn tail that was cut off; nil if there was none.
        package var torn: TornTail?
        /// The number of times that the folder was opened, including this one.
        package var incarnation: UInt32
    }

    /// Opens the log in the folder and reads all of it. Creates a new log if the folder has none.
    ///
    /// `accept` receives the result before anything is written. If it throws, an existing log stays unchanged, so that a folder
    /// on a faulty disk can be opened again later. On return, everything in `Recovery` is durable.
    ///
    /// Acknowledged blocks that can't be read are reported in `missing`. The log then opens nevertheless, serves the blocks that
    /// it has, and does not overwrite the remains of the others. Throws `wrongIdentity` if the folder belongs to another node,
    /// and `damaged` if the log can't be opened at all; the folder is unchanged then.
    ///
    /// `wasEmptied`: the node is not new, so an empty log means that everything was lost.
    /// `begins`: the node joins the cluster with an empty log. The folder records this.
    /// `chance`: a random number that distinguishes this opening from another one with the same number.
    /// `lacking`: an opening of this folder that another node remembers and the folder does not. The folder is then an old copy:
    /// the end of its log and its hard state count as lost.
    /// `membership`: the nodes in the cluster file. A folder of format 1 records them as the founders; if it has recorded others,
    /// `wrongMembership` is thrown. The folder keeps a later generation.
    package static func open(
        on disk: any Disk, identity: LogIdentity, membership: Membership? = nil, options: EventLogOptions = EventLogOptions(),
        wasEmptied: Bool = false, begins: Bool = false, chance: UInt16 = 0, lacking: OpeningMark? = nil,
        keeping kept: VerifiedBlocks? = nil, accepting accept: (Recovery) throws(EventLogError) -> Void = { _ in }
    ) throws(EventLogError) -> (EventLog, Recovery) {
        guard identity.cluster.utf8.count <= Superblock.maxNameBytes else {
            throw EventLogError(.wrongIdentity, "a cluster's name must be at most \(Superblock.maxNameBytes) bytes")
        }
        do {
            let folder = try LogFolder(on: disk)
            if !folder.hasSuperblock, try LogCreation.isUnused(folder, on: disk) {
                try LogCreation.create(on: disk, identity: identity, options: options)
            }
        } catch {
            throw EventLogError(error)
        }
        let reading = try LogReading.read(on: disk, identity: identity, keeping: kept)
        do throws(EventLogError) {
            try reading.check(membership, begins: begins)
        } catch {
            reading.close()
            throw error
        }
        let log = EventLog(reading, on: disk, options: options)
        log.record.superblock.incarnation += 1
        if let founders = reading.founders ?? membership?.ids {
            let generation = max(membership?.generation ?? 0, reading.generation)
            log.record.superblock.membership = Membership(voters: founders, generation: generation)
        }
        if reading.founders != nil { log.record.superblock.dataFormat = max(log.format, .two) }
        if begins {
            log.record.isMember = true
            log.record.isClusterNew = false
        }
        if let lacking { log.record.superblock.history?.yield(to: lacking) }
        log.record.superblock.history?.open(chance: chance)
        if lacking != nil || (wasEmptied && log.isEmpty) {
            log.record.isEndLost = true
            log.record.isHardStateLost = true
        }
        let recovery = log.recovery(reading.scan)
        do throws(EventLogError) {
            try accept(recovery)
        } catch {
            reading.close()
            throw error
        }
        do {
            try log.begin(reading)
        } catch {
            throw EventLogError(error)
        }
        return (log, recovery)
    }

    /// Records this opening before anything else is written, so that frames that were cut off never become valid again.
    private func begin(_ reading: LogReading) throws(DiskError) {
        if reading.superblock.newest == nil { try record.create(on: disk, record.notes(state, segments)) }
        try record.open(on: disk)
        // In both copies, so that the loss of one doesn't make frames valid again that were cut off.
        for _ in 0..<2 { try storeSuperblock(tail: reading.scan.isEndCorrupt ? record.superblock.notes : nil) }
        for segment in reading.released {
            disk.close(segment.file)
            try disk.remove(segment.name)
        }
        for segment in reading.segments[segments.files.count...] {
            disk.close(segment.file)
            try disk.rename(segment.name, to: FileNames.spare(segment.number))
        }
        let folder = try LogFolder(on: disk)
        for name in folder.leftovers { try disk.remove(name) }
        if folder.generation < generation { disk.close(try disk.open(FileNames.generation(generation), create: true)) }
        try nameFounders(replacing: folder.founders)
        try disk.syncFolder()
        try findSpares()
        guard reading.scan.isEndCorrupt || segments.files.isEmpty else { return }
        // Start a new segment, so that the remains of the corrupt last frames are not overwritten.
        try roll(after: max(segments.files.last?.number ?? 0, reading.superblock.newest?.notes?.tailSegment ?? 0))
        try flush()
        try storeSuperblock()
    }

    private func recovery(_ scan: LogScan) -> Recovery {
        let whole = Int((scan.missing?.indexes.first ?? scan.state.last.index + 1) - scan.state.base.index) - 1
        return Recovery(
            hardState: scan.state.hardState, commit: scan.state.commit, base: scan.state.base,
            entries: scan.summaries[..<whole].compactMap(\.self), afterFirstHole: Array(scan.summaries[whole...]),
            last: scan.state.last, missing: scan.missing, isEndLost: isEndLost, isHardStateLost: isHardStateLost,
            isMember: record.isMember, isClusterNew: record.isClusterNew, damage: scan.damage,
            founders: record.superblock.membership?.ids ?? [], torn: scan.torn, incarnation: record.superblock.incarnation)
    }
}
