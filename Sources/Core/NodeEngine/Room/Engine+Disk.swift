import BoardState
package import Consensus
import WireFormat

// What a node does as its disk, or another one's, fills up. See `Docs/Design/Room.md`.
extension Engine {
    /// For this many milliseconds after a bulk purge, no snapshot is taken just to free its details, so the purge can be undone.
    private static let undoTime: Int64 = 3_600_000
    /// A result that outgrows its job by at most this many bytes is not refused while the archive has room. If every complete job
    /// in memory had such a result, they would take a quarter of the default reserve.
    private static let harmlessGrowth = 2048

    /// The disk budget for the current sizes of state and details. They are rounded up, so that the budget seldom changes.
    package var diskBudget: DiskBudget {
        let schedule = snapshots.schedule
        let step = max(1, settings.disk.segmentBytes / 16)
        func rounded(_ bytes: UInt64) -> UInt64 { (bytes + step - 1) / step * step }
        let stateBytes = UInt64(state.machine.accountedBytes + state.recentEvents.bytes)
        let unfiled = UInt64(min(state.machine.largeDetailsBytes, details.cache.unfiledBytes))
        var budget = settings.disk
        // The log's size bounds both details and snapshot, since it is compressed as their files will be.
        budget.detailsBytes = rounded(min(unfiled, schedule.loggedBytes))
        let next = min(stateBytes, schedule.newestBytes + schedule.loggedBytes)
        // New jobs may take more in a snapshot than in the log, and those in the last segment free none of it.
        let added = schedule.addedJobBytes
        budget.snapshotBytes = rounded(next + added / 4 + min(added, schedule.loggedBytes, budget.segmentBytes))
        return budget
    }

    /// Large details have piled up, so the log is likely to grow again by what a snapshot releases.
    package var expectsGrowth: Bool { state.machine.largeDetailsBytes >= settings.backlog.bytes }

    private func diskRoom(for use: DiskBudget.Use) -> UInt64 { diskBudget.room(for: use, in: report.disk.spaceBytes ?? .max) }

    // MARK: Admitting

    /// Decides whether the disks are too full for more large details. A silent node counts as full. Called twice a second while
    /// there are large details.
    mutating func reviewDisksForBacklog() {
        room.backlog.measure(freeBytes: report.disk.spaceBytes, needed: diskBudget.left(by: .growth))
        let haveSpace =
            !room.backlog.isNearlyFull && replica.configuration.isQuorum { detailsReport(of: $0)?.isNearlyFull == false }
        room.backlog.areDisksShort = !haveSpace && UInt64(state.machine.largeDetailsBytes) > replica.clusterMemory ?? .max
        if let notice = room.backlogNotice(leads: leader.term > 0) { effects.append(.notice(notice)) }
    }

    /// Why a command must wait because disks are nearly full. If it needn't, this returns nil and counts the command as accepted.
    mutating func delayForRoom(of command: Command, _ facts: CommandFacts) -> (error: JobboardError, budget: Budget)? {
        if facts.onlyAddsWork || facts.outputBytes > 0, !room.disk.isShort,
            !room.pacing.admitsPost(of: facts.growth + facts.outputBytes, limit: settings.disk.unconfirmedBytes)
        {
            return (
                JobboardError(.overloaded, "a disk is nearly full, so posts are slowed down; try again shortly"), .waitingBytes
            )
        }
        guard archive.lacksRoom || room.disk.isShort, case .consume(let claim, _, _) = command,
            let job = state.machine.job(claim.job, on: claim.board)
        else { return nil }
        let jobBytes = StateCost.job + job.details.count
        let growth = max(0, facts.jsonBytes - jobBytes)
        // A backlog may have outgrown a full node while others had room, and only a drain helps then.
        guard growth > Self.harmlessGrowth || archive.lacksRoom else { return nil }
        // The growth counts twice: it is in the newest snapshot, and in the next one while that is written.
        let bytes = UInt64(jobBytes + Int(job.referencedBytes) + facts.jsonBytes + 2 * growth)
        if hasMajorityRoom(forResults: room.pacing.recentResultBytes + bytes) {
            room.pacing.acceptedResult(of: bytes)
            return nil
        }
        room.pacing.hasRefusedResults = true
        let remedy = "free some space, or \(DiskHeadroom.purgeAdvice(on: claim.board))"
        let text = "too few disks have room for this result now, so its job stays; if that lasts, \(remedy)"
        return (JobboardError(.overloaded, text), .journalQueueBytes)
    }

    /// Whether a majority has room for this many bytes of results. The leader's disk alone doesn't decide, since the log is
    /// released only once a majority has stored the results and can write a snapshot.
    private func hasMajorityRoom(forResults bytes: UInt64) -> Bool {
        let own = roomForResults
        guard state.machine.format >= .seven else { return bytes <= own }
        return replica.configuration.isQuorum { voter in
            bytes <= (voter == replica.id ? own : archive.roomForResults(of: voter, now: turn.now.monotonic) ?? 0)
        }
    }

    /// The bytes that this node's disk has for further results, beyond those that are queued for the archive.
    var roomForResults: UInt64 {
        let room = diskRoom(for: .newResults)
        let queued = UInt64(archive.queue.bytes(of: .finished) + archive.queue.unreadBytes)
        return room - min(room, queued)
    }

    /// Takes a report from this node's disk. If space is short, the peers are told at once, since the leader admits results by
    /// the room that they report.
    mutating func take(_ disk: DiskReport) {
        report.disk = disk
        room.pacing.diskReported()
        guard state.machine.format >= .seven, archive.lacksRoom || replica.headroom != .ample else { return }
        archive.roomForResults = roomForResults
        archive.sendReport(archiveContext, into: &effects)
    }

    // MARK: Freeing

    /// Whether the leader should log a snapshot mark now: to free disk space, to help a follower, or because one is due.
    var wantsSnapshot: Bool {
        let schedule = snapshots.schedule
        let now = turn.now.monotonic
        if room.pacing.hasRefusedResults, schedule.wouldAdmitResults(now: now) { return true }
        if replica.hasFullFollower, schedule.isDueForFullFollower(segmentBytes: settings.disk.segmentBytes) { return true }
        if replica.hasFollowerAwaitingSnapshot, schedule.wouldBeNew(now: now) { return true }
        let dead = schedule.details.endedBytes + schedule.details.purgedBytes
        if dead > 0 || schedule.details.isUncounted {
            if schedule.wouldFreeDetails(areShort: isAnyDiskShort, keepsPurged: keepsPurgedDetails, now: now) { return true }
        }
        if details.isInUse, schedule.allowsRepeat(now: now), isMarkAsked, isAnyDiskShort || !keepsPurgedDetails { return true }
        guard !room.disk.isShort else { return schedule.isDueForSpace(now: now) }
        if schedule.isBacklogDrained { return true }
        let areAmple = replica.areFollowersDisksAmple && diskRoom(for: .growth) > 0
        if schedule.wouldMakeRoom(now: now), !areAmple || archive.isAnyMemberShort(archiveContext) { return true }
        // A single voter has no peer to repair its log from, so it needs the second copy.
        return schedule.isDue(mayDefer: areAmple && !replica.members.isOnlyVoter, areAmple: areAmple)
    }

    private var isAnyDiskShort: Bool {
        room.disk.isShort || room.backlog.refusal == .disk || archive.isAnyMemberShort(archiveContext)
    }

    /// Whether this node or a peer asks for a snapshot mark to free its details files.
    private var isMarkAsked: Bool { wantsFurtherMark || replica.peers.contains { detailsReport(of: $0)?.wantsSnapshot == true } }

    /// Whether this node needs another snapshot mark to free the details of ended jobs. The leader logs two marks for that. A
    /// node that has missed one keeps a snapshot that refers to the details, and a quiet cluster would take no other.
    var wantsFurtherMark: Bool {
        snapshots.schedule.wouldFreeOwnDetails(
            fileBytes: details.upkeep.fileBytes, isShort: replica.headroom != .ample, now: turn.now.monotonic)
            && state.machine.format >= .seven && !replica.members.isOnlyVoter
    }

    /// Whether purged details stay for now: a recent bulk purge may yet be undone, and they take little of the free space.
    private var keepsPurgedDetails: Bool {
        let since = Int64(clamping: replica.stamp()) - Self.undoTime
        return snapshots.schedule.details.purgedBytes <= diskRoom(for: .ordinary) / 8
            && state.machine.bulkOperations.contains { $0.request.action == .purge && $0.startedOn.milliseconds > since }
    }

    /// Frees space in this node's log. It first releases what is redundant: the older snapshot, and the log before the newest
    /// one. An exhausted disk can't store a snapshot mark, so the node then takes a snapshot without one. Called on each tick
    /// while the disk isn't ample.
    mutating func freeOwnLog() {
        let newest = replica.snapshot?.index ?? 0
        if newest > 0, newest == snapshots.corrupt {
            if leader.term > 0 { snapshots.schedule.wantMark(now: turn.now.monotonic) }
        } else if newest > snapshots.releasedThrough, newest <= replica.durableIndex,
            replica.headroom.isShort || newest == details.installed
        {
            snapshots.releasedThrough = newest
            effects.append(.release(through: newest))
            snapshots.repair.released(before: newest)
        }
        guard replica.headroom == .exhausted, state.index > newest, state.index <= replica.durableIndex,
            snapshots.incoming == nil,
            let last = replica.log.summary(at: state.index),
            snapshots.schedule.beginUnmarked(jobBytes: state.machine.jobBytes, now: turn.now.monotonic)
        else { return }
        details.own.passed(mark: last.index, position: state.machine.lastPosition)
        takeSnapshot(upTo: last)
    }

    mutating func headroomChanged(_ own: DiskHeadroom) {
        guard own != replica.headroom else { return }
        if own != .ample, snapshots.wasSkipped { snapshots.schedule.requestMark() }
        if own > replica.headroom { snapshots.schedule.marks.forgetFailures() }
        // A sole voter that has released its older snapshot needs a second one again, since it has no peer to repair from.
        if own == .ample, replica.members.isOnlyVoter, snapshots.releasedThrough == replica.snapshot?.index {
            snapshots.schedule.wantMark(now: turn.now.monotonic)
        }
        drive(.headroom(own))
        room.disk = replica.clusterHeadroom
        effects.append(.notice(.headroom(own)))
    }
}
