package import Consensus
package import EventLog
import NodeEngine
package import PeerProtocol
import WireFormat

/// Repairs one data folder: does on its log and its snapshots what `NodeRepair` decides, and answers the peers' requests for
/// data meanwhile.
package final class FolderRepair {
    /// What is decided and known.
    package private(set) var state: NodeRepair
    private let log: EventLog
    private let snapshots: SnapshotService
    /// The most candidates that are tried to combine a block from corrupt copies.
    private let candidates: Int
    /// Work to run off the event loop; see `takeCombination`.
    private var combination: BlockCombination?
    /// The data received last did not fit on the disk.
    private var lacksSpace = false
    /// The disk's error if descriptors or memory were short at the last attempt.
    package private(set) var scarcity: String?

    init(_ state: NodeRepair, log: EventLog, snapshots: SnapshotService, candidates: Int) {
        self.state = state
        self.log = log
        self.snapshots = snapshots
        self.candidates = candidates
    }

    /// The headroom of this node's disk.
    package var headroom: DiskHeadroom { lacksSpace ? .exhausted : log.headroom }

    package func close() { log.close() }

    /// The openings of this node's folder, and the last opening recorded of each peer's folder.
    package var openings: (own: OpeningHistory, met: [UInt64: OpeningMark]) { (log.history, log.metOpenings) }

    /// Called when a peer has recorded this opening of the folder and the folder does not know it.
    package func lacks(_ opening: OpeningMark) { state.lacking = opening }

    /// The format that a version must know to open the folder.
    package var format: DataFormat { log.format }

    package var origin: FolderOrigin { FolderOrigin(membership: log.membership, format: log.format, isEmpty: log.isEmpty) }

    /// It names no voters, since the configurations in force may be in the part of the log that is lost.
    package func nodeHistory(cluster: String) -> NodeHistory? {
        guard let logged = state.log.members.logged else { return nil }
        var nodeHistory = NodeHistory(logged, cluster: cluster, generation: log.generation)
        nodeHistory.voters = []
        return nodeHistory
    }

    /// Called when a peer belongs to this cluster, which has format 2. An empty log adopts a later generation, and once other
    /// founders than its cluster file lists. That is safe whatever the other peers have, since a node that has lost its log waits
    /// until each member answers as part of the same cluster. Throws disk errors.
    package func heard(of cluster: Membership) throws {
        let isFirst = cluster.generation == log.generation && cluster != log.membership && log.format == .one
        guard log.isEmpty, isFirst || cluster.generation > log.generation else { return }
        try log.adopt(cluster)
        state.reopening = .adoptedCluster
    }

    /// Records the current opening of a peer's folder. Throws disk errors.
    package func meet(_ peer: NodeID, _ opening: OpeningMark) throws { try log.meet(peer.rawValue, opening) }

    /// Continues the repair at this time, in milliseconds. Calls `send` for each request. Throws disk errors.
    package func tick(now: UInt64, send: (NodeID, Transfer) -> Void) throws {
        try retryingWithoutSpace(now) { try perform(state.tick(now: now), now, send) }
    }

    /// Handles a message from a peer. Throws disk errors.
    package func receive(_ transfer: Transfer, from peer: NodeID, now: UInt64, send: (NodeID, Transfer) -> Void) throws {
        try retryingWithoutSpace(now) {
            switch transfer {
            case .askBlock, .askCorruptBlock: if let answer = try BlockService.answer(transfer, from: log) { send(peer, answer) }
            case .askContents, .askContentsAt, .askChunk: if let (answer, _) = snapshots.answer(transfer) { send(peer, answer) }
            case .grewOlder(let opening): _ = try log.meet(peer.rawValue, grownTo: opening)
            case .contents(let snapshot, _):
                let isInLog = log.holds(snapshot.last)
                try perform(state.received(transfer, from: peer, isInLog: isInLog, now: now), now, send)
            case .logEnd(_, _, _, let members) where members != .founders:
                // The log may come to end behind a configuration whose block it lacks.
                try log.raise(to: max(.two, members.logged?.latest.format ?? .one))
                fallthrough
            default: try perform(state.received(transfer, from: peer, now: now), now, send)
            }
        }
    }

    /// Returns the work to run off the event loop, if there is any. Pass its result to `combined`.
    package func takeCombination() -> BlockCombination? {
        defer { combination = nil }
        return combination
    }

    /// Takes the block that was reconstructed from corrupt copies; nil if they were not enough. Throws disk errors.
    package func combined(
        _ block: MissingBlock, _ bytes: [UInt8]?, now: UInt64, send: (NodeID, Transfer) -> Void
    ) throws {
        try retryingWithoutSpace(now) {
            let result = try bytes.map { try store($0) }
            try perform(state.combined(block, result, now: now), now, send)
        }
    }

    /// While the disk is full, or descriptors or memory are short, the repair waits. Requests that failed because of it are
    /// repeated.
    private func retryingWithoutSpace(_ now: UInt64, _ work: () throws -> Void) throws {
        // The log may have changed without an action: a block that a peer asked for may have turned out to be corrupt.
        defer { state.log = DamagedLog(log, members: state.log.members) }
        do {
            try work()
            scarcity = nil
        } catch let error as EventLogError where log.isRetriableNoSpace(error) || error.code == .transient {
            if error.code == .transient { scarcity = error.description } else { lacksSpace = true }
            state.wait(now: now)
        }
    }

    /// Performs the actions in order, and those that follow from their results.
    private func perform(_ actions: [NodeRepair.Action], _ now: UInt64, _ send: (NodeID, Transfer) -> Void) throws {
        func goOn(_ next: (inout NodeRepair) -> [NodeRepair.Action]) throws {
            state.log = DamagedLog(log, members: state.log.members)
            try perform(next(&state), now, send)
        }
        for action in actions {
            switch action {
            case .send(let peer, let transfer): send(peer, transfer)
            case .combine(let block, let copies):
                combination = BlockService.combination(of: block, copies, with: log, candidates: candidates)
            case .storeBlock(let bytes):
                let result = try store(bytes)
                try goOn { $0.stored(result, now: now) }
            case .openSnapshot(let snapshot, let table):
                guard case .snapshotOpened(_, let missing, let count)? = try open(snapshot, table) else {
                    return state.canNotOpenSnapshot()
                }
                try goOn { $0.opened(missing: missing, of: count, now: now) }
            case .storeChunk(let snapshot, let number, let bytes):
                guard case .chunkStored(_, _, let isRight) = try snapshots.put(snapshot, number: number, bytes) else { return }
                lacksSpace = false
                try goOn { $0.storedChunk(number, isRight: isRight, now: now) }
            case .finishSnapshot(let snapshot):
                _ = try snapshots.finish(snapshot, readingState: false)
                // Takes as long as loading it. No client is served meanwhile, and the next action may empty the log for it.
                try log.raise(to: try snapshots.check(snapshot))
                try goOn { $0.finished(snapshot) }
                lacksSpace = false
            case .continueLog(let snapshot, let write):
                try log.append([write])
                try goOn { $0.continues(after: snapshot) }
            case .noteNewCluster:
                try log.noteNewCluster()
                try goOn { $0.notedNewCluster() }
            case .join:
                try log.join()
                state.joined()
            case .refuseToFound: throw NodeRecovery.cannotFound(nodes: state.peers.count + 1)
            case .declareLost:
                try log.declareLost()
                try goOn { $0.declaredLost() }
            case .adopt(let end, let hardState):
                try log.adopt(end: end, hardState: hardState)
                state.endAdopted()
            case .rebaseToFirstEntry:
                state.rebased(isPossible: try log.rebaseToFirstEntry())
            }
        }
    }

    private func store(_ block: [UInt8]) throws(EventLogError) -> BlockService.Taking {
        let result = try BlockService.take(block, into: log)
        if result != .notWanted { lacksSpace = result == .lacksSpace }
        return result
    }

    /// Nil if the snapshot can't be fetched with this table of contents.
    private func open(_ snapshot: SnapshotReference, _ table: [UInt8]) throws(EventLogError) -> EngineInput? {
        do {
            return try snapshots.open(snapshot, table: table)
        } catch {
            guard error.code == .noSpace || error.code == .transient else { return nil }
            throw error
        }
    }
}
