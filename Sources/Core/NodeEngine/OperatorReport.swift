import Consensus
import WireFormat

/// What operators are told of this node. Nothing is decided by it.
struct OperatorReport: Sendable {
    /// The last report of the disk's thread.
    var disk = DiskReport()
    var leaders = LeaderWatch()
    private var logTime = LogTimeMonitor()
    /// How often requests were refused since the node started, by the budget that they would have exceeded.
    private var refusals: [Budget: UInt64] = [:]

    mutating func refused(over budget: Budget) { refusals[budget, default: 0] += 1 }

    func reading(_ budget: Budget, used: Int, limit: Int) -> BudgetReading {
        BudgetReading(name: budget.name, used: UInt64(used), limit: UInt64(limit), refused: refusals[budget] ?? 0)
    }

    /// `ahead`: by how many milliseconds log time is ahead of the clocks. Nil if no warning is due.
    mutating func logTimeNotice(_ ahead: UInt64, now: UInt64) -> Notice? {
        logTime.check(ahead, now: now).map { .logTimeAhead(milliseconds: $0) }
    }
}
