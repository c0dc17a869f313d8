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
        let isCrowded = details.upkeep.isFull || details.upkeep.fileBytes > settings.details.slackBytes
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
        save(unfiled, dropping: spared.union(details.cache.fetched))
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

    /// Called on each tick of a disk that is short. Gives own details the space of a spare segment, if only that lets them fit.
    /// Snapshots then go on releasing the log, and the missing spare has posts refused before the details outgrow that space.
    mutating func makeRoomForOwnDetails() {
        let (spare, free, now) = (report.disk.spareBytes, report.disk.freeBytes ?? .max / 2, turn.now.monotonic)
        guard now >= details.keeping.nextSpare else { return }
        if let needed = details.keeping.spareReturnsAt, free >= needed, !isSavingOwnDetails {
            details.keeping.spareReturnsAt = nil
            effects.append(.lendSpare(false))
        }
        guard spare > 0, !replica.members.isOnlyVoter else { return }
        let (own, reserved) = (UInt64(details.cache.ownBytes), settings.details.reservedBytes)
        func fits(in bytes: UInt64) -> Bool { own <= bytes / 2 || own + reserved <= bytes }
        // At half of the space, since posts go on until the leader has heard of it.
        let isUrgent = details.upkeep.isFull || replica.headroom.isShort || !fits(in: (free + spare) / 2)
        guard !fits(in: free), fits(in: free + spare), isUrgent else { return }
        // By then the disk's report shows the effect.
        details.keeping.nextSpare = now + 4 * settings.archiveInterval
        // Details that have only just fitted would otherwise leave nothing for snapshots.
        details.keeping.spareReturnsAt = spare + min(free / 2, reserved)
        effects.append(.lendSpare(true))
        save(details.cache.flush(), dropping: details.cache.fetched)
    }

    /// Orders a sync of all details that wait, and of these, apart from those with the `dropped` keys.
    private mutating func save(_ unfiled: [LargeDetails], dropping dropped: Set<UInt64>) {
        if !dropped.isEmpty {
            effects.append(.details(.drop(keys: dropped)))
            details.cache.stored(Array(dropped))
            details.repair.suspect()
        }
        store(unfiled.filter { !dropped.contains($0.key) })
        details.keeping.sync = details.upkeep.sync(into: &effects)
        // The last report may have called this node whole.
        if !details.repair.isSettled { reportCondition() }
    }

    /// Called on each tick of a disk that is short. An installed snapshot leaves the old segments to the node's next one, which
    /// may never fit.
    mutating func releaseReplacedLog() {
        guard details.installed > details.released, replica.durableIndex >= details.installed else { return }
        details.released = details.installed
        effects.append(.release(through: details.installed))
        snapshots.repair.released(before: details.installed)
    }
}
