import Testing

@testable import BoardRules
@testable import BoardState

/// `on_trash`, and restores that reset steps.
@Suite struct HookTests {
    enum Cause: CaseIterable { case owner, cancel, failures, lostClaims, maxRun, expiry, release, bulk, dependency, caller }

    private var board = BoardFixture()

    private static func hooked(_ job: inout NewJob) { job.onTrash = newJob(0, "undo") { $0.details = Array("7".utf8) } }

    private func hooks() throws -> [Job] { try board.machine.jobs(JobsQuery(board: "default", name: "undo")).jobs }

    @Test(arguments: Cause.allCases) mutating func `a hook fires once, whatever takes its job to the trash`(cause: Cause) throws {
        var job = newJob(1, "n", Self.hooked)
        job.maxFailures = 1
        job.maxLostClaims = 1
        job.maxRunMilliseconds = 2000
        job.expiresAfterMilliseconds = 3000
        if cause == .dependency { job.after = [jobID(2)] }
        board.start(2)
        if cause == .caller { board.add(2, NewStep("c", .child(job))) } else { board.post(job) }
        if ![.expiry, .bulk, .dependency].contains(cause) { _ = board.claim(job.id, lease: cause == .lostClaims ? 1000 : nil) }
        switch cause {
        case .owner: board.trash(1)
        case .cancel: board.cancel(job.id)
        case .failures: _ = board.abandon(job.id, failure: "no")
        case .lostClaims, .maxRun, .expiry: board.wait(3000)
        case .release: _ = board.run(.release(board: "default", job: job.id, reason: "no", toTrash: true))
        case .bulk: _ = board.bulk(.trash)
        case .dependency, .caller: board.trash(2)
        }
        board.cancel(job.id)
        let posted = try hooks()
        #expect(posted.map(\.id) == [board[1]?.onTrashJob] && posted.first?.postedBy == job.id)
        #expect(posted.first?.details == Array("7".utf8) && posted.first?.onTrash == nil)
    }

    @Test mutating func `a job that completes posts no hook`() throws {
        board.post(newJob(1, "n", Self.hooked))
        board.complete(1)
        #expect(try hooks() == [] && board[1]?.onTrash == nil)
    }

    @Test mutating func `no quota or pause refuses a hook`() throws {
        board.post(newJob(1) { $0.onTrash = newJob(0, "undo") { $0.group = "g" } })
        var settings = BoardSettings()
        settings.maxJobs = 0
        _ = board.run(.configure(board: "default", settings, resets: true))
        board.setPolicy("g", GroupPolicy(maxJobs: 0))
        _ = board.run(.pause(PauseRequest(board: "default", flow: .posts)))
        board.cancel(jobID(1))
        #expect(try board.kinds == [.trashed, .posted] && hooks().map(\.group) == ["g"])
    }

    @Test mutating func `a cluster that is full says that it has left out a hook`() throws {
        board = BoardFixture { $0.jobs = 1 }
        board.post(newJob(1, "n", Self.hooked))
        board.cancel(jobID(1))
        #expect(board.kinds == [.trashed, .missed] && board[1]?.onTrashJob == nil)
        try board.restart()
    }

    @Test mutating func `a hook that fires within a post which fills the cluster leaves a state that can be loaded`() throws {
        board = BoardFixture { $0.jobs = 2 }
        board.setPolicy("g", GroupPolicy(running: 1))
        board.post(1...1, group: "g")
        board.trash(1)
        board.purge(1)
        var sum = newJob(2, "n", Self.hooked)
        sum.afterGroup = "g"
        board.post(sum, newJob(3))
        #expect(board[2]?.state == .trashed && board.machine.jobCount == 3)
        try board.restart()
    }

    @Test mutating func `a hook's parent is the trashed job, with its details, failure and steps`() throws {
        var job = newJob(1, "n", Self.hooked)
        job.details = Array("[1]".utf8)
        job.traceparent = "trace"
        board.post(job)
        board.start(1)
        board.add(1, .value("charge"))
        board.cancel(job.id)
        let hook = try #require(try hooks().first)
        let parents = try #require(board.machine.parents(of: hook.id, on: "default"))
        #expect(parents.map(\.details) == [job.details] && parents.first?.lastFailure == "cancelled")
        #expect(parents.first?.steps.map(\.summary) == ["charge done 1"] && hook.traceparent == "trace")
    }

    @Test mutating func `after a hook has fired, only a reset restores its job, and it can fire again`() throws {
        board.post(
            newJob(2),
            newJob(1) {
                $0.onTrash = newJob(0, "undo")
                $0.after = [jobID(2)]
            })
        board.trash(2)
        #expect(board.restore(1, nil).code == .invalidArgument)
        #expect(board.revive(jobID(1)).code == .invalidArgument)
        #expect(board.revive(jobID(2)).error == nil)
        #expect(board.bulk(.retry)?.skipped == 1)
        #expect(board.bulk(.restore)?.skipped == 1 && board[1]?.state == .trashed)
        #expect(board.restore(1, .keepSteps).error == nil)
        board.cancel(jobID(1))
        #expect(try hooks().count == 2)
    }

    @Test mutating func `the copy of a trashed job does not fire its hook again`() throws {
        var copy = newJob(1, "n", Self.hooked)
        copy.changeWorkflow { $0.hookJob = jobID(9) }
        board.post(copy)
        board.trash(1)
        #expect(try hooks() == [] && board[1]?.onTrashJob == jobID(9))
    }

    @Test mutating func `a hook is part of a post's content`() {
        board.post(newJob(1, "n", Self.hooked))
        #expect(board.run(.post(board: "default", jobs: [newJob(1, "n", Self.hooked)])).duplicates == [true])
        #expect(board.run(.post(board: "default", jobs: [newJob(1) { $0.onTrash = newJob(0, "other") }])).code == .duplicate)
    }

    // MARK: Resets

    private mutating func failAfterSteps(checkpoint: String) {
        board.start(1)
        board.save(1, checkpoint: checkpoint)
        board.add(1, .value("a"), .value("b"), .sleep("c", 10))
        board.trash(1)
    }

    @Test mutating func `a restore from a step drops that step and the later ones`() {
        failAfterSteps(checkpoint: "5")
        #expect(board.restore(1, .fromStep("other")).code == .invalidArgument)
        board.restore(1, .fromStep("b"))
        #expect(board.steps(1) == ["a done 1"] && board[1]?.checkpoint == Array("5".utf8) && board.machine.nextDeadline == nil)
        #expect(board.restore(1, .afresh).code == .notTrashed)
    }

    @Test mutating func `a restore afresh leaves nothing that an old worker would miss`() {
        failAfterSteps(checkpoint: "5")
        board.restore(1, .afresh)
        #expect(board[1]?.extras == nil)
        #expect(board.take() == [1])
    }

    @Test mutating func `a restore from a step also drops the steps in the checkpoint`() {
        failAfterSteps(checkpoint: #"{"$steps": {"x": 1, "y": [2], "a": 1}, "$checkpoint": 5}"#)
        board.restore(1, .fromStep("y"))
        #expect(board.steps(1) == [] && board[1]?.checkpoint == Array(#"{"$steps":{"x":1},"$checkpoint":5}"#.utf8))
    }
}
