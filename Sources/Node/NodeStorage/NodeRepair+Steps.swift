package import Consensus
import NodeEngine
package import PeerProtocol
import WireFormat

/// What to do next, in answer to the time, to a peer's message, or to the result of the last action.
extension NodeRepair {
    /// If more than this many entries are missing at the end, fetch a snapshot instead of single blocks.
    private static let blockFetchLimit: LogIndex = 1000

    func actions(_ actions: [BlockRepair.Action]) -> [Action] {
        actions.map { action in
            switch action {
            case .ask(let peer, let question): .send(peer, question)
            case .combine(let block, let copies): .combine(block, copies)
            }
        }
    }

    mutating func listMissing() {
        blocks.set(isLost || isCovered ? [] : log.missing?.wanted ?? [])
        blocks.forgetRefusals()
        snapshots.forgetRefusals()
    }

    /// Returns what is due at this time, in milliseconds.
    package mutating func tick(now: UInt64) -> [Action] {
        var due = actions(blocks.tick(now: now))
        // From format 2 on, only the answers tell which nodes in the cluster file are members.
        let needsAnswers = isLost || isUnexplained || isUnobtainable || log.format > .one
        if needsAnswers, let question = logEnd.peers.question(now: now, isBeginning: isClusterNew) {
            due += peers.map { .send($0, question) }
        }
        return due + snapshots.tick(now: now, isNeeded: needsSnapshot(now: now))
    }

    /// Some block is not available as a single block, or there is no state to start from, or too many entries are missing.
    private func needsSnapshot(now: UInt64) -> Bool {
        if isLost { return isFarBehind }
        return lacksState || blocks.refusals.areForSnapshot(now: now) || covering == nil && missingCount > Self.blockFetchLimit
    }

    private var isFarBehind: Bool {
        logEnd.peers.verdict.map { $0.last.index > log.last.index + Self.blockFetchLimit } ?? false
    }

    /// At least one missing block is available neither alone nor in any peer's snapshot.
    var isUnobtainable: Bool {
        blocks.refusals.neverHadByAll > 0 || (blocks.refusals.refusedByAll > 0 && snapshots.isHopeless)
    }

    /// The disk has no space, or descriptors or memory are short: the last action was not done. What is still needed is
    /// requested again.
    package mutating func wait(now: UInt64) {
        snapshots.wait(now: now)
        logEnd.cancel()
    }

    // MARK: Messages

    /// Handles a message from a peer. `isInLog`: the log has the last entry of the snapshot that the message offers.
    package mutating func received(_ transfer: Transfer, from peer: NodeID, isInLog: Bool = false, now: UInt64) -> [Action] {
        switch transfer {
        case .block(_, _, let bytes): return [.storeBlock(bytes)]
        case .noBlock(let index, let digest, let neverHad):
            blocks.refused(MissingBlock(index: index, digest: digest), by: peer, neverHad: neverHad, now: now)
            return adoptEndIfNeeded()
        case .corruptBlock(let index, let digest, let copy):
            return actions(blocks.received(copy, of: MissingBlock(index: index, digest: digest), from: peer, now: now))
        case .contents(let snapshot, let table) where !snapshots.isFetching:
            guard needsSnapshot(now: now) else { return [] }
            guard log.canContinue(from: snapshot, isInLog: isInLog) else { return cannotHelp(peer) }
            return snapshots.start(snapshot, table: table, from: peer, now: now)
        case .noSnapshot(nil) where !snapshots.isFetching: return cannotHelp(peer)
        case .contents, .chunk, .noSnapshot: return snapshots.received(transfer, now: now)
        case .askLogEnd(let nonce):
            // Reply with `last: nil` if our own log end is unknown, or if we don't know why the log is empty. The term is at
            // least 1 if a snapshot was already fetched, since that proves that the cluster has a history.
            let term = max(log.hardState.term, log.last.index > 0 ? 1 : 0)
            let isKnown = !isLost && (!isUnexplained || isClusterNew)
            guard isKnown else { return [.send(peer, .logEnd(nonce: nonce, term: term, last: nil))] }
            return [.send(peer, .logEnd(nonce: nonce, term: term, last: log.last, members: log.members))]
        case .logEnd(let nonce, let term, let last, let members):
            logEnd.peers.answered(peer, nonce: nonce, term: term, last: last, members: members)
            if logEnd.peers.knowsMembers {
                // A node that is not a member may never answer, and must not hold up "refused by all".
                blocks.setPeers(logEnd.peers.peers)
                snapshots.setPeers(logEnd.peers.peers)
            }
            if log.isEmpty, logEnd.peers.isNewLearner { return [.join] }
            guard isUnexplained, !isClusterNew else { return adoptEndIfNeeded() }
            switch logEnd.peers.hasHistory {
            // This node has missed that history or lost it.
            case true?: return [.declareLost]
            case false?: return [logEnd.peers.mayFoundCluster ? .noteNewCluster : .refuseToFound]
            case nil: return []
            }
        case .askBlock, .askCorruptBlock, .askContents, .askContentsAt, .askChunk, .tookSnapshot, .grewOlder, .archive, .details:
            return []
        }
    }

    /// Called if a peer has no useful snapshot. If no peer has one, they should still have all blocks from the first entry on,
    /// since logs are compacted only after a snapshot. So this log begins with the first entry again, and all of it is fetched.
    private mutating func cannotHelp(_ peer: NodeID) -> [Action] {
        snapshots.cannotHelp(peer)
        let adoption = adoptEndIfNeeded()
        guard adoption.isEmpty, lacksState, log.missing == nil, !isLost, !isDone, snapshots.isHopeless else { return adoption }
        return [.rebaseToFirstEntry]
    }

    /// Once all peers have reported their log ends, this log ends where the most up-to-date one does. Entries that this one
    /// lacks were never committed, and never will be.
    private mutating func adoptEndIfNeeded() -> [Action] {
        guard adoptedEnd == nil, !snapshots.isFetching, isLost || isUnobtainable, let verdict = logEnd.peers.verdict else {
            return []
        }
        let last = verdict.last
        // Entries up to this log's base were committed. If the peers that answered lack some of them, wait until they have
        // caught up.
        guard last.index >= log.base.index, isLost || last.digest != log.last.digest else { return [] }
        if isLost, isFarBehind, !snapshots.isHopeless { return [] }
        return [.adopt(end: last, logEnd.adopt(verdict, known: log.hardState))]
    }

    // MARK: Results

    /// The block that a peer sent was stored, or not.
    package mutating func stored(_ result: BlockService.Taking, now: UInt64) -> [Action] {
        guard result == .taken else { return [] }
        repaired.blocks += 1
        listMissing()
        return tick(now: now)
    }

    /// The block was combined from corrupt copies, and stored or not; nil if the copies were not enough.
    package mutating func combined(_ block: MissingBlock, _ result: BlockService.Taking?, now: UInt64) -> [Action] {
        guard let result else {
            blocks.ended(block, succeeded: false, now: now)
            return []
        }
        if result == .taken {
            repaired.blocks += 1
            listMissing()
        }
        // Report success only once the block is stored. If the disk is full, the copies are combined again after a pause.
        blocks.ended(block, succeeded: result != .lacksSpace, lacksSpace: result == .lacksSpace, now: now)
        return tick(now: now)
    }

    /// The snapshot's file is open; these chunks are missing.
    package mutating func opened(missing: [UInt32], of count: Int, now: UInt64) -> [Action] {
        snapshots.opened(missing: missing, of: count, now: now)
    }

    /// The snapshot can't be fetched with this table of contents.
    package mutating func canNotOpenSnapshot() { snapshots.cancel() }

    package mutating func storedChunk(_ number: UInt32, isRight: Bool, now: UInt64) -> [Action] {
        snapshots.stored(number, isRight: isRight, now: now)
    }

    /// The snapshot is durable. If it reaches beyond the log, the log is emptied and continues after it: everything that this
    /// node ever acknowledged is in the snapshot, or was not committed.
    package mutating func finished(_ snapshot: SnapshotReference) -> [Action] {
        guard snapshot.index > log.last.index else { return continues(after: snapshot) }
        // This node has not voted in a term that is new to it, unless its record of votes is lost.
        let isNewTerm = snapshot.last.term > log.hardState.term && !isVoteLost
        let hardState = isNewTerm ? log.hardState.entering(snapshot.last.term, vote: nil) : nil
        return [
            .continueLog(
                after: snapshot,
                LogWrite(
                    number: 0, hardState: hardState, truncateFrom: nil, reset: snapshot.last, entries: [], commit: snapshot.index)
            )
        ]
    }

    /// The log has the snapshot's last entry, or begins after it.
    package mutating func continues(after snapshot: SnapshotReference) -> [Action] {
        lacksState = false
        covering = snapshot
        repaired.snapshots += 1
        listMissing()
        return []
    }

    /// The log has recorded that the cluster is new.
    package mutating func notedNewCluster() -> [Action] {
        isClusterNew = true
        logEnd.peers.askAgain()
        return []
    }

    /// The log has recorded that its content was lost.
    package mutating func declaredLost() -> [Action] {
        isUnexplained = false
        logEnd.isVoteLost = true
        reason = "its log is empty but the cluster's is not: this node has lost everything it had acknowledged"
        listMissing()
        return adoptEndIfNeeded()
    }

    /// The log's new end is durable.
    package mutating func endAdopted() { logEnd.finish() }

    /// `isPossible`: the log's files could have held all entries from the first one on.
    package mutating func rebased(isPossible: Bool) { if isPossible { reopening = .rebased } }

    /// The log has recorded that the node was added.
    package mutating func joined() { reopening = .joined }
}
