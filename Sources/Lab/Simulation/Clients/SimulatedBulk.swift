import BoardRules
import Consensus

/// The bulk operations of a simulated client.
struct SimulatedBulk {
    /// Nil in runs without them. A separate random stream.
    var random: SplitMix64?
    /// The last operation that the client began.
    var last: UInt64?

    /// Begins a bulk operation now and then, and cancels one of them.
    mutating func command() -> Command? {
        guard let dice = random?.below(150) else { return nil }
        // At once, while its steps are in flight.
        if let last = last.take(), dice < 50 { return .cancelBulk(last) }
        guard dice < 2 else { return nil }
        let number = random?.next() ?? 0
        var changes = JobChanges()
        // As with `set` of a single job, so that the history need not know delays.
        changes.priority = JobPriority.allCases[Int(number >> 8 % 5)]
        changes.notBefore = JobTimestamp(milliseconds: 0)
        let action =
            [.restore, .retry, .retry, .trash, .purge, .set(changes), .set(changes)][Int(number >> 16 % 7)] as BulkAction
        var want = BulkRequest(board: SimulatedClient.board, filter: JobFilter(), action: action)
        if number >> 48 % 4 == 0, let filter = try? JobFilter("tag=even") { want.filter = filter }
        // Some jobs must be left to work on.
        if action == .trash { want.limit = 1 + Int(number >> 24 % 3) }
        if number >> 32 % 3 == 0 { want.rate = 50 + Int(number >> 40 % 200) }
        return .startBulk(want)
    }
}
