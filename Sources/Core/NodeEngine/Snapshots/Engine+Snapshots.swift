import Consensus
import BoardState
import PeerProtocol
import WireFormat

/// When snapshots are taken and fetched, and which part of the log can then be released.
///
/// Two snapshots are kept, and the log from the older one on: if the newer one is corrupt, the node replays that much log, and a
/// follower that lags a little still finds the entries that it needs.
extension Engine {
    /// The leader logs a snapshot mark when the log has grown enough, or when the snapshot that it would offer to a lagging
    /// node is unrecoverable: on an idle cluster no other mark would follow, and that node would wait indefinitely.
    mutating func proposeMarkWhenDue() {
        guard leader.term > 0 else { return }
        let newestIsLost = snapshots.repair.unrecoverable != nil && snapshots.repair.unrecoverable == replica.snapshot
        let isDue = newestIsLost || snapshots.schedule.isMarkWanted || wantsSnapshot
        guard isDue, replica.isTermStartCommitted, turn.acceptsWrites, !replica.isTransferringLeadership,
            snapshots.schedule.allowsMark(applied: state.index, mayReplace: mayReplaceSnapshot)
        else { return }
        snapshots.schedule.markProposed(at: replica.log.lastIndex + 1, now: turn.now.monotonic)
        snapshots.repair.replaceUnrecoverable()
        room.pacing.hasRefusedResults = false
        drive(.propose(kind: .snapshotMark, payload: [], commandCount: 0))
    }

    /// For a node that lacks blocks. If peers have released them it will never get them, but a new snapshot makes them
    /// unnecessary.
    private mutating func requestSnapshot() {
        if replica.isLeader { snapshots.schedule.wantMark(now: turn.now.monotonic) }
    }

    /// A full disk may never take the details that a snapshot waits for. Once some of their jobs have ended, a later one needs
    /// fewer, so the next mark replaces it.
    private var mayReplaceSnapshot: Bool {
        snapshots.awaitingDetails != nil && !details.cache.unneeded.isEmpty && isDiskShortForDetails
    }

    /// An entry was applied.
    mutating func countForSnapshots(_ entry: Entry, _ events: [JobEvent]) {
        if entry.kind == .snapshotMark { details.own.passed(mark: entry.index, position: state.machine.lastPosition) }
        if entry.kind == .snapshotMark, mayReplaceSnapshot {
            snapshots.awaitingDetails = nil
            snapshots.schedule.ended()
        }
        if snapshots.schedule.applied(entry, events: events, jobBytes: state.machine.jobBytes) {
            takeSnapshot(upTo: entry.summary)
        }
    }

    /// `last`: the entry that was applied last.
    mutating func takeSnapshot(upTo last: EntrySummary) {
        if !details.cache.unneeded.isEmpty, isDiskShortForDetails {
            effects.append(.details(.drop(keys: details.cache.unneeded)))
        }
        let effect = EngineEffect.takeSnapshot(state.recentEvents.hasJournal ? state.forSaving : state, upTo: last)
        guard state.machine.largeDetailsBytes > 0 else { return awaitArchive(effect) }
        // It only refers to them, and the log that has them will be released.
        store(details.cache.flush())
        snapshots.awaitingDetails = (effect, last.index, details.upkeep.sync(into: &effects))
    }

    mutating func stopAwaitingDetails() { if let effect = snapshots.awaitingDetails.take()?.effect { awaitArchive(effect) } }

    mutating func releaseSnapshotsAwaitingDetails() {
        if let sync = snapshots.awaitingDetails?.sync, details.upkeep.hasEnded(sync: sync) { stopAwaitingDetails() }
        guard let incoming = snapshots.incoming, prepareToInstall(incoming.state) else { return }
        snapshots.incoming = nil
        offer(incoming.snapshot, incoming.state, storedBytes: incoming.storedBytes)
        // The last audit was about that state.
        if state.index != incoming.snapshot.index { details.repair.restart() }
    }

    /// No replay reaches behind a snapshot, so the effect that makes one waits until the pages before it are safe.
    private mutating func awaitArchive(_ effect: EngineEffect) {
        guard state.recentEvents.hasJournal else { return effects.append(effect) }
        storeFinished(atLeast: 0)
        snapshots.awaitingArchive.append((effect, archive.prepareSnapshot(now: turn.now.monotonic, into: &effects)))
    }

    mutating func releaseSnapshotsAwaitingArchive() {
        let context = archiveContext
        for (effect, ticket) in exchange(&snapshots.awaitingArchive, with: []) {
            var own: LogIndex?
            if case .takeSnapshot(_, let last) = effect { own = last.index }
            let verdict = archive.verdict(on: ticket, isOwn: own != nil, context)
            if let own, verdict == .skip, !snapshots.wasSkipped { effects.append(.notice(.snapshotSkipped(index: own))) }
            if own != nil, verdict != .wait { snapshots.wasSkipped = verdict == .skip }
            switch verdict {
            case .wait: snapshots.awaitingArchive.append((effect, ticket))
            case .skip: snapshots.schedule.ended()
            case .proceed: effects.append(effect)
            }
        }
    }

    /// A snapshot that waits to be finished belongs to a fetch that has ended.
    private mutating func dropFetchAwaitingArchive() {
        snapshots.awaitingArchive.removeAll { if case .finishSnapshot = $0.effect { true } else { false } }
    }

    /// This node's own snapshot is durable; nil if it could not be written.
    mutating func tookSnapshot(_ taken: SnapshotReference?, storedBytes: UInt64) {
        snapshots.schedule.ended()
        guard let taken else { return }
        snapshots.unreadable = 0
        drive(.snapshotTaken(taken))
        keep(taken, storedBytes: storedBytes)
        for peer in replica.peers {
            effects.append(.transfer(to: peer, .tookSnapshot(taken)))
        }
        // A full peer may be waiting to hear that the details are in files.
        if details.isInUse { sendDetailsReport() }
    }

    /// This node has written a snapshot from which no state can be read, so a rule for snapshots is wrong, here and most likely
    /// on all nodes. Nothing is released, and the next snapshot may succeed. Until then the log is all there is.
    mutating func snapshotIsUnreadable(_ index: LogIndex, _ reason: String) {
        snapshots.schedule.ended()
        snapshots.unreadable += 1
        effects.append(.notice(.snapshotUnreadable(index: index, reason: reason)))
    }

    /// Adds a snapshot and releases the log before the previous one.
    ///
    /// That one must lie within this node's durable log. Entries are applied once a quorum has them, so a node that crashed
    /// before it stored them itself would find a log that ends before all of its snapshots.
    private mutating func keep(_ snapshot: SnapshotReference, storedBytes: UInt64) {
        snapshots.schedule.kept(storedBytes: storedBytes)
        let before = snapshots.comparison.newestOwn(through: replica.durableIndex)
        snapshots.comparison.addOwn(snapshot)
        if let before { effects.append(.release(through: before.index)) }
        compareSnapshots()
        if let before { snapshots.repair.released(before: before.index) }
    }

    /// If a majority agrees on another state than ours, this node is wrong and stops.
    private mutating func compareSnapshots() {
        for difference in snapshots.comparison.differences(in: replica.configuration) {
            switch difference {
            case .undecided(let peer, let index): effects.append(.notice(.snapshotsDiffer(peer, index: index)))
            case .outvoted(let own, let majority):
                effects.append(
                    .halt(
                        "this node's state at entry \(own.index) differs from the majority's: its snapshot is "
                            + "\(own.digest), theirs \(majority.digest)"
                    ))
            }
        }
    }

    // MARK: Fetching

    mutating func startFetch(_ snapshot: SnapshotReference, from peer: NodeID) {
        var actions: [SnapshotFetch.Action] = []
        snapshots.repair.interrupt()
        if snapshots.incoming.take() != nil { details.repair.restart() }
        snapshots.fetch = SnapshotFetch(snapshot, peers: replica.peers, first: peer, now: turn.now.monotonic, &actions)
        if !snapshots.hasFetchFailed { effects.append(.notice(.fetchesSnapshot(index: snapshot.index, from: peer))) }
        perform(actions)
    }

    /// Passes an event to the current fetch with `change`, and carries out what the fetch asks for. With `snapshot`, only if
    /// that is the one being fetched.
    mutating func advanceFetch(
        of snapshot: SnapshotReference? = nil,
        _ change: (inout SnapshotFetch, inout [SnapshotFetch.Action]) -> Void
    ) {
        guard var current = snapshots.fetch, snapshot == nil || current.snapshot == snapshot else { return }
        var actions: [SnapshotFetch.Action] = []
        let before = current.pieces
        change(&current, &actions)
        snapshots.fetch = current
        if current.pieces != before, !snapshots.repair.isRepairing(current.snapshot) {
            drive(.snapshotPieces(current.pieces))
        }
        perform(actions)
    }

    mutating func perform(_ actions: [SnapshotFetch.Action]) {
        for action in actions {
            guard let fetch = snapshots.fetch else { return }
            switch action {
            case .ask(let peer, let question): effects.append(.transfer(to: peer, question))
            case .open(let table):
                dropFetchAwaitingArchive()
                effects.append(.openSnapshot(fetch.snapshot, table: table))
            case .store(let number, let bytes): effects.append(.storeChunk(fetch.snapshot, number: number, bytes))
            case .finish:
                let readsState = !snapshots.repair.isRepairing(fetch.snapshot)
                let finish = EngineEffect.finishSnapshot(fetch.snapshot, readingState: readsState)
                if readsState { awaitArchive(finish) } else { effects.append(finish) }
            case .giveUp: giveUpFetch(of: fetch.snapshot, noPeerHasIt: true)
            }
        }
    }

    mutating func giveUpFetch(of snapshot: SnapshotReference, noPeerHasIt: Bool) {
        guard snapshots.fetch?.snapshot == snapshot else { return }
        snapshots.fetch = nil
        if snapshots.incoming.take() != nil { details.repair.restart() }
        guard !snapshots.repair.isRepairing(snapshot) else { return snapshotRepairFailed(isLost: noPeerHasIt) }
        snapshots.hasFetchFailed = !noPeerHasIt
        drive(.snapshotFetchFailed(snapshot))
    }

    /// A fetched snapshot is durable, and its state was read from it.
    mutating func snapshotIsReady(
        _ snapshot: SnapshotReference, _ fetched: AppliedState, storedBytes: UInt64
    ) {
        guard snapshots.fetch?.snapshot == snapshot else { return }
        guard details.isInUse || fetched.machine.largeDetailsBytes > 0 else {
            return offer(snapshot, fetched, storedBytes: storedBytes)
        }
        // The log that it replaces may have the only other copy of some details.
        snapshots.incoming = (snapshot, fetched, storedBytes, details.repair.foundCount)
        details.isInUse = true
        details.own.choice = nil
        details.repair.restart()
    }

    /// Shows the leader that the fetch makes progress.
    mutating func noteFetchedDetails() {
        guard let before = snapshots.incoming?.foundBefore, let pieces = snapshots.fetch?.pieces else { return }
        drive(.snapshotPieces(pieces + details.repair.foundCount - before))
    }

    private mutating func offer(_ snapshot: SnapshotReference, _ fetched: AppliedState, storedBytes: UInt64) {
        snapshots.fetch = nil
        // The replica decides whether to install it, and `install` then takes the state.
        snapshots.fetchedState = fetched
        if fetched.machine.format > .one { effects.append(.raiseFolder(to: fetched.machine.format)) }
        drive(.snapshotFetched(snapshot, fetched.configuration))
        guard snapshots.fetchedState == nil else {
            snapshots.fetchedState = nil
            return
        }
        keep(snapshot, storedBytes: storedBytes)
    }

    /// The replica's log now begins at the snapshot, so the boards, and all requests that wait for changes to them, continue
    /// from there.
    mutating func install(_ snapshot: SnapshotReference) {
        guard let fetched = snapshots.fetchedState, fetched.index == snapshot.index else {
            return effects.append(
                .halt("the snapshot up to entry \(snapshot.index) holds the state at \(snapshots.fetchedState?.index ?? 0)"))
        }
        invariant(!leader.writes.hasProposed, "a leader holds all that is committed")
        let next = state.recentEvents.nextPosition
        let recentEvents = state.recentEvents
        let format = state.machine.format
        let configuration = state.configuration
        let storesFinished = state.machine.finished != nil
        storeFinished(atLeast: 1)
        state = fetched
        state.collectDetails()
        details.cache.endAll()
        details.installed = snapshot.index
        snapshots.hasFetchFailed = false
        noteMovedResults()
        state.continueRecording(of: recentEvents, storesFinished: storesFinished)
        archive.installedSnapshot(before: state.recentEvents.nextPosition)
        snapshots.fetchedState = nil
        let growth = DetailsGrowth(liveBytes: state.machine.largeDetailsBytes, hasFiles: details.isInUse)
        snapshots.schedule.installed(jobBytes: state.machine.jobBytes, details: growth)
        effects.append(.notice(.installedSnapshot(index: snapshot.index)))
        if state.configuration != configuration { reportConfiguration(formerFormat: format) }
        recordEvents()
        // If the events that a watch missed are no longer kept, it ends with `compacted`.
        parked.watches.markAllLagging(at: next)
        parked.waits.wakeAll()
        answerReadsAwaitingApply()
    }

    // MARK: Transfers

    mutating func receive(_ transfer: Transfer, from peer: NodeID) {
        guard peer != replica.id else { return }
        switch transfer {
        case .askContents, .askContentsAt, .askChunk, .askBlock:
            // A node in repair would have to fetch a backlog that is only in the log one block at a time.
            if case .askContents(nil) = transfer, snapshots.schedule.deferredBytes > 0 { requestSnapshot() }
            effects.append(.answer(to: peer, transfer))
        case .askCorruptBlock(let index, _):
            if index <= replica.log.base.index { requestSnapshot() }
            effects.append(.answer(to: peer, transfer))
        case .contents(let snapshot, _) where snapshots.fetch == nil: receivedSnapshotIdentity(snapshot, from: peer)
        case .noSnapshot(nil) where snapshots.fetch == nil: receivedSnapshotIdentity(nil, from: peer)
        case .contents, .chunk, .noSnapshot:
            advanceFetch { [now = turn.now] in $0.received(transfer, now: now.monotonic, &$1) }
        case .tookSnapshot(let snapshot):
            details.own.tookSnapshot(snapshot.index, at: peer)
            snapshots.comparison.add(snapshot, of: peer, members: replica.peers.count + 1)
            compareSnapshots()
        case .block(_, _, let bytes): if repair.isWanting { effects.append(.repair(block: bytes)) }
        case .askLogEnd(let nonce):
            routes.directory.asked(by: peer, nonce: nonce, now: turn.now.monotonic)
            let members = MembersInLog(replica.members.logged)
            effects.append(
                .transfer(to: peer, .logEnd(nonce: nonce, term: replica.term, last: replica.log.last, members: members)))
        case .noBlock(let index, let digest, let neverHad):
            repair.refused(MissingBlock(index: index, digest: digest), by: peer, neverHad: neverHad, now: turn.now.monotonic)
        case .corruptBlock(let index, let digest, let copy):
            if copy == nil, index > replica.snapshot?.index ?? 0 { requestSnapshot() }
            receive(copy, of: MissingBlock(index: index, digest: digest), from: peer)
        case .grewOlder(let opening): effects.append(.meet(peer, grownTo: opening))
        case .archive(let message): receive(archive: message, from: peer)
        case .details(let message): receive(details: message, from: peer)
        case .logEnd: break
        }
    }
}
