import BoardState
import NodeEngine

extension SimulatedCluster {
    /// For the history, each change is an operation of its own, which happened when it was committed.
    mutating func recordBulkChanges() {
        for event in checker.takeBulkChanges() {
            guard let job = event.job, event.board != SimulatedResults.board else { continue }
            let (action, state): (Operation.Action, JobState?) =
                switch event.kind {
                case .restored: (.restore, .unclaimed)
                case .trashed: (.trash, .trashed)
                case .purged: (.purge, nil)
                default: (.set, .unclaimed)
                }
            var operation = Operation(client: "bulk-\(event.bulk ?? 0)", action, jobs: [job], called: time)
            operation.returned = time
            operation.answer = .done(state: state)
            checker.record.ended(operation)
        }
    }

    /// The faults have ended, so bulk operations must go on until they end.
    mutating func awaitEndOfBulk() throws {
        var examined = 0
        var movedAt = time
        while checker.reference.state.machine.runningBulkOperations > 0 {
            try advance(until: time + 50_000)
            let now = checker.reference.state.machine.bulkOperations.reduce(0) { $0 + $1.examined }
            if now != examined {
                examined = now
                movedAt = time
            }
            guard time < movedAt + 5_000_000 else {
                throw Violation("\(checker.reference.state.machine.runningBulkOperations) bulk operations stand still")
            }
        }
    }
}
