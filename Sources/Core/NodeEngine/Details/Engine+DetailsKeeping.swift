import BoardState
import Consensus

// A node's *own* details are those of the entries in its log. It has acknowledged them, so a majority may depend on its copy.
// See `Docs/Design/Backlog.md`.
extension Engine {
    /// Own details wait for a sync, and copies from peers for that.
    var isSavingOwnDetails: Bool { !details.upkeep.hasEnded(sync: details.keeping.sync) }

    /// Whether the log may be replaced by the fetched snapshot. If not, this works towards it.
    mutating func prepareToInstall(_ fetched: AppliedState) -> Bool {
        let isSettled = details.repair.isSettled
        if isSettled, details.repair.lost.isEmpty { return true }
        let configuration = fetched.configuration ?? replica.configuration
        let choice = DetailsKeeping.Choice(
            last: replica.log.last, applied: state.index,
            areFiledElsewhere: details.keeping.areFiledElsewhere(through: fetched.index, among: configuration))
        if choice == details.keeping.choice { return !isSavingOwnDetails }
        // The files may be full of a former backlog, which only the new snapshot frees. The repair goes on afterwards.
        let isCrowded =
            details.upkeep.isFull || details.repair.lacksRoom || details.upkeep.fileBytes > settings.details.slackBytes
        // A change of members that has seen this node whole may be about to rely on it.
        let mayLack = configuration.phase != .catchingUp || choice.areFiledElsewhere
        guard isSettled || room.backlog.isNearlyFull && isCrowded && mayLack, turn.now.monotonic >= details.keeping.nextChoice
        else { return false }
        (details.keeping.choice, details.keeping.nextChoice) = (choice, turn.now.monotonic + settings.archiveInterval)
        let needed = choice.areFiledElsewhere ? [] : Set(fetched.machine.detailsReferences)
        let unapplied = needed.isEmpty ? [] : unappliedDetails().filter { needed.contains($0.reference) }
        for own in unapplied { details.cache.keepUntilStored(own) }
        if !unapplied.isEmpty { details.repair.suspect() }
        let unfiled = unapplied + details.cache.flush()
        let spared = isSettled ? [] : details.cache.unwrittenKeys { !needed.contains($0) }
        if !spared.isEmpty, snapshots.awaitingDetails.take() != nil { snapshots.schedule.ended() }
        if isSettled { store(unfiled) } else { store(unfiled, givingUp: spared) }
        details.keeping.sync = details.upkeep.sync(into: &effects)
        return false
    }

    /// The details that the log's last entries set if they are committed. A snapshot's references tell whether they are.
    private func unappliedDetails() -> [LargeDetails] {
        guard state.index < replica.log.lastIndex else { return [] }
        var ahead = state
        for index in state.index + 1...replica.log.lastIndex {
            guard let entry = replica.log.entry(at: index), (try? ahead.replay(entry, blockDecoder: blockDecoder)) != nil else {
                break
            }
        }
        return ahead.takeDetailsChanges()?.added ?? []
    }

    /// Called on each tick while own details don't fit. Those that a majority has in its files without this node needn't, so it
    /// can go on taking snapshots, and keeps its reserve for the day when the majority needs it.
    mutating func giveUpDetailsFiledElsewhere() {
        guard let mark = details.keeping.takeFiledMark(among: replica.configuration) else { return }
        let unfiled = details.cache.flush()
        store(unfiled, givingUp: details.cache.unwrittenKeys { $0.key <= mark.position })
        if snapshots.awaitingDetails?.index ?? .max <= mark.index { stopAwaitingDetails() }
    }

    /// Whether own details may draw on the reserve: the peers can't file them on a majority, or take too long.
    mutating func areOwnDetailsNeeded() -> Bool {
        let now = turn.now.monotonic
        let isStuck = details.upkeep.isFull && (snapshots.awaitingDetails != nil || isSavingOwnDetails)
        details.keeping.stuckSince = isStuck ? details.keeping.stuckSince ?? now : nil
        if let since = details.keeping.stuckSince, now >= since + 20 * settings.archiveInterval { return true }
        return !replica.configuration.isQuorum { peer in
            guard peer != replica.id else { return false }
            return condition(of: peer).map { $0.isWhole && !$0.hasLosses } ?? details.peers.isStarting(now: now)
        }
    }

    private mutating func store(_ unfiled: [LargeDetails], givingUp keys: Set<UInt64>) {
        effects.append(.details(.drop(keys: keys)))
        details.repair.giveUp(max(1, keys.count))
        details.cache.stored(Array(keys))
        store(unfiled.filter { !keys.contains($0.key) })
        // The last report may have called this node whole.
        reportCondition()
    }
}
