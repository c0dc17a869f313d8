extension InvariantChecker {
    /// Checks the bulk operations, which are few.
    func checkBulkOperations() throws(BrokenInvariant) {
        var running = 0
        var bytes = 0
        var last = 0 as UInt64
        for operation in machine.bulk.all {
            let id = operation.id
            try require(id > last && id <= machine.lastPosition, "bulk operation \(id) is out of order")
            if let error = machine.validator.validate(.startBulk(operation.request)) { throw BrokenInvariant(error.message) }
            try require(operation.cursor < id, "bulk operation \(id) went on past its beginning")
            try require(operation.isRunning == (operation.endedOn == nil), "bulk operation \(id) runs and has ended")
            try require(
                operation.startedOn <= machine.now && operation.endedOn ?? machine.now <= machine.now
                    && operation.resumesOn >= operation.startedOn,
                "bulk operation \(id): bad times")
            // Each job that it has looked at was posted at another position, or consumed at one if it was in the archive.
            let stored = machine.hasArchive && operation.request.purgesComplete ? id : 0
            try require(
                operation.changed >= 0 && operation.skipped >= 0 && operation.expected >= 0
                    && operation.changed <= operation.examined && operation.skipped <= operation.examined - operation.changed
                    && operation.examined <= operation.cursor + stored,
                "bulk operation \(id) has counted too much")
            try require(
                operation.request.maxJobs.map { UInt64(operation.changed) <= $0 } ?? true,
                "bulk operation \(id) has changed more than it may")
            running += operation.isRunning ? 1 : 0
            bytes += operation.cost
            last = id
        }
        try require(running == machine.bulk.running && bytes == machine.bulk.bytes, "the bulk operations differ from a recount")
        try require(
            running <= machine.withReserve(machine.limits.bulkOperations)
                && machine.bulk.all.count - running <= machine.limits.endedBulkOperations,
            "there are too many bulk operations")
    }
}

extension BoardLimits {
    /// The most bulk operations in a state: the running ones, and the ended ones that are remembered.
    var maxBulkOperations: Int { bulkOperations + endedBulkOperations }
}

extension Mixer {
    mutating func combine(_ operation: BulkOperation) {
        combine(operation.id)
        combine(operation.request.board)
        combine(operation.request.filter.description)
        combine(operation.request.action.name)
        if case .set(let changes) = operation.request.action {
            combine(changes.priority.map { UInt64($0.rawValue) })
            combine(changes.notBefore)
            combine(changes.tags.map { UInt64($0.count) })
            for tag in changes.tags ?? [] { combine(tag) }
            combine(changes.failureLimit)
        }
        if operation.request.includesDependants { combine(1 as UInt64) }
        combine(operation.request.maxJobs)
        combine(operation.request.perSecond)
        combine(operation.request.worker)
        combine(operation.request.reason)
        combine(operation.startedOn)
        combine(UInt64(operation.state.rawValue))
        combine(operation.endedOn)
        for count in [operation.expected, operation.examined, operation.changed, operation.skipped] { combine(UInt64(count)) }
        combine(operation.cursor)
        combine(operation.resumesOn)
    }
}
