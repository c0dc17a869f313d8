import Primitives
import Testing

@testable import BoardRules
@testable import BoardState

/// Parents, the pins that keep them, and what may be served from the nodes' disks.
@Suite struct ResultTests {
    private func refusal(ofParentsOf number: UInt64, _ board: BoardFixture) throws -> JobboardError? {
        let job = try #require(board.job(number))
        let machine = board.machine
        return #expect(throws: JobboardError.self) {
            _ = try machine.related(.parents(job.id, from: "", limit: 10), of: job, stored: [], at: machine.now)
        }
    }

    @Test func `a sum sees all its parts, however few jobs are remembered`() {
        var board = BoardFixture(changing: { $0.completedJobs = 2 })
        board.post(1...20, group: "a")
        board.post(newJob(21) { $0.afterGroup = "a" })
        for number in 1...20 as ClosedRange<UInt64> { board.finish(number) }
        board.post(22...22, group: "a")
        #expect(board.parents(21) == Array(1...20 as ClosedRange<UInt64>), "a later job begins another batch")
        #expect(board.machine.dependants(of: jobID(1), on: "default")?.map(\.id) == [jobID(21)])
        board.finish(21)
        #expect(board.machine.maxPinnedJobs == 0 && board.job(1) == nil)
    }

    @Test func `parts that were forgotten before their sum was posted are asked of the disk`() throws {
        var board = BoardFixture(changing: { $0.completedJobs = 1 })
        board.machine.finished = []
        board.post(1...3, group: "a")
        for number in 1...3 as ClosedRange<UInt64> { board.finish(number) }
        let sum = board.post(newJob(4) { $0.afterGroup = "a" })[0]
        let stored = try #require(board.machine.finished)
        let step = try board.machine.related(
            .parents(sum.id, from: "", limit: 10), of: sum, stored: stored, at: board.machine.now)
        var found: [UInt64] = []
        if case .page(let page) = step { found = page.jobs.map(\.id.low) }
        #expect(board.parents(4) == nil && found == [1, 2, 3])
    }

    @Test func `at the limit of pins trashed dependants lose theirs, and then posts are refused but no consume`() {
        var board = BoardFixture(changing: {
            $0.completedJobs = 0
            $0.pinnedJobs = 2
        })
        board.post(newJob(1), newJob(2), newJob(3), newJob(4, after: [1]), newJob(5, after: [2]), newJob(6, after: [3]))
        board.finish(1)
        board.trash(4)
        #expect(board.parents(4) == [1])
        board.finish(2)
        #expect(board.job(1) == nil && board.parents(4) == nil && board.parents(5) == [2])
        board.finish(3)
        #expect(board.run(.post(board: "default", jobs: [newJob(7)])).code == .quotaExceeded)
        board.post(newJob(8), board: "other")
        #expect(board.claim(jobID(5)).error == nil && board.consume(jobID(5), followUps: [newJob(9)]).error == nil)
        #expect(board.parents(9) == [5])
        board.finish(9)
        board.post(newJob(7))
        #expect(board.run(.restore(board: "default", job: jobID(4))).error == nil && board.take() == [4, 6, 7])
    }

    @Test func `a batch that there was no room for gives an error, never a shorter list`() throws {
        var board = BoardFixture(changing: { $0.idleBatches = 2 })
        for number in 1...3 as ClosedRange<UInt64> {
            board.post(number...number, group: "g\(number)")
            board.finish(number)
        }
        board.post(newJob(4) { $0.afterGroup = "g1" }, newJob(5) { $0.afterGroup = "g3" })
        board.post(newJob(6) { $0.group = "g1" }, newJob(7) { $0.afterGroup = "g1" })
        let errors = [try refusal(ofParentsOf: 4, board), try refusal(ofParentsOf: 7, board)]
        #expect(errors.allSatisfy { $0?.code == .notFound && $0?.reason == .forgotten } && board.parents(5) == [3])
    }

    @Test func `a dependant of an earlier batch does not cut a later one short`() {
        var board = BoardFixture()
        board.post(newJob(1) { $0.group = "a" }, newJob(2) { $0.afterGroup = "a" })
        board.trash(1)
        board.post(3...3, group: "a")
        board.finish(3)
        board.purge(1)
        board.post(newJob(4) { $0.group = "a" }, newJob(5) { $0.afterGroup = "a" })
        #expect(board.parents(5) == [3, 4])
    }

    @Test func `a finished parent is not taken for a later job of the same post`() {
        var board = BoardFixture(changing: { $0.completedJobs = 0 })
        let parent = board.post(newJob(3))[0]
        board.finish(3)
        var child = newJob(1, after: [3])
        var found = JobParents()
        found.jobs = [JobExtras.Dependency(id: parent.id, position: parent.position)]
        child.extras = JobExtras.changing(child.extras) { $0.parents = found }
        board.post(
            child, newJob(2) { $0.key = "k" },
            newJob(3) {
                $0.key = "k"
                $0.onConflict = .same
            })
        #expect(board.job(1)?.extras?.values.parents == found)
    }

    @Test func `a job says if its group was not known`() {
        var board = BoardFixture()
        board.post(1...1, group: "parts")
        board.finish(1)
        let jobs = board.post(newJob(2) { $0.afterGroup = "parts" }, newJob(3) { $0.afterGroup = "prats" })
        #expect(jobs.map(\.isAfterUnknownGroup) == [false, true] && board.parents(3) == [])
    }

    @Test func `a job that only the disks have is purged once, and a floor takes the place of old tombstones`() throws {
        var board = BoardFixture(
            format: .three,
            changing: {
                $0.completedJobs = 0
                $0.tombstones = 2
            })
        board.machine.finished = []
        for number in 1...5 as ClosedRange<UInt64> {
            board.post(newJob(number))
            board.finish(number)
            board.wait(10)
        }
        let stored = try #require(board.machine.finished)
        func served() -> [UInt64] {
            stored.filter { board.machine.deletion(of: $0.job, at: board.machine.now) == nil }.map(\.job.id.low)
        }
        for index in 1...2 { #expect(board.purgeFinished(stored[index].outline).error == nil && board.kinds == [.purged]) }
        #expect(served() == [1, 4, 5])
        #expect(board.purgeFinished(stored[1].outline).code == .notFound)
        #expect(board.purgeFinished(stored[3].outline).error == nil)
        #expect(served() == [5] && board.machine.deletion(of: stored[0].job, at: board.machine.now)?.reason == .forgotten)
    }

    @Test func `a purge also hides an earlier job with the same id`() throws {
        var board = BoardFixture(changing: { $0.completedJobs = 0 })
        board.machine.finished = []
        board.post(newJob(1))
        board.finish(1)
        board.post(newJob(1))
        #expect(board.cancel(jobID(1)).error == nil)
        let earlier = try #require(board.machine.finished?.first).job
        #expect(board.machine.deletion(of: earlier, at: board.machine.now) == nil)
        board.purge(1)
        #expect(board.machine.deletion(of: earlier, at: board.machine.now)?.code == .notFound)
    }

    @Test func `the board with the most tombstones makes room for those of others`() {
        var board = BoardFixture(format: .three, changing: { $0.tombstones = 2 })
        func purge(_ number: UInt64, on name: String) {
            let time = JobTimestamp(milliseconds: Int64(number))
            let job = Job(
                id: jobID(number), board: name, name: "n", details: [], priority: .normal, createdOn: time, position: number,
                state: .complete, lastModified: time)
            var events: [JobEvent] = []
            _ = board.machine.purge(FinishedJob(job, consumed: 0), into: &events)
        }
        let names = ["a", "b", "c", "d", "quiet"]
        for number in 0..<8 { purge(UInt64(number + 1), on: names[number / 2]) }
        purge(9, on: "quiet")
        #expect(names.map { board.machine.deletions.count(on: $0) } == [1, 2, 2, 2, 1])
        #expect(names.map { board.machine.deletions.floor(of: $0) } == [1, 0, 0, 0, 0])
    }

    @Test func `what a setting has deleted does not come back without it`() throws {
        var board = BoardFixture()
        var settings = BoardSettings()
        settings.keepCompleteFor = .seconds(10)
        board.machine.finished = []
        #expect(board.run(.configure(board: "default", settings, resets: false)) == .done)
        for number in 1...2 as ClosedRange<UInt64> {
            board.post(newJob(number))
            board.finish(number)
            board.wait(6000)
        }
        #expect(board.run(.configure(board: "default", BoardSettings(), resets: true)) == .done)
        board.wait(60_000)
        let machine = board.machine
        let reasons = try #require(machine.finished).map { machine.deletion(of: $0.job, at: machine.now)?.reason }
        #expect(reasons == [.forgotten, nil])
    }

    @Test func `a claim ends at its time limit whatever extends it, and the next one gets the checkpoint`() {
        var board = BoardFixture()
        board.post(newJob(1) { $0.maxRun = .seconds(1) })
        #expect(board.take() == [1])
        board.wait(999)
        let owner = ClaimCredential(job: jobID(1), who: "w1")
        let extended = board.run(.extend(owner, leaseMilliseconds: 60_000, progress: nil, checkpoint: [0x31])).job
        #expect(extended?.state == .claimed && extended?.checkpoint == nil)
        board.wait(1)
        #expect(board.kinds == [.failed] && board.job(1)?.lastFailure == "max_run exceeded")
        board.wait(1000)
        let claimed = board.next()
        #expect(claimed.first?.checkpoint == [0x31])
        board.finish(1)
        #expect(board.job(1)?.checkpoint == nil)
    }
}
