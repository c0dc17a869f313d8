import NIOConcurrencyHelpers
import NodeEngine
import WireFormat

/// Counts what is queued for a node's threads against one budget that they share.
///
/// `@unchecked`: mutable state is guarded by `lock`.
final class BudgetMeter: @unchecked Sendable {
    private let budget: Budget
    private let limit: Int
    private let lock = NIOLock()
    private var used = 0
    private var refused: UInt64 = 0

    init(_ budget: Budget, _ budgets: Budgets = Budgets()) {
        self.budget = budget
        limit = budgets[budget]
    }

    /// Takes `count` from the budget; returns false, and takes nothing, if less is left. A single item larger than the whole
    /// budget is accepted while nothing else is queued.
    func take(_ count: Int = 1) -> Bool {
        lock.withLock {
            guard used == 0 || used + count <= limit else {
                refused += 1
                return false
            }
            used += count
            return true
        }
    }

    func giveBack(_ count: Int = 1) {
        lock.withLock { used = max(0, used - count) }
    }

    var reading: BudgetReading {
        lock.withLock { BudgetReading(name: budget.name, used: UInt64(used), limit: UInt64(limit), refused: refused) }
    }
}

/// The budgets for the work that peers request from a node's disk and snapshot threads.
struct PeerQueues: Sendable {
    let questions: BudgetMeter
    let blocks: BudgetMeter

    init(_ budgets: Budgets = Budgets()) {
        questions = BudgetMeter(.peerQuestions, budgets)
        blocks = BudgetMeter(.repairBytes, budgets)
    }

    var readings: [BudgetReading] { [questions.reading, blocks.reading] }
}
