import BoardState
import Consensus
import WireFormat

// A node whose disk falls far behind drops pages, and later copies them from its peers. That is safe only for a minority, so
// posts and consumes wait while no majority keeps up.
extension Engine {
    mutating func noteBacklog(_ isBacklogged: Bool) {
        routes.archive.own.isBacklogged = isBacklogged
        // The next report would have to wait for the backlog.
        routes.archive.reports[replica.id]?.report.isBacklogged = isBacklogged
        guard let report = routes.archive.reports[replica.id]?.report else { return }
        for peer in replica.peers { send(.report(report), to: peer) }
        checkBacklogs()
    }

    mutating func checkBacklogs() {
        let voters = replica.configuration.voters
        routes.archive.holdsBackWrites =
            voters.contains { routes.archive.reports[$0]?.report.isBacklogged == true && isReachable($0) }
            && 2 * voters.count { freshReport(of: $0)?.isBacklogged == false } <= voters.count
    }

    /// Refuses a write that has to wait for the archive. Claims never do.
    mutating func refusesForArchive(_ write: Write) -> Bool {
        switch write.call.command {
        case let command where command.feedsArchive: refuse(write.client, Self.archiveIsBehind, over: .journalQueueBytes)
        // Without a plan, it would skip the archive.
        case .startBulk(let want) where want.purgesComplete && awaitsArchivePlan: reply(.failed(Self.noPlanYet), to: write.client)
        default: return false
        }
        return true
    }

    static let archiveIsBehind = JobboardError(
        .overloaded, "the nodes' disks are behind with storing finished jobs; try again shortly")
}

extension Command {
    var feedsArchive: Bool {
        switch self {
        case .post, .consume: true
        default: false
        }
    }
}
