import BoardState
import Consensus
import WireFormat

/// What `ArchiveRequests` needs to know of its node at one moment. It must not outlive the call that it is made for, or the next
/// change of the boards would copy their pages.
struct ArchiveReadContext: Sendable {
    var state: AppliedState
    /// The cluster's time.
    var time: JobTimestamp
    /// Monotonic, in milliseconds.
    var now: UInt64
    var connections = Connections()
    var watches = Watches()
    /// Nil before format 4, and while no voter stores the part.
    var plans = PerPart<ArchivePlan?>(all: nil)
    /// The positions in this node's files.
    var readable = PerPart(all: RangeSet<UInt64>())
    var hasPeers = false
    /// As far as this node knows, no member stores finished jobs.
    var hasNoStoredJobs = false
    /// This node has finished jobs on disk that no plan covers yet.
    var awaitsPlan = false

    static let noPlanYet = JobboardError(.unavailable, "the nodes are still comparing their archives; try again shortly")

    var mayFindEvents: Bool { state.recentEvents.hasJournal || plans.events != nil }
    var mayFindFinished: Bool { state.machine.finished != nil || plans.finished != nil }
    var lostFinished: RangeSet<UInt64> { plans.finished?.lost ?? RangeSet() }

    func isConnected(_ client: ClientReference) -> Bool { connections.contains(client.connection) }

    /// Whether some member is meant to have the answer. Without a plan, a search skips holes, so a peer could miss what this node
    /// has.
    func isKept(_ question: ArchiveQuestion) -> Bool { plans[question.start.part]?.keeps(question.start.position) == true }

    /// Where a search of these positions goes on; nil if nothing is left. It leaves out what the cluster no longer has.
    func nextRange(of part: ArchivePart, in positions: Range<UInt64>) -> SearchRange? {
        guard let plan = plans[part] else { return positions.isEmpty ? nil : SearchRange(positions, skipsHoles: true) }
        let run = plan.kept(before: positions.upperBound).ranges.last?.clamped(to: positions)
        return run.flatMap { $0.isEmpty ? nil : SearchRange($0) }
    }

    /// Those of the positions that the cluster has; until there is a plan, those that this node has.
    func archived(_ part: ArchivePart, in positions: Range<UInt64>) -> RangeSet<UInt64> {
        (plans[part]?.kept(before: positions.upperBound) ?? readable[part]).intersection(RangeSet(positions))
    }

    func unreadable(_ part: ArchivePart) -> JobboardError {
        guard plans[part] != nil else {
            return JobboardError(.unavailable, "this node can't read its event journal right now; try again shortly")
        }
        let text = "no node that can be reached has this part of the archive; see 'jobboard status'"
        return JobboardError(.unavailable, text, reason: .archive)
    }
}
