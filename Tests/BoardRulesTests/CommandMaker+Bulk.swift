@testable import BoardRules
@testable import BoardState

extension CommandMaker {
    /// Begins, continues or cancels a bulk operation.
    mutating func bulkCommand() -> Command {
        if let operation = operations.randomElement(using: &random), random.chance(75) {
            return random.chance(92) ? .stepBulk(operation, changes: UInt32(random.below(4))) : .cancelBulk(operation)
        }
        if random.chance(3) { return .cancelBulk(UInt64(random.below(20))) }
        var changes = JobChanges()
        changes.priority = random.pick(JobPriority.allCases)
        if random.chance(30) { changes.notBefore = JobTimestamp(milliseconds: Int64(random.below(2_000_000))) }
        var terms: [JobFilter.Term] = []
        if random.chance(40) { terms.append(.name(random.pick(["a", "b"]))) }
        if usesFlow(30) { terms.append(.group(random.pick(Self.groups))) }
        if usesWorkflows(10) { terms.append(.waitsFor(random.pick(["*", "go", "s1"]))) }
        if random.chance(10) { terms.append(.failures(atLeast: 1)) }
        if random.chance(10) { terms.append(.priority([random.pick(JobPriority.allCases), .normal])) }
        if random.chance(15) { terms.append(.state([random.pick([.trashed, .unclaimed, .claimed, .complete])])) }
        if usesCare(20) { terms.append(.failure(containing: random.pick(["cancelled", "cancelled", "unknown", "e"]))) }
        var want = BulkRequest(
            board: random.pick(["x", "x", "y"]), filter: JobFilter(terms),
            action: random.pick([.restore, .restore, .retry, .trash, .purge, .set(changes)]))
        if usesResults(15) {
            want.action = .cancel
            want.limit = 3
        }
        if want.action == .restore || want.action == .retry { want.includesDependants = usesResults(70) }
        if random.chance(20) { want.limit = random.below(5) }
        if random.chance(20) { want.rate = 1 + random.below(20) }
        return .startBulk(want)
    }
}
