import BoardState
package import Consensus
package import EventLog
package import NodeEngine
import PeerProtocol
import WireFormat

/// Restores a node from its data folder: the log, the newest usable snapshot, and the boards as of the last entry that is known
/// to be committed.
package struct NodeRecovery {
    /// The result of opening a data folder.
    package enum Found {
        case whole(NodeRecovery)
        /// Acknowledged data can't be read, and peers may have it.
        case damaged(FolderRepair)
    }

    package var engine: Engine
    package var log: EventLog
    /// What opening the log found.
    package var recovery: EventLog.Recovery
    /// One line for each snapshot that was skipped because it is damaged.
    package var damagedSnapshots: [String]
    /// The archive that was passed to `open`.
    package var archive: ArchiveService?
    package var details: DetailsService

    private static let readBytes = 4 << 20

    /// `voters`: the nodes in the cluster file. They are the members only in a new cluster and in format 1.
    ///
    /// `emptyLog`: why the log is empty, if it is. If it is `lost` and the folder has no log yet, the folder records that.
    ///
    /// `lacking`: an opening of the folder that another node has recorded and that the folder does not know.
    ///
    /// `archive`: the archive of the same folder; receives the events and jobs that it lacks. `detailsDisk`: the same folder once
    /// more, if another thread is to write its large details. `reserve`: the one that the archive has.
    ///
    /// Throws `DiskError`, `EventLogError` and `ApplyError`; `damaged` if there is no peer that could help, or if it is
    /// impossible to tell what was acknowledged.
    package static func open(
        on disk: any Disk, node: NodeID, voters: [NodeID], settings: EngineSettings, options: EventLogOptions,
        chunkBytes: Int = SnapshotContents.usualChunkBytes, emptyLog: EmptyLog = .unexplained,
        lacking: OpeningMark? = nil, archive: ArchiveService? = nil, detailsDisk: (any Disk)? = nil,
        reserve: DiskReserve? = nil, seed: UInt64, now: Moment
    ) throws -> Found {
        let identity = LogIdentity(cluster: settings.cluster, node: node.rawValue)
        let snapshotService = SnapshotService(on: disk, settings: settings, chunkBytes: chunkBytes, reserve: reserve)
        var start = Start()
        var luck = SplitMix64(seed: seed ^ 0x4f50_454e)
        let verified = VerifiedBlocks(limit: Int(clamping: settings.replica.memoryBytes / 2))
        let (log, recovery) = try EventLog.open(
            on: disk, identity: identity, membership: Membership(voters: voters.map(\.rawValue)), options: options,
            wasEmptied: emptyLog == .lost, begins: emptyLog == .beginning && lacking == nil,
            chance: UInt16(truncatingIfNeeded: luck.next()), lacking: lacking, keeping: verified
        ) { found throws(EventLogError) in
            start = try Start(found, snapshotService, isAlone: voters.count == 1)
            if emptyLog == .beginning, start.log?.hardState.term == 0, !Configuration.allows(voters: found.founders.count) {
                throw cannotFound(nodes: found.founders.count)
            }
            if start.isEmpty, emptyLog == .unexplained, found.founders.count > 1 {
                start.log = nil
                start.reason = RepairStatus.emptyLog
            }
        }
        if let reserve { log.reserve = reserve }
        do {
            let founders = recovery.founders.map { NodeID($0) }
            guard let suffix = start.log else {
                let peers = voters.filter { $0 != node }
                let repair = NodeRepair(
                    DamagedLog(log, members: start.members(in: log, recovery, founders)), of: node, founders: founders,
                    peers: peers, reason: start.reason, lacksState: start.lacksState, isUnexplained: start.isEmpty,
                    isClusterNew: recovery.isClusterNew, seed: seed)
                return .damaged(
                    FolderRepair(repair, log: log, snapshots: snapshotService, candidates: settings.combinedCandidates))
            }
            if recovery.missing?.indexes.last == recovery.last.index { try reset(log) }
            let details = try DetailsService(on: detailsDisk ?? disk, settings: settings, reserve: reserve)
            if voters.count > 1 { try start.goBackIfLacking(details, in: suffix, snapshotService) }
            let engine = try recover(
                suffix, start.snapshot, log, verified, node: node, voters: founders, settings: settings, archive: archive,
                details: details, seed: seed, now: now)
            // A superblock that was rebuilt has forgotten the format.
            try log.raise(to: engine.replica.configuration.format)
            return .whole(
                NodeRecovery(
                    engine: engine, log: log, recovery: recovery, damagedSnapshots: start.damagedSnapshots,
                    archive: archive, details: details))
        } catch {
            log.close()
            throw error
        }
    }

    /// Empties a log whose last block is missing and whose snapshot ends with it. After the next append only that entry's digest
    /// would be known, and the snapshot would no longer be found to fit.
    private static func reset(_ log: EventLog) throws(EventLogError) {
        let write = LogWrite(number: 0, hardState: nil, truncateFrom: nil, reset: log.last, entries: [], commit: log.lastIndex)
        do {
            try log.append([write])
        } catch {
            // A node with a full disk must still start.
            guard error.code == .noSpace else { throw error }
        }
    }

    /// The error for a cluster file whose nodes are all new, if their number does not allow a cluster.
    package static func cannotFound(nodes count: Int) -> EventLogError {
        EventLogError(.wrongIdentity, "a new cluster must have 1, 3, 5 or 7 nodes, but the cluster file lists \(count)")
    }

    /// What a node can start from.
    private struct Start {
        /// Nil if something is missing that no snapshot here contains.
        var log: RecoveredLog?
        var snapshot: RecoveredSnapshot?
        var damagedSnapshots: [String] = []
        /// The beginning of the log was compacted, and no intact snapshot here contains it.
        var lacksState = false
        /// Why `log` is nil.
        var reason = ""
        /// The log has no history, as far as this folder shows.
        var isEmpty = false

        init() {}

        /// Called before anything is written. Throws `damaged` if there is no peer that could help; the folder then stays as it
        /// is.
        init(_ recovery: EventLog.Recovery, _ snapshotService: SnapshotService, isAlone: Bool) throws(EventLogError) {
            let found = RecoveredLog(recovery)
            (snapshot, damagedSnapshots) = try snapshotService.newest(fitting: found)
            lacksState = snapshot == nil && recovery.base.index > 0
            reason = recovery.damage?.description ?? ""
            // A term is always written before its first entry, so a later term in the log means that the hard state was lost.
            let isTermLost = recovery.hardState.term < recovery.last.term
            if reason.isEmpty, recovery.isEndLost {
                reason =
                    recovery.last.index > 0
                    ? "its data folder is an old copy: another node knows a later state of it"
                    : "the whole log is lost"
            }
            if isTermLost { reason = "the log has entries of term \(recovery.last.term), and the vote in that term is lost" }
            let isLost = recovery.isEndLost || recovery.isHardStateLost || isTermLost
            let needed = snapshot?.snapshot.index ?? 0
            if !isLost, let suffix = found.suffix(after: needed), suffix.base.index <= needed {
                log = suffix
                isEmpty = !recovery.isMember && recovery.last.index == 0 && recovery.hardState == HardState(term: 0, vote: nil)
                return
            }
            if reason.isEmpty {
                let why =
                    damagedSnapshots.isEmpty
                    ? "no snapshot covers the entries before it" : damagedSnapshots.joined(separator: "; ")
                reason = "the log begins after entry \(recovery.base.index), and \(why)"
            }
            if isAlone { throw EventLogError(.damaged, reason) }
        }

        /// A snapshot that was fetched and never installed may name details that only the log has. A replay from an earlier
        /// point brings them back before that log is released.
        mutating func goBackIfLacking(
            _ details: DetailsService, in log: RecoveredLog, _ snapshotService: SnapshotService
        ) throws(EventLogError) {
            guard let newest = snapshot, newest.snapshot.index > log.base.index, details.lacksAny(of: newest.state.machine) else {
                return
            }
            snapshot = log.base.index == 0 ? nil : try snapshotService.oldest(fitting: log.summary(at:)).found ?? newest
        }

        /// The configurations of a damaged log, for peers that have lost theirs.
        func members(in log: EventLog, _ recovery: EventLog.Recovery, _ founders: [NodeID]) -> MembersInLog {
            guard log.format > .one else { return .founders }
            let found = RecoveredLog(recovery)
            let first = (snapshot?.snapshot.index ?? 0) + 1
            guard !lacksState, recovery.missing?.certainFrom ?? 0 <= first else { return .unknown }
            var logged = LoggedConfigurations(committed: snapshot?.state.configuration ?? Configuration(voters: founders))
            for index in stride(from: first, through: recovery.last.index, by: 1) {
                guard let kind = found.summary(at: index)?.kind else { return .unknown }
                guard kind == .configuration else { continue }
                guard let next = (try? log.read(from: index, through: index, maxBytes: 0))?.first?.configuration else {
                    return .unknown
                }
                logged = logged.appending(next)
            }
            return MembersInLog(logged.committing(through: recovery.commit))
        }
    }

    private static func recover(
        _ found: RecoveredLog, _ snapshot: RecoveredSnapshot?, _ log: EventLog, _ verified: VerifiedBlocks, node: NodeID,
        voters: [NodeID], settings: EngineSettings, archive: ArchiveService?, details: DetailsService, seed: UInt64, now: Moment
    ) throws -> Engine {
        let tag = log.cluster
        return try Engine.recover(
            id: node, voters: voters, settings: settings, log: found, snapshot: snapshot, archive: archive, details: details,
            blockEncoder: BlockEncoder { BlockCodec.seal($0, cluster: tag) },
            blockDecoder: BlockDecoder { try? BlockCodec.payload(of: $0) },
            seed: seed, now: now
        ) { try verified.read(from: $0, through: $1, maxBytes: readBytes, of: log) }
    }
}

extension RecoveredLog {
    /// Everything that could be read from the log, and the indexes that are missing.
    init(_ recovery: EventLog.Recovery) {
        self.init(
            hardState: recovery.hardState, commit: recovery.commit, base: recovery.base,
            entries: recovery.entries.map { $0 } + recovery.afterFirstHole, missing: Array(recovery.missing?.indexes ?? []))
    }
}
