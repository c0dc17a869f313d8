import Primitives
import Testing

@testable import BoardRules
@testable import BoardState

/// From format 6 on, the state has a reference in place of large details.
@Suite struct LargeDetailsTests {
    private static let large = Array("\"\(String(repeating: "a", count: 5000))\"".utf8)

    private func board(format: DataFormat = .newest, jobs: ClosedRange<UInt64> = 1...2) -> BoardFixture {
        var board = BoardFixture(format: format)
        board.machine.detailsChanges = DetailsChanges()
        for number in jobs { board.post(newJob(number) { $0.details = Self.large }) }
        return board
    }

    private func hold(_ number: UInt64, _ isHeld: Bool = true, on board: inout BoardFixture, keyOffset: UInt64 = 0) throws {
        let job = try #require(board.machine.job(jobID(number)))
        let link = JobLink(board: job.board, id: job.id, position: job.position)
        let hold = JobHold(link, key: job.position + keyOffset, isHeld: isHeld, fence: job.fence ?? 0)
        _ = board.send(SessionCommand(session: 0, sequence: 0, acknowledgedBelow: 0, command: .holdJobs([hold])))
        try InvariantChecker(board.machine).check()
    }

    @Test func `the state keeps only a reference, and hands over the bytes`() throws {
        var board = board()
        let job = try #require(board.machine.job(jobID(1)))
        #expect(job.detailsReference == DetailsReference(key: job.position, details: Self.large))
        #expect(board.machine.detailsChanges?.added.map(\.bytes) == [Self.large, Self.large])
        #expect(board.machine.largeDetailsBytes == 2 * Self.large.count)
        #expect(board.machine.accountedBytes + 9000 < self.board(format: .five).machine.accountedBytes)
        _ = (board.claim(jobID(1)), board.consume(jobID(1)))
        #expect(
            board.machine.detailsChanges?.ended.first == job.detailsReference
                && board.machine.largeDetailsBytes == Self.large.count)
    }

    @Test func `jobs from before format 6 keep their details in the state`() throws {
        var board = board(format: .five)
        board.machine.raise(to: .six)
        #expect(board.next().map(\.details) == [Self.large] && board.machine.largeDetailsBytes == 0)
    }

    @Test func `as many jobs fit into a claim as before`() {
        var old = board(format: .five, jobs: 1...1000)
        var new = board(jobs: 1...1000)
        let before = old.next(1000)
        let now = new.next(1000)
        #expect(before.count < 1000 && now.map(\.answerBytes) == before.map(\.answerBytes))
    }

    @Test func `a held job is skipped, and keeps its place`() throws {
        var board = board(jobs: 1...3)
        try hold(1, on: &board)
        #expect(board.next().map(\.id) == [jobID(2)] && board.claim(jobID(1)).error?.reason == .detailsLost)
        try hold(1, false, on: &board)
        #expect(board.next().map(\.id) == [jobID(1)] && board.machine.heldCount == 0)
    }

    @Test func `a hold takes back the claim that could not be answered`() throws {
        var board = board()
        _ = board.next()
        try hold(1, on: &board)
        let job = try #require(board.machine.job(jobID(1)))
        #expect(job.state == .unclaimed && job.claims == 0 && board.machine.heldCount == 1)
    }

    @Test func `a hold for other details changes nothing`() throws {
        var board = board()
        try hold(1, on: &board, keyOffset: 1)
        #expect(board.events.isEmpty && board.machine.heldCount == 0)
    }
}
