import Jobboard
import JobboardTesting
import Logging
import Testing

extension JobBoard {
    /// The output so far. A value is its JSON without quotes, in parentheses if it is void.
    func shownOutput(of id: JobID, topic: String? = nil) async throws -> [String] {
        var entries: [OutputEntry] = []
        for try await entry in follow(id, topic: topic, waits: false) { entries.append(entry) }
        return entries.filter { $0.kind != .void }.map { (entry: OutputEntry) -> String in
            let text = entry.kind == .value ? String(decoding: entry.value, as: UTF8.self).filter { $0 != "\"" } : entry.kind.name
            return entries.contains { $0.voids(entry) } ? "(\(text))" : text
        }
    }
}

@Suite(.timeLimit(.minutes(5))) struct OutputTests {
    private typealias Context = JobboardWorker.Context
    private typealias Boom = TimelineBench.Boom

    private struct Line: Decodable {
        var level: String
        var message: String
        var logger: String
        var fields: [String: String]?
    }

    private struct Tracing: JobboardWorker.Middleware {
        let notes: Notes

        func handle(_ context: Context, next: JobboardWorker.Handler) async throws -> JobboardWorker.Verdict {
            try await next(context)
        }

        func attempt(_ attempt: JobboardWorker.StepAttempt, context: Context, next: () async throws -> Void) async {
            do {
                try await next()
                notes.add("\(attempt.step) \(attempt.number)")
            } catch {
                notes.add("\(attempt.step) \(attempt.number) \(type(of: error))")
            }
        }
    }

    private static let logger = Logger(label: "app") { JobLogHandler(label: $0) }

    private let bench = TimelineBench()
    private var board: InMemoryJobBoard { bench.board }

    private func lines(of id: JobID) async throws -> [(line: Line, entry: OutputEntry)] {
        let entries = try await board.outputPage(of: id, topic: OutputEntry.logTopic).entries
        return try entries.filter { $0.kind == .value }.map { (try $0.value(as: Line.self), $0) }
    }

    @Test func `a replay emits nothing again, and output goes on when the job continues`() async throws {
        let id = try await bench.post()
        let worker = bench.worker { context in
            let round = try context.job.details(as: Int.self)
            for turn in 1...2 {
                try context.emit("status", "\(round).\(turn)")
                try await context.step("think \(turn)") { try context.emit("tokens", "t") }
                defer { try? context.emit("status", "woken") }
                try await context.sleep("nap", for: .seconds(1))
            }
            if round == 7 { try await context.continueWith(8) }
        }
        #expect(try await bench.run(id, for: .seconds(10), worker).state == .complete)
        let expected = ["7.1", "7.2", "8.1", "8.2"].flatMap { [$0, "t", "woken"] }
        #expect(try await board.shownOutput(of: id) == expected + ["end"])
        #expect(try await board.shownOutput(of: id, topic: "tokens") == ["t", "t", "t", "t", "end"])
    }

    @Test func `a failed attempt is void, counts as a failure, and passes the middleware with its own error`() async throws {
        let traced = WorkflowBench(middleware: [Tracing(notes: bench.notes)])
        traced.board.skipSleeps()
        let id = try await traced.post { (context: Context) -> Int in
            try context.emit("tokens", "before")
            try await context.step("think") {
                try context.emit("tokens", "try \(context.job.stepFailures)")
                try await context.step("inner") { try context.emit("tokens", "inner") }
                if context.job.stepFailures == 0 { throw Boom() }
            }
            try await context.sleep("nap", for: .zero)
            return 0
        }
        let job = try await traced.finish(id)
        #expect(try await traced.board.shownOutput(of: id) == ["before", "(try 0)", "inner", "try 1", "end"])
        #expect(job.stepFailures == 1 && job.lastFailure == "step 'think': Boom: Boom()")
        #expect(bench.notes.all == ["think 1 Boom", "think 2"])
    }

    @Test func `a job without steps keeps what it emitted before its checkpoint, and the rest is void`() async throws {
        let id = try await bench.post()
        let worker = bench.worker { context in
            if context.job.checkpoint == nil {
                try context.emit("rows", 1)
                try await context.saveCheckpoint(1)
            }
            try context.emit("rows", 2)
            if context.job.failures == 0 { throw Boom() }
        }
        try await bench.run(id, for: .seconds(60), worker)
        #expect(try await board.shownOutput(of: id) == ["1", "(2)", "2", "end"])
    }

    /// Does a step, an emit, a checkpoint, or an emit in another task for each letter, and drops their errors.
    private func worker(doing order: String) -> JobboardWorker {
        bench.worker { (context: Context) in
            for deed in order {
                switch deed {
                case "s": try? await bench.work("first", context)
                case "e": try? context.emit("rows", 1)
                case "c": try? await context.saveCheckpoint(1)
                default: _ = await Task { try context.emit("rows", 2) }.result
                }
            }
        }
    }

    @Test(arguments: ["sec", "sce", "ecs", "ces", "set", "ets"])
    func `a job with steps refuses output that no replay could recognise`(order: String) async throws {
        let job = try await bench.run(try await bench.post(hasHook: false), worker(doing: order))
        let isHeld = order.hasPrefix("s")
        let reason: String = (isHeld ? job.hold?.reason : job.lastFailure) ?? ""
        #expect(reason.contains(order.contains("t") ? "from two tasks" : "can't both emit and save a checkpoint"))
        #expect(job.state == (isHeld ? .unclaimed : .trashed))
        #expect(try await worker(doing: order).check().map(\.reason) == (isHeld ? [reason] : []))
    }

    @Test func `the tasks of a job without steps can share a topic`() async throws {
        let job = try await bench.run(try await bench.post(), worker(doing: "etc"))
        #expect(try await board.shownOutput(of: job.id) == ["1", "2", "end"])
    }

    @Test func `a run that has lost its claim emits no more, and what it emitted is void`() async throws {
        let id = try await bench.post()
        let gate = TimelineBench.Gate()
        let worker = bench.worker { [notes = bench.notes] context in
            try await context.step("think") {
                let isFirst = notes.all.isEmpty
                notes.add("began")
                try context.emit("tokens", isFirst ? "old" : "new")
                guard isFirst else { return }
                await gate.pass()
                try context.emit("tokens", "late")
            }
        }
        async let running = bench.run(id, for: .seconds(60), worker)
        try await gate.reached()
        #expect(try await board.outputPage(of: id, wait: .seconds(1)).entries.count == 1, "sent without waiting for the step")
        try await board.abandon(id, worker: "w")
        await gate.open()
        #expect(try await running.state == .complete)
        #expect(try await board.shownOutput(of: id) == ["(old)", "new", "end"])
    }

    @Test func `an inner step that fails without a record is void, also if the same run repeats it`() async throws {
        let id = try await bench.post()
        let worker = bench.worker { context in
            try await context.step("outer") {
                for number in 1...2 {
                    try? await context.step("inner") {
                        try context.emit("tokens", number)
                        if number == 1 { throw Boom() }
                    }
                }
            }
        }
        try await bench.run(id, worker)
        #expect(try await board.shownOutput(of: id) == ["(1)", "2", "end"])
    }

    @Test func `a task that a step has left behind emits nothing`() async throws {
        let id = try await bench.post()
        let worker = bench.worker { context in
            let gate = TimelineBench.Gate()
            var leftover: Task<Void, any Error>?
            try await context.step("start") {
                leftover = Task {
                    await gate.pass()
                    try context.emit("tokens", "late")
                }
            }
            try await gate.reached()
            await gate.open()
            try await leftover?.value
        }
        try await bench.run(id, worker)
        #expect(try await board.shownOutput(of: id) == ["end"])
    }

    @Test func `a bad value or topic is refused at once, and loses nothing else`() async throws {
        let id = try await bench.post()
        let worker = bench.worker { [notes = bench.notes] context in
            try context.emit("t", 1)
            let large = Array("\"\(String(repeating: "x", count: 65_535))\"".utf8)
            for (topic, json) in [("t", large), ("t", [0x7b]), ("t", []), ("$log", [0x31]), ("", [0x31]), ("a\nb", [0x31])] {
                do throws(JobboardError) { try context.emit(topic, json: json) } catch { notes.add(error.code.rawValue) }
            }
            try context.emit("t", 2)
        }
        try await bench.run(id, worker)
        #expect(bench.notes.all == ["too_large"] + Array(repeating: "invalid_argument", count: 5))
        #expect(try await board.shownOutput(of: id) == ["1", "2", "end"])
    }

    @Test func `beyond a job's share the oldest output goes, and a replay still skips all of it`() async throws {
        let id = try await bench.post()
        let padding = Array(repeating: UInt8(ascii: "0"), count: 60_000)
        let worker = bench.worker { context in
            for number in 100..<250 { try context.emit("t", json: Array("\(number).".utf8) + padding) }
            try await context.sleep("nap", for: .seconds(1))
            try context.emit("t", 250)
        }
        try await bench.run(id, for: .seconds(2), worker)
        var shown: [String] = []
        for try await entry in board.follow(id) {
            shown.append(entry.kind == .value ? String(decoding: entry.value.prefix(3), as: UTF8.self) : entry.kind.name)
        }
        // The worker's buffer may have overflowed too, which is another notice.
        #expect(shown.first == "dropped" && shown.drop { $0 == "dropped" } == (181...250).map { "\($0)" } + ["end"])
    }

    @Test func `the log has each line once, by step and attempt, and a long one is cut`() async throws {
        let id = try await bench.post()
        let worker = bench.worker { context in
            Self.logger.info("began", metadata: ["user": "ann"])
            try await context.step("outer") { try await context.step("inner") {} }
            try await context.sleep("nap", for: .seconds(1))
            Self.logger.info("woken up")
            try await context.step("flaky") {
                Self.logger.warning("trying")
                if context.job.stepFailures == 0 { throw Boom() }
            }
            Self.logger.critical("\(String(repeating: "\u{1}", count: 70_000))")
        }
        Self.logger.info("outside a run")
        try await bench.run(id, for: .seconds(60), worker)
        let lines = try await lines(of: id)
        let shown = lines.map { "\($0.line.level) \($0.line.message.suffix(1)) \($0.entry.step ?? "-") \($0.entry.attempt)" }
        #expect(shown == ["info n - 1", "info p - 1", "warning g flaky 1", "warning g flaky 2", "error … - 1"])
        #expect(lines[0].line.logger == "app" && lines[0].line.fields == ["user": "ann"])
    }

    @Test func `progress never runs backwards, and a suspended job has the last one`() async throws {
        let id = try await bench.post()
        let worker = bench.worker { [board, notes = bench.notes] context in
            for number in 1...3 {
                try await context.reportProgress(number)
                let job = try await board.job(context.job.id)
                notes.add(
                    String(decoding: job.progress ?? job.lastProgress ?? [], as: UTF8.self) + (context.isReplaying ? "r" : ""))
                try await context.step("outer \(number)") { try await context.step("inner \(number)") {} }
                try await context.sleep("nap", for: .seconds(10))
            }
        }
        let job = try await bench.run(id, for: .seconds(25), worker)
        #expect(bench.notes.all == ["1", "1r", "2", "2r", "2r", "3"])
        #expect(job.suspension != nil && job.lastProgress == Array("3".utf8))
    }

    @Test func `a follower gets each value once through a change of leader, and an idempotency key resumes a request`()
        async throws
    {
        let cluster = JobboardTestCluster()
        let client = cluster.makeClient()
        var configuration = JobboardWorker.Configuration()
        configuration.lease = .seconds(4 * 3600)
        let worker = JobboardWorker(board: cluster.makeClient(), name: "w", configuration: configuration, clock: cluster.clock)
        worker.register("chat", Int.self) { (_: Int, context: Context) in
            while let request = try await context.nextRequest("say", timeout: .seconds(3600)) {
                let count = try request.value(as: Int.self)
                try await context.step("think \(request.number)") { for token in 0..<count { try context.emit("tokens", token) } }
                try await request.answer(request.number)
                if request.number == 2 { return }
            }
        }
        let working = Task { try await worker.run() }
        defer { working.cancel() }
        try await cluster.clock.passing {
            let chat = try NewJob("chat", details: 0, key: "chat")
            let id = try await client.post(chat, withSignal: "say", value: 3).job.id
            var tokens: [Int] = []
            for try await entry in client.follow(id, topic: "tokens") where entry.kind == .value {
                tokens.append(try entry.value(as: Int.self))
                guard tokens.count == 1 else { continue }
                cluster.killLeader()
                for _ in 1...2 { #expect(try await client.withIdempotencyKey("k").ask(posting: chat, "say", value: 2) == 2) }
            }
            #expect(tokens == [0, 1, 2, 0, 1])
        }
    }
}
