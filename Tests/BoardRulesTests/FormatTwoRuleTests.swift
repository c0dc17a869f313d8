import Primitives
import Testing

@testable import BoardRules
@testable import BoardState

/// The rules that format 2 corrects. Format 1 must keep its results, since its logs are replayed.
@Suite struct FormatTwoRuleTests {
    private func keyed(_ number: UInt64, _ conflict: KeyConflict, _ change: (inout NewJob) -> Void = { _ in }) -> NewJob {
        newJob(number) { job in
            job.key = "k"
            job.onConflict = conflict
            change(&job)
        }
    }

    private func fixture(_ isTwo: Bool) -> BoardFixture { BoardFixture(format: isTwo ? .two : .one) }

    @Test func `each feature begins with its own format`() {
        func features(_ format: DataFormat) -> [Bool] {
            [FormatFeature.backoffJitter, .keptTurns].map(BoardFixture(format: format).machine.format.has)
        }
        #expect([.one, .two, .three].map(features) == [[false, false], [true, false], [true, true]])
    }

    @Test(arguments: [false, true], [KeyConflict.replace, .extendDelay])
    func `a job that is put off takes the new expiry`(isTwo: Bool, conflict: KeyConflict) {
        var board = fixture(isTwo)
        board.post(
            keyed(1, .same) {
                $0.delay = .seconds(2)
                $0.expiresAfter = .seconds(3)
            })
        board.post(
            keyed(2, conflict) {
                $0.delay = .seconds(4)
                $0.expiresAfter = .seconds(3600)
            })
        board.wait(4000)
        #expect(board.take() == (isTwo ? [1] : []))
    }

    @Test(arguments: [false, true]) func `a replaced job forgets the work on its old details`(isTwo: Bool) {
        var board = fixture(isTwo)
        board.post(keyed(1, .same))
        _ = board.take()
        _ = board.run(.extend(ClaimCredential(job: jobID(1), who: "w1"), leaseMilliseconds: nil, progress: [0x31]))
        _ = board.abandon(jobID(1), failure: "no")
        let job = board.post(keyed(2, .replace))[0]
        #expect([job.failures == 0, job.lastFailure == nil, job.lastProgress == nil] == [isTwo, isTwo, isTwo])
    }

    @Test(arguments: [false, true]) func `one key twice in a post is like two posts`(isTwo: Bool) {
        var board = fixture(isTwo)
        let outcome = board.run(.post(board: "default", jobs: [keyed(1, .replace), keyed(2, .replace) { $0.details = [0x32] }]))
        #expect(isTwo ? outcome.duplicates == [false, true] && board.job(1)?.details == [0x32] : outcome.code == .duplicate)
    }

    @Test(arguments: [KeyConflict.replace, .extendDelay]) func `steady posts put a job off only to its max delay`(
        conflict: KeyConflict
    ) {
        var board = BoardFixture()
        for number in 1...5 as ClosedRange<UInt64> {
            board.post(
                keyed(number, conflict) {
                    $0.delay = .seconds(2)
                    $0.maxDelay = .seconds(5)
                })
            #expect(board.take().isEmpty)
            board.wait(1000)
        }
        #expect(board.take() == [1])
    }

    @Test(arguments: [false, true]) func `a purged job that never ran is not called complete`(isTwo: Bool) {
        var board = fixture(isTwo)
        board.post(keyed(1, .same) { $0.keyLasts = .seconds(100) })
        board.trash(1)
        _ = board.run(.purge(board: "default", job: jobID(1)))
        let answer = board.post(keyed(2, .same))[0]
        #expect(answer.isGone && answer.state == (isTwo ? .trashed : .complete))
    }

    @Test(arguments: [false, true]) func `an empty board can be paused, and the later end wins`(isTwo: Bool) {
        var board = fixture(isTwo)
        #expect(board.run(.pause(PauseRequest(board: "other", flow: .claims))).code == (isTwo ? nil : .notFound))
        board.post(newJob(1))
        for length in [nil, 1000 as UInt64] {
            _ = board.run(.pause(PauseRequest(board: "default", flow: .claims, milliseconds: length)))
        }
        board.wait(1000)
        #expect(board.take() == (isTwo ? [] : [1]))
    }

    @Test func `a timed pause of posts does not become endless beside a pause of claims`() {
        var board = BoardFixture()
        #expect(board.run(.pause(PauseRequest(board: "default", flow: .claims))) == .done)
        #expect(board.run(.pause(PauseRequest(board: "default", flow: .all, milliseconds: 1000))).code == .invalidArgument)
    }

    @Test(arguments: [false, true], [false, true]) func `jobs that fail together return apart`(isTwo: Bool, losesLease: Bool) {
        var board = fixture(isTwo)
        board.post(1...30, group: nil)
        let jobs = board.take()
        if losesLease { board.wait(30_000) } else { for job in jobs { _ = board.abandon(jobID(job), failure: "no") } }
        let waits = Set(jobs.compactMap { board.job($0)?.notBefore }.map { $0.milliseconds - board.time })
        #expect(isTwo ? waits.count > 20 && waits.allSatisfy { (750...1000).contains($0) } : waits == [1000])
        #expect(board.reasons(1).map(\.kind) == [.backoff])
    }

    @Test(arguments: BoardSettings.RetryOrder.allCases, [nil, "a"])
    func `after its backoff a job lines up as the board says`(order: BoardSettings.RetryOrder, group: String?) {
        var board = BoardFixture()
        var settings = BoardSettings()
        settings.retryOrder = order
        _ = board.run(.configure(board: "default", settings, resets: false))
        board.post(1...2, group: group)
        #expect(board.take(1) == [1] && board.abandon(jobID(1), failure: "no").error == nil)
        board.post(3...3, group: group)
        board.wait(1000)
        board.post(4...4, group: group)
        #expect(board.take(name: "n") == (order == .last ? [2, 3, 1, 4] : [1, 2, 3, 4]))
    }
}
