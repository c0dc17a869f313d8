import Jobboard
import JobboardTesting
import Logging
import ServiceLifecycle
import Testing

/// The attempts, timeouts and borders of steps.
@Suite(.timeLimit(.minutes(5))) struct StepAttemptTests {
    private typealias Context = JobboardWorker.Context
    private typealias Boom = TimelineBench.Boom

    private struct Declined: JobboardWorker.DetailedError {
        let details = ["code": 51]
    }

    private let bench = TimelineBench()
    private let hour = TimelineBench.hour
    private var board: InMemoryJobBoard { bench.board }
    private var notes: Notes { bench.notes }

    @Test func `a step that fails once is tried again, and the handler sees no error`() async throws {
        let id = try await bench.post()
        let worker = bench.worker { (context: Context) in
            do {
                try await context.step("ship", options: .init(backoff: .init(first: hour))) {
                    notes.add("ship")
                    if notes.all.count == 1 { throw Boom() }
                }
            } catch {
                try await bench.work("refund", context)
            }
        }
        let waiting = try await bench.run(id, for: hour / 2, worker)
        #expect(waiting.suspension != nil && waiting.failures == 0 && waiting.errorRecording.isRequired)
        #expect(waiting.steps.map(\.name) == ["$attempt:ship:1"] && waiting.steps[0].runMilliseconds > 0)
        #expect(try await bench.run(id, for: hour / 2, worker).state == .complete)
        #expect(notes.all == ["ship", "ship"])
    }

    @Test func `the last error is the same in every run, and trashes the job at once`() async throws {
        let id = try await bench.post(hasHook: false, maxFailures: 3)
        let worker = bench.worker { (context: Context) in
            do {
                try await context.step("charge") { () -> Void in throw Declined() }
            } catch let failed as JobboardWorker.StepFailed {
                notes.add("\(failed.type) \(try failed.details(as: [String: Int].self) ?? [:])")
                try await context.sleep("nap", for: .seconds(1))
                throw failed
            }
        }
        let job = try await bench.run(id, for: hour, worker)
        #expect(job.state == .trashed && job.steps.count { $0.attemptOf == "charge" } == 2)
        #expect(notes.all == [#"Declined ["code": 51]"#, #"Declined ["code": 51]"#])
    }

    @Test func `Reject and rejectOn end the attempts, and Retry sets the delay`() async throws {
        let id = try await bench.post()
        let worker = bench.worker { (context: Context) in
            try? await context.step("a") { () -> Void in throw JobboardWorker.Reject("no") }
            try? await context.step("b", options: .init(rejectOn: { $0 is Boom })) { () -> Void in throw Boom() }
            try await context.step("c") { () -> Void in throw JobboardWorker.Retry(after: hour) }
        }
        let steps = try await bench.run(id, worker).steps
        #expect(steps.map(\.state) == [.failed, .failed, .pending] && steps.map(\.isHandled) == [true, true, false])
        #expect(steps.last?.until == board.now.adding(milliseconds: 3_600_000))
    }

    @Test func `a restore reopens the steps that failed together, but not one that was refunded`() async throws {
        let id = try await bench.post(hasHook: false)
        let once = JobboardWorker.StepOptions(attempts: 1)
        let worker = bench.worker { (context: Context) in
            try await context.step("pack", options: .init(attempts: 2)) {
                notes.add("pack")
                if notes.all.count < 4 { throw Boom() }
            }
            do {
                try await context.step("ship", options: once) { () -> Void in throw Boom() }
            } catch let error as JobboardWorker.StepFailed {
                try await bench.work("refund", context)
                throw error
            }
        }
        #expect(try await bench.run(id, for: hour, worker).state == .trashed)
        try await board.restore(id)
        #expect(try await bench.run(id, for: hour, worker).state == .trashed)
        #expect(notes.all == ["pack", "pack", "pack", "pack", "refund"])
        await #expect(throws: JobboardError.self) { try await board.restore(id) }
    }

    @Test func `a step's timeout cancels it, a late result counts, and one that hangs has an unknown outcome`() async throws {
        let id = try await bench.post()
        let gate = TimelineBench.Gate()
        let worker = bench.worker(timeout: .seconds(10)) { (context: Context) in
            do {
                try await context.step("polite", options: .init(attempts: 1)) {
                    await gate.pass()
                    try await Task.sleep(for: hour)
                }
            } catch let failed as JobboardWorker.StepFailed {
                notes.add(failed.type)
            }
            try await context.step("late") { await gate.pass() }
            try await context.step("stuck", options: .init(attempts: 1)) { await gate.pass() }
        }
        let running = Task { try await worker.run() }
        for seconds in [11, 69, 70] {
            try await gate.reached()
            board.clock.advance(by: .seconds(seconds))
            if seconds < 70 { await gate.open() }
        }
        let job = try await bench.job(id) { $0.state != .claimed }
        running.cancel()
        await gate.open()
        try await running.value
        #expect(job.steps.map(\.state) == [.failed, .done, .failed] && job.failures == 0 && job.hold == nil)
        #expect(job.steps.last?.value.text.contains("outcome unknown") == true && notes.all == ["Timeout"])
    }

    @Test func `the handler's timeout limits the code between steps`() async throws {
        let id = try await bench.post()
        let gate = TimelineBench.Gate()
        let worker = bench.worker(timeout: .seconds(10)) { (context: Context) in
            try await bench.work("a", context)
            await gate.pass()
        }
        let running = Task { try await worker.run() }
        try await gate.reached()
        let job = try await board.clock.passing { try await bench.job(id) { $0.failures > 0 } }
        running.cancel()
        await gate.open()
        try await running.value
        #expect(job.lastFailure?.contains("timeout") == true)
    }

    @Test func `a stopping worker records its step, and starts no other`() async throws {
        let id = try await bench.post()
        let worker = bench.worker { (context: Context) in
            for number in 1... {
                try await context.step("\(number)") {
                    notes.add("work")
                    try await Task.sleep(for: .milliseconds(5))
                }
            }
        }
        let services = ServiceGroup(services: [worker], logger: Logger(label: "test", factory: { _ in SwiftLogNoOpLogHandler() }))
        let running = Task { try await services.run() }
        try await bench.job(id) { !$0.steps.isEmpty }
        await services.triggerGracefulShutdown()
        try await running.value
        let job = try await board.job(id)
        #expect(job.state == .unclaimed && job.failures == 0 && job.steps.count == notes.all.count)
    }

    @Test func `tasks run beside each other, but can't wait under one name`() async throws {
        let id = try await bench.post(hasHook: false)
        let worker = bench.worker { (context: Context) in
            for isShared in [false, true] {
                try await withThrowingTaskGroup(of: Void.self) { group in
                    for name in ["a", "b"] {
                        group.addTask {
                            if try await context.version("new") { try await bench.work("\(name) \(isShared)", context) }
                            try await context.sleep(isShared ? "nap" : name, for: hour)
                        }
                    }
                    for try await _ in group {}
                }
            }
        }
        let job = try await bench.run(id, for: hour * 6, worker)
        #expect(bench.count("a false") == 1 && bench.count("b false") == 1)
        #expect(job.state == .trashed && job.lastFailure?.contains("give each its own name") == true)
    }

    @Test func `a child's compensation comes before its next try`() async throws {
        let id = try await bench.post()
        let child: TimelineBench.Flow = { (context: Context) in
            try await bench.work("book", context)
            if notes.all.count == 1 { throw JobboardWorker.Reject("full") }
        }
        let worker = bench.worker(child: child) { (context: Context) in
            var booking = try NewJob("child", details: 1)
            booking.onTrash = NewJob("undo")
            booking.onTrash?.delay = hour
            do { try await context.call("first", booking) } catch is JobboardWorker.ChildFailed {
                try await context.call("second", booking)
            }
        }
        #expect(try await bench.run(id, worker).hold?.reason.contains("must end first") == true)
        #expect(try await bench.run(id, for: hour, worker).state == .complete)
        #expect(notes.all == ["book", "undo book=done", "book"])
    }

    @Test func `a caller's compensation sees a child that has finished despite the cancel`() async throws {
        let id = try await bench.post()
        let gate = TimelineBench.Gate()
        let worker = bench.worker(child: { context in try await context.step("charge") { await gate.pass() } }) { context in
            try await context.call("pay", try NewJob("child", details: 1))
        }
        let running = Task { try await worker.run() }
        try await gate.reached()
        _ = try await board.cancel(id)
        await gate.open()
        try await bench.job(id) { _ in !notes.all.isEmpty }
        running.cancel()
        try await running.value
        #expect(notes.all == ["undo pay=done"])
    }

    @Test(arguments: [1, 2]) func `an order is paid by card or by invoice, and never by both`(declines: Int) async throws {
        let id = try await bench.post(maxFailures: 2)
        let worker = bench.worker { (context: Context) in
            do {
                try await context.step("card") {
                    notes.add(bench.count("declined") < declines ? "declined" : "card")
                    if notes.all.last == "declined" { throw Boom() }
                }
            } catch is JobboardWorker.StepFailed {
                try await bench.work("invoice", context)
            }
            try await context.sleep("delivery", for: hour)
        }
        #expect(try await bench.run(id, for: hour * 2, worker).state == .complete)
        #expect(notes.all == (declines == 1 ? ["declined", "card"] : ["declined", "declined", "invoice"]))
    }

    @Test func `a refunded order is not shipped by a later run`() async throws {
        let id = try await bench.post(maxFailures: 2)
        let worker = bench.worker { (context: Context) in
            try await bench.work("charge", context)
            do {
                try await context.step("ship") {
                    guard notes.all.contains("refund") else { throw Boom() }
                    notes.add("ship")
                }
            } catch is JobboardWorker.StepFailed {
                try await bench.work("refund", context)
            }
            try await context.sleep("survey", for: hour)
        }
        #expect(try await bench.run(id, for: hour * 2, worker).state == .complete)
        #expect(notes.all == ["charge", "refund"])
    }

    @Test func `a step inside another has no options`() async throws {
        let id = try await bench.post(hasHook: false, maxFailures: 1)
        let worker = bench.worker { (context: Context) in
            try await context.step("outer") { try await context.step("inner", options: .init()) { notes.add("inner") } }
        }
        #expect(try await bench.run(id, worker).lastFailure?.contains("can't have options") == true && notes.all.isEmpty)
    }
}
