import BoardState
import Consensus
import PeerProtocol
import WireFormat

// Connects the `ArchiveReplicator` with the log, the boards and the clients.
extension Engine {
    var archiveContext: ArchiveContext {
        var context = ArchiveContext(now: turn.now, configuration: replica.configuration, peers: replica.peers)
        context.format = state.machine.format
        context.plans = state.machine.archive
        context.ledger = state.machine.purges
        context.position = state.machine.lastPosition
        context.recorded = state.recentEvents.unrecorded
        context.time = UInt64(clamping: state.machine.now.milliseconds)
        context.lastEvent =
            state.recentEvents.count > 0
            ? UInt64(clamping: state.recentEvents[state.recentEvents.nextPosition - 1].time.milliseconds) : context.time
        context.hasLeader = replica.leader != nil
        context.isDiskShort = replica.headroom != .ample
        context.isFormatDurable = replica.durableIndex >= state.configuration?.index ?? 0
        return context
    }

    /// Nil before format 4, and while no voter stores the part.
    func archivePlan(_ part: ArchivePart) -> ArchivePlan? { state.machine.archive[part].flatMap { $0.isKept ? $0 : nil } }

    /// The events of the jobs that were purged before this position are to lose their texts.
    var erasedEvents: UInt64 { state.machine.archive[.events]?.erased ?? 0 }

    /// Called on each tick from format 4 on.
    mutating func tendArchive() {
        // The files learn from the PURGED events what to erase, so they can't wait for a full page.
        if state.recentEvents.unrecorded ?? .max < erasedEvents, let page = state.takePage(onlyFull: false) {
            archive.submit(.write(page), into: &effects)
        }
        if state.machine.format >= .seven { archive.roomForResults = roomForResults }
        let context = archiveContext
        let hidden = { [machine = state.machine] in machine.hiddenJobs(withSettings: $0) }
        for reader in archive.tick(context, hidden: hidden, into: &effects) { take(.unavailable, for: reader) }
    }

    mutating func receive(archive bytes: [UInt8], from peer: NodeID) {
        guard replica.peers.contains(peer), let message = bytes.withUnsafeBytes({ try? ArchiveMessage.decode($0) }) else {
            return
        }
        switch message {
        case .report(let report): archive.take(report, from: peer, archiveContext, into: &effects)
        case .question(let number, let question): perform(archiveRequests.add(question, number: number, from: peer))
        case .answer(let number, let answer):
            if let reader = archive.take(answer, number, from: peer, into: &effects) { take(answer, for: reader) }
        }
    }

    // MARK: Reading

    /// Whether this node has finished jobs on disk that no plan covers yet. That lasts a moment after finalizing.
    var awaitsArchivePlan: Bool {
        state.machine.hasArchive && archivePlan(.finished) == nil && state.machine.finished != nil
            && state.machine.hasForgottenJobs
    }

    /// As far as this node knows, no member stores finished jobs.
    var hasNoStoredJobs: Bool {
        state.machine.hasArchive && state.machine.finished == nil && archivePlan(.finished) == nil
            && replica.peers.allSatisfy { archive.inventory(.finished, of: $0)?.maxBytes ?? 0 == 0 }
    }

    // MARK: The leader's part

    /// Called on each tick of a leader from format 4 on.
    mutating func proposeArchivePlans() {
        guard mayPropose(for: .archivePlan) else { return }
        let isUrgent = state.machine.finished != nil && archivePlan(.finished) == nil
        guard let (plans, expiry) = archive.plan(archiveContext, start: state.machine.finishedStoredAfter + 1, isUrgent: isUrgent)
        else { return }
        // Files expire by log time, which stands still in a quiet cluster.
        guard !plans.isEmpty || expiry < replica.stamp() else { return }
        propose(plans.map { .planArchive($0, $1) }, for: .archivePlan)
    }

    /// The members that lack something which a reachable member holds, or may. A change of voters waits for them.
    var membersLackingArchive: [NodeID] {
        guard replica.configuration.phase == .catchingUp else { return [] }
        let reachable = replica.configuration.members.filter {
            replica.silence(of: $0) ?? .max <= settings.replica.electionTimeout
        }
        let lacking = archive.lacking(among: reachable, archiveContext)
        return lacking + reachable.filter { !lacking.contains($0) && lacksDetails($0) }
    }

    /// Refuses a write that has to wait for the archive. Claims never do.
    mutating func refusesForArchive(_ write: Write) -> Bool {
        switch write.call.command {
        case let command where command.feedsArchive: refuse(write.client, Self.archiveIsBehind, over: .journalQueueBytes)
        // Without a plan, it would skip the archive.
        case .startBulk(let want) where want.purgesComplete && awaitsArchivePlan:
            reply(.failed(ArchiveReadContext.noPlanYet), to: write.client)
        default: return false
        }
        return true
    }

    static let archiveIsBehind = JobboardError(
        .overloaded, "the nodes' disks are behind with storing finished jobs; try again shortly")

    // MARK: Status

    func addArchive(to status: inout NodeStatus) {
        status.archive = archive.status(archiveContext)
        if let skip = state.machine.archive[.events]?.skipped.ranges.last, skip.upperBound == state.recentEvents.nextPosition {
            status.archive.lastBeforeRestore = skip.lowerBound - 1
        }
        // A restore's jump is no gap.
        let finished = status.archive[.finished]
        guard finished.missing == 0, finished.lost == 0, archivePlan(.finished)?.skipped.isEmpty == false else { return }
        status.finishedSince = archive.oldestTime ?? status.finishedSince
    }
}

extension Command {
    var feedsArchive: Bool {
        switch self {
        case .post, .consume: true
        case .workflow(.send(let want)): want.post != nil
        default: false
        }
    }
}

extension EngineEffect {
    static func archive(_ message: ArchiveMessage, to peer: NodeID) -> EngineEffect {
        .transfer(to: peer, .archive(message.bytes))
    }
}
