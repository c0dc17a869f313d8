import Primitives
import Testing

@testable import BoardRules
@testable import BoardState

/// No board can use up or delay what another needs.
@Suite struct ShareTests {
    enum Shared: CaseIterable { case groups, schedules, timedKeys, bulkOperations, idempotencyKeys }

    private func take(_ shared: Shared, _ number: UInt64, on name: String, _ board: inout BoardFixture) -> JobboardError.Code? {
        var job: NewJob = newJob(number)
        var key: IdempotencyKey? = nil
        switch shared {
        case .groups: job.group = "g\(number)"
        case .timedKeys:
            job.key = "k\(number)"
            job.keyLasts = .seconds(60)
        case .idempotencyKeys:
            let digest = ContentDigest(high: 0, low: number)
            key = IdempotencyKey(name: .init(text: digest), content: digest)
        case .schedules:
            return board.run(.flow(board: name, .setSchedule(Schedule("s\(number)", .every(.seconds(1)), job: newJob(0))))).code
        case .bulkOperations:
            board.post(job, board: name)
            return board.run(.startBulk(BulkRequest(board: name, filter: JobFilter([.name("n")]), action: .restore))).code
        }
        return board.run(.post(board: name, jobs: [job]), key: key).code
    }

    @Test(arguments: Shared.allCases, [DataFormat.two, .three])
    func `the board that has used up a limit is refused, and others are not`(shared: Shared, format: DataFormat) {
        var limits = BoardLimits()
        limits.groups = 4
        limits.schedules = 4
        limits.bulkOperations = 4
        limits.idempotencyKeys = 4
        limits.timedKeys = 4
        limits.postJobs = 1
        var board = BoardFixture(format: format, limits: limits)
        var codes: [JobboardError.Code?] = []
        for number in 1...6 as ClosedRange<UInt64> { codes.append(take(shared, number, on: number < 6 ? "a" : "b", &board)) }
        let last: JobboardError.Code? = format == .three ? nil : .overloaded
        #expect(codes == [nil, nil, nil, nil, .overloaded, last])
        InvariantChecker(board.machine).checkOrStop()
    }

    @Test(arguments: [DataFormat.two, .three]) func `boards take turns at their cascades`(format: DataFormat) {
        var board = BoardFixture(format: format, changing: { $0.dependantsPerBlock = 100 })
        board.post(newJob(1), newJob(2, after: [1]), board: "quiet")
        let dependants = (4...400 as ClosedRange<UInt64>).map { newJob($0, after: [3]) }
        #expect(board.run(.post(board: "default", jobs: [newJob(3)] + dependants)).error == nil)
        board.finish(3)
        #expect(board.claim(jobID(1)).error == nil && board.consume(jobID(1)).error == nil)
        board.wait(1)
        let taken = board.next(board: "quiet")
        #expect(taken.count == (format == .three ? 1 : 0))
    }

    @Test(arguments: [DataFormat.two, .three]) func `many groups follow a new policy in turn`(format: DataFormat) {
        var board = BoardFixture(
            format: format,
            changing: {
                $0.groupsAtOnce = 2
                $0.dependantsPerBlock = 2
            })
        for number in 1...9 as ClosedRange<UInt64> { board.post(number...number, group: "g\(number)") }
        board.setPolicy("*", GroupPolicy(running: 0))
        #expect(board.machine.claimableCount(board: "default") == (format == .three ? 7 : 0))
        let blocks = board.settle()
        #expect(blocks <= 4 && board.take().isEmpty)
    }
}
