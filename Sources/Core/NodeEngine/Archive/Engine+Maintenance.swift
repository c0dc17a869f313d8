import BoardState
import Consensus
import WireFormat

// Operators' requests about the nodes' files. The client repeats each until it is done, so none outlasts its client by much.
extension Engine {
    /// For this many milliseconds after `declare-lost`, a change of members doesn't wait for details that a silent one may have.
    private static let declarationTime: UInt64 = 600_000

    mutating func answer(_ step: MaintenanceStep) -> Response {
        switch step {
        case .eraseLog(let index):
            guard snapshots.erasedLog < index else { return .ready(true) }
            guard replica.headroom == .ample else { return refusal("is short of disk space") }
            if min(state.index, replica.durableIndex) >= index { effects.append(.eraseLog) }
            return .ready(false)
        case .eraseArchive(let position): return eraseArchive(through: position)
        case .eraseEvents(let position): return eraseEvents(through: position)
        case .snapshot:
            snapshots.schedule.requestMark()
            return .ready(true)
        case .declareLost:
            let isDone = !awaitsArchivePlan && archive.status(archiveContext).parts { $0.unavailable > 0 } == nil
            details.peers.acceptsLossesUntil = turn.now.monotonic + Self.declarationTime
            archive.declareLost(!isDone, now: turn.now.monotonic)
            return .ready(isDone)
        case .acknowledgeLoss(let part, let positions): return acknowledge(positions, of: part)
        case .advanceClock(let target): return advanceClock(toward: target)
        }
    }

    private mutating func acknowledge(_ positions: RangeSet<UInt64>, of part: ArchivePart) -> Response {
        guard let plan = archivePlan(part) else { return .ready(true) }
        let open = positions.intersection(plan.lost).subtracting(plan.acknowledged)
        guard !open.isEmpty else { return .ready(true) }
        archive.acknowledge(open, of: part, now: turn.now.monotonic)
        return .ready(false)
    }

    private mutating func eraseEvents(through position: UInt64) -> Response {
        do throws(JobboardError) {
            try state.machine.format.require(.erasedEvents, for: "erasing events")
        } catch {
            return .failed(error)
        }
        guard erasedEvents <= position else { return .ready(true) }
        if position <= state.machine.lastPosition { archive.eraseEvents(before: position + 1, now: turn.now.monotonic) }
        return .ready(false)
    }

    private func refusal(_ reason: String) -> Response {
        .failed(JobboardError(MaintenanceStep.refused, "node \(replica.id) \(reason); its files can't be erased now"))
    }

    private mutating func eraseArchive(through position: UInt64) -> Response {
        if settings.hasUnusedFinishedFiles {
            return refusal("has finished-* files although it stores no finished jobs: delete them and restart it")
        }
        guard position <= state.machine.lastPosition else { return .ready(false) }
        // Held jobs may have been purged just now.
        if !details.repair.lost.isEmpty, details.upkeep.isNew(erasure: position) { details.repair.suspect() }
        let areDetailsErased = !details.isInUse || details.upkeep.erase(through: position)
        if !areDetailsErased, details.repair.isSettled, !details.repair.lost.isEmpty {
            return refusal("keeps damaged files for jobs whose details are lost: purge those jobs first (see 'jobboard status')")
        }
        switch archive.erase(through: position, archiveContext) {
        case .done: return .ready(!awaitsArchivePlan && areDetailsErased)
        case .waiting: return .ready(false)
        case .refused(let reason): return refusal(reason)
        }
    }
}
