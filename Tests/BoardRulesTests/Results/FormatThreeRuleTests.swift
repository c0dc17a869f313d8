import Primitives
import Testing

@testable import BoardRules
@testable import BoardState

/// The rules that format 3 corrects. Format 2 must keep its results, since its logs are replayed.
@Suite struct FormatThreeRuleTests {
    static let formats: [DataFormat] = [.two, .three]

    private func after(_ number: UInt64, _ others: UInt64...) -> NewJob { newJob(number) { $0.after = others.map(jobID) } }

    @Test(arguments: formats)
    func `a change to a group's only job does not cost the group its turn`(format: DataFormat) {
        var board = BoardFixture(format: format)
        board.setPolicy("busy", GroupPolicy(weight: 2))
        board.post(101...140, group: "busy")
        var taken: [UInt64] = []
        for number in 1...20 as ClosedRange<UInt64> where !taken.contains(1) {
            board.post(
                newJob(number) {
                    $0.group = "quiet"
                    $0.key = "k"
                    $0.onConflict = .replace
                })
            taken += board.take(1)
        }
        #expect(taken.contains(1) == (format == .three))
    }

    @Test(arguments: formats)
    func `a job that failed earlier keeps its place when it is abandoned with a delay`(format: DataFormat) {
        var board = BoardFixture(format: format)
        var settings = BoardSettings()
        settings.retryOrder = .last
        #expect(board.run(.configure(board: "default", settings, resets: false)) == .done)
        board.post(newJob(1))
        #expect(board.take() == [1] && board.abandon(jobID(1), delay: 0, failure: "no").error == nil)
        #expect(board.take() == [1] && board.abandon(jobID(1), delay: 100).error == nil)
        board.post(newJob(2))
        board.wait(100)
        let taken = board.take()
        #expect((taken == [1, 2]) == (format == .three))
    }

    @Test(arguments: formats)
    func `a restore with dependants leaves a job that was trashed by hand`(format: DataFormat) {
        var board = BoardFixture(format: format)
        board.post(newJob(1), after(2, 1))
        board.trash(1)
        #expect(board.run(.restore(board: "default", job: jobID(2))).error == nil)
        board.trash(2)
        #expect(board.revive(jobID(1)).error == nil)
        #expect((board.job(2)?.state == .trashed) == (format == .three))
    }

    @Test func `a dependant that is cancelled in the trash stays there, and a copied one comes back`() {
        var board = BoardFixture()
        board.post(newJob(1), after(2, 1), after(3, 1))
        let copied = ClaimCredential(job: jobID(3), who: "w")
        #expect(board.run(.trash(copied, reason: "dependency failed")).error == nil)
        board.trash(1)
        #expect(board.cancel(jobID(2)).error == nil && board.revive(jobID(1)).error == nil)
        board.settle()
        #expect(board.job(2)?.state == .trashed && board.job(3)?.state == .unclaimed)
    }

    @Test(arguments: formats)
    func `a restore with dependants leaves a job that another dependency has failed`(format: DataFormat) {
        var board = BoardFixture(format: format)
        board.post(newJob(1), newJob(2), after(3, 1, 2))
        board.trash(2)
        #expect(board.run(.purge(board: "default", job: jobID(2))).error == nil)
        board.trash(1)
        #expect(board.revive(jobID(1)).error == nil)
        #expect((board.job(3)?.state == .trashed) == (format == .three))
    }

    @Test(arguments: formats)
    func `a restore with dependants is finished even if the job is consumed first`(format: DataFormat) {
        var limits = BoardLimits()
        limits.dependantsPerBlock = 2
        var board = BoardFixture(format: format, limits: limits)
        board.post(newJob(1), after(2, 1), after(3, 1), after(4, 1), after(5, 1))
        board.trash(1)
        for _ in 0..<3 { board.wait(1) }
        #expect(board.revive(jobID(1)).error == nil)
        board.finish(1)
        for _ in 0..<6 { board.wait(1) }
        let taken = board.take()
        #expect((taken == [2, 3, 4, 5]) == (format == .three))
    }

    @Test(arguments: formats)
    func `a restored job waits for its group while the group's trash is purged`(format: DataFormat) {
        var board = BoardFixture(format: format)
        board.post(1...2, group: "a")
        board.post(newJob(3) { $0.afterGroup = "a" })
        board.trash(1)
        board.trash(2)
        #expect(board.run(.restore(board: "default", job: jobID(3))).error == nil)
        for number in 1...2 as ClosedRange<UInt64> {
            #expect(board.run(.purge(board: "default", job: jobID(number))).error == nil)
        }
        let taken = board.take()
        #expect((taken == [3]) == (format == .three))
    }

    @Test(arguments: formats) func `a quiet board keeps its results`(format: DataFormat) {
        var board = BoardFixture(format: format, changing: { $0.completedJobs = 4 })
        for number in 1...9 as ClosedRange<UInt64> {
            board.post(newJob(number), board: number == 1 ? "default" : "busy")
            #expect(board.claim(jobID(number)).error == nil && board.consume(jobID(number)).error == nil)
        }
        #expect((board.job(1) != nil) == (format == .three))
    }

    @Test(arguments: formats, [false, true]) func `a purged part is still a failure`(format: DataFormat, isPostedLate: Bool) {
        var board = BoardFixture(format: format)
        let sum = newJob(3) { $0.afterGroup = "a" }
        board.post(1...2, group: "a")
        if !isPostedLate { board.post(sum) }
        board.trash(1)
        board.purge(1)
        board.finish(2)
        if isPostedLate { board.post(sum) }
        #expect(board.job(3)?.state == (format == .three ? .trashed : .unclaimed))
        guard format == .three else { return }
        #expect(board.machine.parents(of: jobID(3), on: "default")?.map(\.isGone) == [true, false])
    }

    @Test func `a job that fails as it is posted is not changed by the rest of its post`() {
        var board = BoardFixture()
        board.post(newJob(1) { $0.group = "a" }, newJob(2))
        board.trash(1)
        board.purge(1)
        board.post(
            newJob(3) {
                $0.afterGroup = "a"
                $0.key = "k"
            },
            newJob(4) {
                $0.key = "k"
                $0.onConflict = .replace
            })
        #expect(board.job(3)?.state == .trashed && board.take() == [2])
    }

    @Test(arguments: formats) func `two flows share a step by its key`(format: DataFormat) {
        var board = BoardFixture(format: format)
        board.post(newJob(1) { $0.key = "k" }, after(2, 1))
        let outcome = board.run(.post(board: "default", jobs: [newJob(3) { $0.key = "k" }, after(4, 3)]))
        #expect(outcome.code == (format == .three ? nil : .notFound))
        #expect(board.job(4)?.after == (format == .three ? [jobID(1)] : nil))
    }

    @Test(arguments: formats) func `a failing run makes way for the next one`(format: DataFormat) throws {
        var board = BoardFixture(format: format)
        board.flow(.setSchedule(Schedule("s", .every(.seconds(1)), job: newJob(0), overlap: .skip)))
        let failing = try #require(board.flow(.runSchedule("s")).job).id
        #expect(board.claim(failing).error == nil && board.abandon(failing, delay: 60_000, failure: "no").error == nil)
        board.wait(1000)
        let status = try board.machine.schedule("s", on: "default")
        var step = ScheduleStep(
            board: "default", name: "s", revision: status.revision, due: status.due, next: status.due.adding(milliseconds: 1000))
        step.runs = [status.due]
        _ = board.run(.stepSchedule(step))
        let next = board.next()
        guard format == .three else {
            #expect(next.isEmpty && status.lastOutcome == nil)
            return
        }
        #expect(status.lastOutcome?.kind == .failed && status.lastSuccess == nil)
        #expect(board.machine.job(failing)?.lastFailure == "superseded by a later run")
        let id = try #require(next.first).id
        #expect(board.consume(id).error == nil)
        let end = try board.machine.schedule("s", on: "default")
        #expect(
            end.lastOutcome == ScheduleOutcome(.complete, of: id, at: board.machine.now) && end.lastSuccess == board.machine.now)
    }
}
