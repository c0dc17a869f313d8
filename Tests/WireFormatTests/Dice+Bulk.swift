import BoardRules

extension Dice {
    mutating func bulkRequest() -> BulkRequest {
        let actions: [BulkAction] = [.restore, .retry, .trash, .purge, .set(changes())]
        var want = BulkRequest(board: text(), filter: filter(), action: actions[below(5)])
        want.maxJobs = maybe { $0.number() }
        want.perSecond = maybe { $0.small() }
        want.worker = maybe { $0.text() }
        want.reason = maybe { $0.text() }
        return want
    }

    mutating func bulkOperation() -> BulkOperation {
        var operation = BulkOperation(id: number(), bulkRequest(), startedOn: time(), expected: jobs())
        operation.state = BulkOperation.State.allCases[below(3)]
        operation.endedOn = maybe { $0.time() }
        operation.examined = jobs()
        operation.changed = jobs()
        operation.skipped = jobs()
        operation.cursor = number()
        operation.resumesOn = time()
        return operation
    }

    mutating func bulkPreview() -> BulkPreview {
        BulkPreview(
            examined: jobs(), expected: jobs(), matched: jobs(), skipped: jobs(), sample: list { $0.job() },
            cursor: maybe { BulkPreview.Cursor(after: $0.number(), last: $0.number()) }, position: number())
    }

    private mutating func jobs() -> Int { Int(number() >> 2) }
}
