import Jobboard
import JobboardTesting
import Testing

@Suite(.timeLimit(.minutes(5))) struct RequestTests {
    private typealias Context = JobboardWorker.Context

    private let bench = WorkflowBench()
    private var board: InMemoryJobBoard { bench.board }

    private func keyedFlow() throws -> NewJob { try NewJob("flow", details: 7, key: "k") }

    @Test func `each request gets its own answer or refusal, also when the job continues`() async throws {
        let id = try await bench.post(try keyedFlow()) { (context: Context) -> Int in
            var total = try context.job.details(as: Int.self)
            while let request = try await context.nextRequest("add") {
                guard let amount = try? request.value(as: Int.self) else {
                    try await request.refuse("\"that\" is no number")
                    continue
                }
                total += amount
                try await request.answer([request.number, total])
                if request.number == 4 { try await context.continueWith(total) }
            }
            return total
        }
        try await bench.working {
            #expect(try await board.ask(.job(id), "add", value: 1) == [1, 8])
            let refusal = await #expect(throws: RequestRefused.self) { try await board.ask(.key("k"), "add") }
            #expect(refusal?.reason == "\"that\" is no number" && refusal?.job == id)
            try await board.signal(.job(id), "add", value: 2)
            let steps = try await bench.suspended(id, at: "add#4").steps.map(\.name)
            #expect(steps == ["add", "$answer:add", "add#2", "$answer:add#2", "add#3", "add#4"])
            #expect(try await board.ask(posting: keyedFlow(), "add", value: 3, request: "r") == [4, 13])
            #expect(try await board.ask(.job(id), "add", value: 4) == [1, 17])
            #expect(try await board.ask(posting: keyedFlow(), "add", value: 3, request: "r") == [4, 13])
        }
    }

    @Test func `a wait that has timed out can be resumed, and an answer that is too large leaves the request open`() async throws
    {
        let name = String(repeating: "n", count: 255)
        let id = try await bench.post { (context: Context) -> Int in
            let request = try #require(try await context.nextRequest(name))
            let error = await #expect(throws: JobboardError.self) {
                try await request.answer(String(repeating: "x", count: 65_535))
            }
            try await request.answer(error?.code.rawValue)
            try await request.refuse("too late")
            return 0
        }
        let timeout = try await #require(throws: RequestTimedOut.self) { try await board.ask(.job(id), name, within: .zero) }
        #expect(try await bench.finish(id).lastFailure?.hasSuffix("is answered or refused twice in one run") == true)
        #expect(try await board.answer(toRequest: timeout.request) == "too_large")
    }

    @Test(arguments: [false, true])
    func `the asker is told when the job ends without answering`(isTrashed: Bool) async throws {
        let id = try await bench.post { (context: Context) -> Int in
            _ = try await context.nextRequest("say")
            if isTrashed { throw JobboardWorker.Reject("no") }
            return 0
        }
        let error = try await bench.working {
            await #expect(throws: RequestUnanswered.self) { try await board.ask(.job(id), "say") }
        }
        #expect(error?.isTrashed == isTrashed)
    }

    @Test(arguments: [false, true])
    func `a successor gets the request that comes as the job ends`(isTakenByWait: Bool) async throws {
        let gate = TimelineBench.Gate()
        let id = try await bench.post(try keyedFlow()) { [board, notes = bench.notes] (context: Context) -> Int in
            guard try context.job.details(as: Int.self) == 7 else {
                try await context.nextRequest("say")?.answer("successor")
                return 1
            }
            try await withThrowingTaskGroup(of: Void.self) { group in
                if isTakenByWait {
                    group.addTask {
                        while notes.all.isEmpty { await Task.yield() }
                        _ = try await context.nextRequest("say")
                    }
                }
                try await context.step("work") { () -> Void in
                    notes.add("begun")
                    if isTakenByWait {
                        while try await board.job(context.job.id).steps.isEmpty { await Task.yield() }
                        group.cancelAll()
                        _ = await group.nextResult()
                    }
                    await gate.pass()
                }
            }
            return 0
        }
        try await bench.working {
            try await gate.reached()
            let posted = try await board.post(NewJob("flow", details: 8, key: "k"), withSignal: "say", request: "r")
            #expect(posted.job.id == id)
            #expect(try await board.job(id).steps.map(\.request) == (isTakenByWait ? ["r"] : []))
            await gate.open()
            #expect(try await board.answer(toRequest: "r") == "successor")
        }
        let successor = try await board.outputPage(of: id).entries.last?.successor
        #expect(try await board.status(ofRequest: "r").job == successor && bench.warnings(with: "not received").isEmpty)
    }

    @Test func `a chat ends when it is idle, and what it has read starts no successor`() async throws {
        let timeline = TimelineBench()
        let worker = timeline.worker { [notes = timeline.notes] context in
            // The second round shows that a timeout takes no number.
            for _ in 1...2 {
                while let request = try await context.nextRequest("say", timeout: .seconds(600)) {
                    let text = try request.value(as: String.self)
                    try await context.step("note \(request.number)") { notes.add("\(request.number) \(text)") }
                }
            }
        }
        let id = try await timeline.board.post(keyedFlow(), withSignal: "say", value: "a").job.id
        try await timeline.run(id, for: .seconds(601), worker)
        try await timeline.board.post(keyedFlow(), withSignal: "say", value: "b")
        #expect(try await timeline.run(id, for: .seconds(601), worker).state == .complete)
        #expect(try await timeline.board.jobCount == 0 && timeline.notes.all == ["1 a", "2 b"])
    }

    @Test func `the check of a deployment replays answers, and neither answers nor emits`() async throws {
        let id = try await bench.post { [notes = bench.notes] (context: Context) -> Int in
            while let request = try await context.nextRequest("say") {
                try context.emit("status", request.number)
                try await context.reportProgress(request.number)
                try await request.answer(request.number)
                notes.add("answered \(request.number)")
            }
            return 0
        }
        try await bench.working {
            #expect(try await board.ask(.job(id), "say", value: 0) == 1)
            try await bench.suspended(id, at: "say#2")
        }
        try await board.signal(.job(id), "say", request: "r")
        #expect(try await bench.worker.check().isEmpty && bench.notes.all == ["answered 1", "answered 1"])
        #expect(try await board.status(ofRequest: "r").state == .pending)
        #expect(try await board.shownOutput(of: id) == ["1"])
    }
}
