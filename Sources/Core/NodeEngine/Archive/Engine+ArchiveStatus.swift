import BoardState
import Consensus
import WireFormat

// Tells operators the state of the archive.
extension Engine {
    func addArchive(to status: inout NodeStatus) {
        status.archive = archiveStatus
        // A restore's jump is no gap.
        let finished = status.archive[.finished]
        guard finished.missing == 0, finished.lost == 0, archivePlan(.finished)?.skipped.isEmpty == false else { return }
        status.finishedSince = routes.archive.own.progress.oldestTime ?? status.finishedSince
    }

    var archiveStatus: ArchiveStatus {
        var status = ArchiveStatus()
        for part in ArchivePart.allCases { if let plan = archivePlan(part) { status[part] = self.status(of: part, plan) } }
        if let skip = state.machine.archive[.events]?.skipped.ranges.last, skip.upperBound == state.history.nextPosition {
            status.lastBeforeRestore = skip.lowerBound - 1
        }
        return status
    }

    private func status(of part: ArchivePart, _ plan: ArchivePlan) -> ArchiveStatus.Part {
        var status = ArchiveStatus.Part()
        (status.first, status.lost) = (plan.first, plan.lost.size)
        guard var own = routes.archive.reports[replica.id]?.report[part] else {
            // It has only just started.
            if state.history.hasJournal { status.missing = plan.kept(before: state.history.nextPosition).size }
            return status
        }
        // The newest events stay in memory until their page is full.
        own.end = max(own.end, min(routes.archive.own.installed, part == .events ? state.history.unrecorded ?? .max : .max))
        let reports = replica.configuration.members.map { $0 == replica.id ? own : freshReport(of: $0)?[part] }
        status.missing = own.holes(in: plan).subtracting(plan.lost).size
        // Once all have reported, the leader records the rest as lost.
        if reports.contains(nil), let end = reports.compactMap(\.self?.end).min() {
            status.unavailable = reports.compactMap(\.self).reduce(plan.kept(before: end)) { $0.subtracting($1.held) }.size
        }
        let voters = zip(replica.configuration.members, reports).filter { replica.configuration.isVoter($0.0) }
        (status.isShort, status.isClusterShort) = (own.isShort, 2 * voters.count { $1?.isShort == true } > voters.count)
        status.isLimited = plan.limits.contains { $0.bytes > own.maxBytes || $0.bytes > 0 && $0.age > own.maxAge }
        return status
    }

    mutating func logArchiveChanges() {
        guard routes.archive.reports[replica.id] != nil else { return }
        let status = archiveStatus
        for part in ArchivePart.allCases {
            let (old, new) = (routes.archive.own.logged[part], status[part])
            var changes: [Notice.ArchiveChange] = []
            if new.lost > old.lost { changes.append(.lost(new.lost)) }
            if new.isShort, !old.isShort { changes.append(.ownShortage) }
            if new.isClusterShort, !old.isClusterShort { changes.append(.clusterShortage) }
            if (new.missing > 0) != (old.missing > 0) { changes.append(.missing(new.missing)) }
            for change in changes { effects.append(.notice(.archive(part, change))) }
        }
        routes.archive.own.logged = status
    }
}
