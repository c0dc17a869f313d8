import Primitives
import TestSupport
import Testing

@testable import BoardRules
@testable import BoardState

/// Each walk of a family reads a few steps for each job, however deep or wide the family is.
@Suite struct FamilyCostTests {
    struct Family: CustomTestStringConvertible {
        let size: UInt64
        let isDeep: Bool

        static let all = [300, 3000].flatMap { [Family(size: $0, isDeep: true), Family(size: $0, isDeep: false)] }

        var testDescription: String { "\(size) \(isDeep ? "deep" : "wide")" }
        var leaves: ClosedRange<UInt64> { (isDeep ? size : 2)...size }
        var budget: Int { 12 * Int(size) }
    }

    private var board = BoardFixture()

    /// Without the invariants, whose check reads all jobs.
    private mutating func run(_ command: Command) { #expect(board.run(command).error == nil) }

    private mutating func claim(_ number: UInt64) {
        run(.claim(board: "default", job: jobID(number), who: "w1", leaseMilliseconds: 600_000, stepSupport: .attempts))
    }

    private mutating func build(_ family: Family, hasHooks: Bool = true) {
        func job(_ number: UInt64) -> NewJob { newJob(number) { if hasHooks { $0.onTrash = newJob(0, "undo") } } }
        board.post(job(1))
        let width: UInt64 = family.isDeep ? 1 : 1000
        for first in stride(from: 2, through: family.size, by: Int(width)) {
            let caller = family.isDeep ? first - 1 : 1
            let numbers = first...min(first + width - 1, family.size)
            let steps = numbers.map { NewStep("c\($0)", .child(job($0), isDetached: false)) }
            if board[caller]?.state != .claimed { claim(caller) }
            let wait = numbers.upperBound == family.size || family.isDeep ? StepWait(steps.map(\.name)) : nil
            run(.workflow(.record(StepRequest(board.owner(caller), steps: steps, wait: wait))))
        }
    }

    private var readyHooks: Int { board.machine.claimableCount(board: "default") }
    private var stepsRead: Int { board.machine.knownRuns.stepsRead }

    /// The steps that the parts of a dry run read.
    private func costOfDryRun(_ action: BulkAction, _ terms: [JobFilter.Term] = [], reset: StepReset? = nil) -> Int {
        var want = BulkRequest(board: "default", filter: JobFilter(terms), action: action)
        want.reset = reset
        let machine = board.machine
        var search = BulkSearch(cursor: 0)
        var cost = 0
        while !search.isComplete, let index = machine.boards.indexes["default"] {
            var review = BulkReview(want, in: machine, at: machine.now)
            search = machine.search(want, on: index, after: search.cursor, through: .max - 1, at: machine.now, most: 2000) {
                review.add($0, in: $1, refusal: $2)
            }
            cost += search.stepsRead + review.stepsRead
        }
        return cost
    }

    @Test(.long, arguments: Family.all, [false, true])
    mutating func `a cancel reads each step a few times, and so do the ends of its runs`(family: Family, isRunning: Bool) {
        build(family)
        if isRunning { for leaf in family.leaves { claim(leaf) } }
        run(.cancel(board: "default", job: jobID(1)))
        board.settle()
        #expect(readyHooks == (isRunning ? 0 : Int(family.size)))
        for leaf in family.leaves where isRunning { run(.workflow(.windUp(board.owner(leaf), steps: [], hasEnded: true))) }
        #expect(readyHooks == family.size && stepsRead <= family.budget, "\(stepsRead)")
        let asked: [JobFilter.Term] = [.failure(containing: "cancelled")]
        for reset in [nil, .keepSteps, .afresh] as [StepReset?] {
            #expect(costOfDryRun(.restore, asked, reset: reset) <= family.budget)
        }
        #expect(costOfDryRun(.purge) <= family.budget)
        for number in 1...family.size {
            run(.workflow(.restore(board: "default", job: jobID(number), .keepSteps, revives: false)))
        }
        #expect(stepsRead <= 2 * family.budget, "\(stepsRead)")
    }

    @Test(.long, arguments: Family.all, [false, true])
    mutating func `a failure that climbs a family reads each step a few times`(family: Family, hasHooks: Bool) {
        build(family, hasHooks: hasHooks)
        for number in (1...family.size).reversed() {
            claim(number)
            run(.trash(board.owner(number), reason: "broken"))
        }
        #expect(stepsRead <= family.budget && costOfDryRun(.retry) <= family.budget, "\(stepsRead), \(costOfDryRun(.retry))")
    }

    @Test mutating func `a bulk cancel reads each step a few times`() {
        let family = Family(size: 300, isDeep: true)
        build(family)
        #expect(board.bulk(.cancel, [.name("n")]) != nil && readyHooks == 300 && stepsRead <= family.budget)
    }

    @Test mutating func `a hook waits if its family is too large to search`() {
        board = BoardFixture {
            $0.steps = 4
            $0.pageScan = 4
        }
        build(Family(size: 20, isDeep: true))
        claim(20)
        board.cancel(jobID(1))
        #expect(readyHooks == 0)
    }
}
