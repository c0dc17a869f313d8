import BoardState
import Consensus

// A node's *own* details are those of the entries in its log. It has acknowledged them, so a majority may depend on its copy.
// See `Docs/Design/Backlog.md`.
extension Engine {
    /// Whether the node's own details still wait for their sync. Meanwhile, the repair stores no copies from peers.
    var isSavingOwnDetails: Bool { !details.upkeep.hasEnded(sync: details.own.sync) }

    /// Whether the fetched snapshot may replace the log now. If not, this starts saving the own details that only the log has.
    mutating func prepareToInstall(_ fetched: AppliedState) -> Bool {
        let isSettled = details.repair.isSettled
        if isSettled, details.repair.lost.isEmpty { return true }
        let configuration = fetched.configuration ?? replica.configuration
        let choice = OwnDetails.Choice(
            last: replica.log.last, applied: state.index,
            areFiledElsewhere: details.own.areFiledElsewhere(through: fetched.index, among: configuration))
        if choice == details.own.choice { return !isSavingOwnDetails }
        // The files may be full of an old backlog that only the new snapshot frees. It is then installed before the repair has
        // ended.
        let isCrowded =
            details.upkeep.isFull || details.repair.lacksRoom || details.upkeep.fileBytes > settings.details.slackBytes
        // A change of members may already have seen this node report all details, and be about to rely on that.
        let mayLack = configuration.phase != .catchingUp || choice.areFiledElsewhere
        guard isSettled || room.backlog.isNearlyFull && isCrowded && mayLack, turn.now.monotonic >= details.own.nextChoice
        else { return false }
        details.own.choice = choice
        details.own.nextChoice = turn.now.monotonic + settings.archiveInterval
        let needed = choice.areFiledElsewhere ? [] : Set(fetched.machine.detailsReferences)
        let unapplied = needed.isEmpty ? [] : unappliedDetails().filter { needed.contains($0.reference) }
        for own in unapplied { details.cache.keepUntilStored(own) }
        if !unapplied.isEmpty { details.repair.suspect() }
        let unfiled = unapplied + details.cache.flush()
        let spared = isSettled ? [] : details.cache.unwrittenKeys { !needed.contains($0) }
        if !spared.isEmpty, snapshots.awaitingDetails.take() != nil { snapshots.schedule.ended() }
        if isSettled { store(unfiled) } else { store(unfiled, givingUp: spared) }
        details.own.sync = details.upkeep.sync(into: &effects)
        return false
    }

    /// The details that the log's unapplied entries would set. The caller checks against a snapshot which of them were committed.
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

    /// Stops trying to write the own details that a majority has in its files without this node. The node can then go on taking
    /// snapshots, and keeps its reserve until a majority needs it. Called on each tick while the disk is too full for them.
    mutating func giveUpDetailsFiledElsewhere() {
        guard let mark = details.own.takeFiledMark(among: replica.configuration) else { return }
        let unfiled = details.cache.flush()
        store(unfiled, givingUp: details.cache.unwrittenKeys { $0.key <= mark.position })
        if snapshots.awaitingDetails?.index ?? .max <= mark.index { stopAwaitingDetails() }
    }

    /// Whether writing own details may use the reserve: the peers can't store them on a majority, or have taken too long.
    mutating func areOwnDetailsNeeded() -> Bool {
        let now = turn.now.monotonic
        let isStuck = details.upkeep.isFull && (snapshots.awaitingDetails != nil || isSavingOwnDetails)
        details.own.stuckSince = isStuck ? details.own.stuckSince ?? now : nil
        if let since = details.own.stuckSince, now >= since + 20 * settings.archiveInterval { return true }
        return !replica.configuration.isQuorum { peer in
            guard peer != replica.id else { return false }
            return detailsReport(of: peer).map { $0.isWhole && !$0.hasLosses } ?? details.peers.isStarting(now: now)
        }
    }

    private mutating func store(_ unfiled: [LargeDetails], givingUp keys: Set<UInt64>) {
        effects.append(.details(.drop(keys: keys)))
        details.repair.giveUp(max(1, keys.count))
        details.cache.stored(Array(keys))
        store(unfiled.filter { !keys.contains($0.key) })
        // The peers must learn at once that this node no longer has all details.
        sendDetailsReport()
    }
}
