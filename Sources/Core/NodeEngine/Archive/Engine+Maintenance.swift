import BoardState
import Consensus
import WireFormat

// Operators' requests about the nodes' files. The client repeats each until it is done, so none outlasts its client by much.
extension Engine {
    mutating func answer(_ step: MaintenanceStep) -> Response {
        guard state.machine.hasArchive else {
            let text = "this needs format 4: upgrade all nodes, then run 'jobboard upgrade finalize'"
            return .failed(JobboardError(.unsupported, text))
        }
        switch step {
        case .eraseLog(let index):
            guard snapshots.erasedLog < index else { return .ready(true) }
            guard replica.headroom == .ample else { return refusal("is short of disk space") }
            if min(state.index, replica.durableIndex) >= index { effects.append(.eraseLog) }
            return .ready(false)
        case .eraseArchive(let position): return eraseArchive(through: position)
        case .snapshot:
            snapshots.schedule.requestMark()
            return .ready(true)
        case .declareLost:
            let isDone = !awaitsArchivePlan && archiveStatus.parts { $0.unavailable > 0 } == nil
            routes.archive.ignoresSilentUntil = isDone ? 0 : turn.now.monotonic + freshness
            return .ready(isDone)
        case .acknowledgeLoss: return .failed(JobboardError(.unsupported, "this version can't acknowledge losses"))
        }
    }

    private func refusal(_ reason: String) -> Response {
        .failed(JobboardError(MaintenanceStep.refused, "node \(replica.id) \(reason); its files can't be erased now"))
    }

    private mutating func eraseArchive(through position: UInt64) -> Response {
        if settings.hasUnusedFinishedFiles {
            return refusal("has finished-* files although it stores no finished jobs: delete them and restart it")
        }
        guard position <= state.machine.lastPosition else { return .ready(false) }
        if position > routes.archive.own.erasure.through { routes.archive.own.erasure = .init(through: position, isNew: true) }
        guard let own = routes.archive.reports[replica.id]?.report[.finished] else { return .ready(false) }
        // A hole may have the marks for older files.
        let end = position + 1
        let lacksMarks = !archived(.finished, in: min(own.held.ranges.first?.lowerBound ?? end, end)..<end).isSubset(of: own.held)
        if lacksMarks, own.isShort { return refusal("has no space to copy the archive") }
        let isErased = routes.archive.own.progress.erased > position && !routes.archive.own.erasure.isNew
        if isErased, !lacksMarks, !awaitsArchivePlan { return .ready(true) }
        (routes.archive.erasing, routes.archive.own.erasure.until) = (0, turn.now.monotonic + freshness)
        return .ready(false)
    }

    /// What the next round of upkeep should erase. While an operator waits, that is also what settings hide, and lost damage.
    mutating func takeErasureOrders() -> ArchiveOrders.Erasure {
        let asked = routes.archive.own.erasure
        let isAsked = turn.now.monotonic < asked.until
        var orders = ArchiveOrders.Erasure(hidden: state.machine.hiddenJobs(withSettings: isAsked))
        guard isAsked else { return orders }
        if let plan = archivePlan(.finished) { orders.abandoned = plan.lost.union(RangeSet(0..<plan.first)) }
        if asked.isNew {
            (orders.startsOver, routes.archive.own.erasure.isNew, routes.archive.own.progress.erased) = (true, false, 0)
        }
        return orders
    }
}
