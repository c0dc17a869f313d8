import BoardRules
import Jobboard
import JobboardTesting
import Testing

/// Jobs whose earlier runs may have caught a step's error without recording it.
@Suite(.timeLimit(.minutes(5))) struct UnrecordedErrorsTests {
    private typealias Context = JobboardWorker.Context
    private typealias Boom = TimelineBench.Boom

    private let bench = TimelineBench()
    private let hour = TimelineBench.hour
    private var board: InMemoryJobBoard { bench.board }
    private var notes: Notes { bench.notes }

    private func post(_ results: [String], waits: [NewStep] = [], checkpoint: String? = nil) async throws -> JobID {
        let id = try await bench.post(hasHook: false, maxFailures: 2)
        let steps = results.map { NewStep($0, .value([])) } + waits
        try await board.prepare(id, steps: steps, checkpoint: checkpoint, recordsErrors: false)
        return id
    }

    private func pay(_ context: Context) async throws {
        do { try await bench.work("card", context) } catch { try await bench.work("invoice", context) }
    }

    @Test(arguments: ["version", "from step", "afresh"], [false, true])
    func `the card is not charged after the invoice, and each way on works`(way: String, isInCheckpoint: Bool) async throws {
        let stored = #"{"$steps":{"reserve":null,"invoice":null}}"#
        let id = try await post(isInCheckpoint ? [] : ["reserve", "invoice"], checkpoint: isInCheckpoint ? stored : nil)
        let worker = bench.worker { (context: Context) in
            try await bench.work("reserve", context)
            try await pay(context)
        }
        let reason = try #require(try await worker.check().first).reason
        #expect(reason.contains("step 'card' is new") && reason.contains("--from-step invoice"))
        let held = try await bench.run(id, for: .seconds(2), worker)
        #expect(held.hold?.reason == reason && held.hold?.count ?? 0 > 1 && held.failures == 0 && notes.all.isEmpty)
        guard way == "version" else {
            try await board.cancel(id)
            try await board.restore(id, way == "afresh" ? .afresh : .fromStep("invoice"))
            #expect(try await bench.run(id, for: hour, worker).state == .complete)
            #expect(notes.all == (way == "afresh" ? ["reserve", "card"] : ["card"]))
            return
        }
        let skipping = bench.worker { (context: Context) in
            try await bench.work("reserve", context)
            if try await context.version("card") { try await pay(context) } else { try await bench.work("invoice", context) }
            try await bench.work("ship", context)
        }
        #expect(try await bench.run(id, for: hour, skipping).state == .complete && notes.all == ["ship"])
    }

    @Test func `a later step of the handler's own task doesn't hide the invoice of another`() async throws {
        let id = try await post(["invoice", "mail"])
        let worker = bench.worker { (context: Context) in
            try await bench.work("mail", context)
            // As if the task had been started before, and were slow.
            async let paid: Void = pay(context)
            try await paid
        }
        #expect(try await bench.run(id, worker).hold?.reason.contains("'invoice'") == true && notes.all.isEmpty)
    }

    @Test func `steps inside a recorded one, and those of other tasks, hold nothing`() async throws {
        let id = try await post(["inner", "outer", "mail"])
        let worker = bench.worker { (context: Context) in
            try await context.step("outer") { try await bench.work("inner", context) }
            async let mailed: Void = bench.work("mail", context)
            try await bench.work("ship", context)
            try await mailed
            try await context.sleep("rest", for: hour)
        }
        #expect(try await bench.run(id, for: hour, worker).state == .complete && notes.all == ["ship"])
    }

    @Test(arguments: ["its own error", "another error", "another try", "a rejection"])
    func `a failed step holds a job whose code doesn't expect StepFailed`(reaction: String) async throws {
        let id = try await post(["reserve"])
        func deploy(isFixed: Bool) -> JobboardWorker {
            bench.worker { (context: Context) in
                try await bench.work("reserve", context)
                do {
                    try await context.step("card", options: .init(backoff: .list([.zero]))) { () -> Void in throw Boom() }
                } catch is JobboardWorker.StepFailed where isFixed {
                    try await bench.work("invoice", context)
                } catch is JobboardWorker.StepFailed where reaction != "its own error" {
                    if reaction == "another try" { try await bench.work("card", context) }
                    throw reaction == "a rejection" ? JobboardWorker.Reject("unpaid") as any Error : Boom()
                }
            }
        }
        let job = try await bench.run(id, deploy(isFixed: false))
        guard reaction != "a rejection" else { return #expect(job.state == .trashed && job.lastFailure == "unpaid") }
        #expect(job.hold?.reason.contains("catches StepFailed") == true && job.failures == 0)
        #expect(try await deploy(isFixed: false).check().map(\.id) == [id])
        #expect(try await bench.run(id, for: hour, deploy(isFixed: true)).state == .complete && notes.all == ["invoice"])
    }

    @Test(arguments: [false, true])
    func `a post between steps or an invalid name holds the job, although the handler catches errors`(posts: Bool) async throws {
        let id = try await post(["reserve"])
        let worker = bench.worker { (context: Context) in
            try await bench.work("reserve", context)
            if posts { _ = try? await board.post(NewJob("mail")) } else { try? await bench.work("", context) }
        }
        #expect(try await worker.check().map(\.id) == [id])
        #expect(try await bench.run(id, worker).hold?.reason.contains(posts ? "post or signal" : "a step's name") == true)
        #expect(try await board.jobCount == 1 && notes.all.isEmpty)
    }

    @Test func `a result in the checkpoint is read under any name`() async throws {
        let id = try await post([], checkpoint: #"{"$steps":{"two\nlines":5}}"#)
        let worker = bench.worker { (context: Context) in
            let stored = try await context.step("two\nlines") { 0 }
            try await bench.work("got \(stored)", context)
        }
        #expect(try await bench.run(id, worker).state == .complete && notes.all == ["got 5"])
    }

    @Test func `the attributes of a kept error are its details`() async throws {
        let kept = #"{"type":"Declined","message":"no","attributes":{"code":51}}"#
        let id = try await post([], waits: [NewStep("card", .error(Array(kept.utf8)))])
        let worker = bench.worker { (context: Context) in
            do { try await bench.work("card", context) } catch let failed as JobboardWorker.StepFailed {
                notes.add("\(try failed.details(as: [String: Int].self) ?? [:])")
            }
        }
        #expect(try await bench.run(id, worker).state == .complete && notes.all == [#"["code": 51]"#])
    }

    @Test(arguments: [false, true])
    func `equal waits stay with the tasks that ran a step before, and otherwise hold the job`(hasSteps: Bool) async throws {
        var waits = [NewStep("approval", .signal("approval")), NewStep("approval#2", .signal("approval"))]
        if hasSteps {
            waits[0].digest = JobStep.digest(ofName: "b")
            waits[1].digest = JobStep.digest(ofName: "a")
        }
        let id = try await post(hasSteps ? ["a", "b"] : [], waits: waits)
        board.skipTime(.seconds(1))
        for value in [1, 2] { try await board.signal(.job(id), "approval", value: value) }
        let worker = bench.worker { (context: Context) in
            @Sendable func branch(_ name: String) async throws {
                if hasSteps { try await context.step(name) {} }
                try await bench.work("\(name) \(try await context.waitFor("approval", as: Int.self))", context)
            }
            async let one: Void = branch("a")
            async let other: Void = branch("b")
            _ = try await (one, other)
        }
        let job = try await bench.run(id, worker)
        #expect(notes.all.sorted() == (hasSteps ? ["a 2", "b 1"] : []))
        #expect(hasSteps ? job.state == .complete : job.hold?.reason.contains("ambiguous") == true)
    }

    @Test func `a job that continues is like any other`() async throws {
        let id = try await post(["reserve"])
        let worker = bench.worker { (context: Context) in
            try await context.step("reserve") {}
            if try context.job.details(as: Int.self) == 7 { try await context.continueWith(0) }
            try await context.step("card", keepsError: true) { () -> Void in throw Boom() }
        }
        #expect(try await bench.run(id, worker).state == .trashed)
    }
}
