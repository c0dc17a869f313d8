import Jobboard
import JobboardTesting
import Testing

/// `first`, `continueWith` and `version`.
@Suite(.timeLimit(.minutes(5))) struct WorkflowRaceTests {
    private typealias Context = JobboardWorker.Context

    private let bench = WorkflowBench()
    private var board: InMemoryJobBoard { bench.board }

    @Test func `a race keeps its winner, leaves the loser's signal, and cancels the losing child`() async throws {
        let id = try await bench.post { (context: Context) -> [Int] in
            let one = try await context.first("reply", .signal("yes"), .signal("no"), .call(NewJob("unhandled")))
            try await context.waitFor("reply", signal: "go")
            let two = try await context.first("reply", .sleep(for: .seconds(60)), .signal("yes"))
            return [one.index, try one.value(as: Int.self), two.index, try two.value(as: Int.self)]
        }
        let done = try await bench.working { () -> Job in
            let child = try #require(try await bench.suspended(id, at: "reply[0]").steps.last?.child)
            try await board.signal(.job(id), "no", value: 5)
            try await board.signal(.job(id), "yes", value: 6)
            #expect(try await bench.suspended(id, at: "reply#2").signals.map(\.name) == ["yes"])
            #expect(try await bench.ended(child.id).state == .trashed)
            try await board.signal(.job(id), "go")
            return try await bench.ended(id)
        }
        #expect(try done.result(as: [Int].self) == [1, 5, 1, 6])
        #expect(try await bench.events(of: id).count { $0 == .suspended } == 2, "a signal in the inbox wins at once")
    }

    @Test func `a child wins with its result, or with its error`() async throws {
        let id = try await bench.post { [notes = bench.notes] (context: Context) -> Int in
            for number in [4, -1] {
                let winner = try await context.first("part", .signal("never"), .call(NewJob("double", details: number)))
                if context.job.steps.count(where: { !$0.isMark }) == 2 { notes.add("\(try winner.value(as: Int.self))") }
            }
            return 0
        }
        let ended = try await bench.finish(id)
        #expect(ended.lastFailure?.hasPrefix("child 'part#2[1]'") == true && bench.notes.all == ["8"])
        #expect(ended.steps.filter { !$0.isMark }.map(\.isUnhandled) == [false, false, false, true])
    }

    @Test func `a loop that continues receives each signal once, and a leftover one is logged`() async throws {
        let id = try await bench.post { (context: Context) -> Int in
            let balance = try context.job.details(as: Int.self)
            if balance >= 13 { return balance }
            let amount = try await context.waitFor("deposit", as: Int.self)
            try? await context.continueWith(balance + amount)
            return -1
        }
        for amount in 1...4 { try await board.signal(.job(id), "deposit", value: amount) }
        let done = try await bench.finish(id)
        #expect(try done.result(as: Int.self) == 13 && done.claims == 1)
        #expect(bench.warnings(with: "not received").map { $0.contains("continueWith") } == [true])
    }

    @Test(arguments: [false, true])
    func `a signal that an unasked wait has taken comes back when the job continues, or holds it`(continues: Bool) async throws {
        let id = try await bench.post { (context: Context) -> Int in
            if try context.job.details(as: Int.self) == 0 { return try await context.waitFor("item", as: Int.self) }
            if continues { try await context.continueWith(0) }
            return 0
        }
        try await bench.board.prepare(id, steps: [NewStep("item", .signal("item"))])
        try await board.signal(.job(id), "item", value: 3)
        let job = try await bench.working { try await bench.job(id) { $0.hold != nil || $0.state == .complete } }
        #expect(continues ? job.result == Array("3".utf8) : job.hold?.reason.contains("has taken a signal") == true)
    }

    @Test(arguments: ["inside a step", "were refused", "needs 1 to 1000 waits"])
    func `a mistake in a continuation or a race trashes the job`(reason: String) async throws {
        let id = try await bench.post { (context: Context) -> Int in
            if reason == "inside a step" { try await context.step("s") { () -> Void in try await context.continueWith(1) } }
            if reason == "were refused" { try await context.continueWith(String(repeating: "x", count: 1 << 20)) }
            return try await context.first("none", []).index
        }
        let ended = try await bench.finish(id)
        #expect(ended.state == .trashed && ended.lastFailure?.contains(reason) == true)
    }

    @Test(
        arguments: [([], true), (["outer"], true), (["inner", "outer"], true), (["outer", "fax"], false)] as [([String], Bool)])
    func `a version is false for a job that may have passed it, and stays`(earlier: [String], isNew: Bool) async throws {
        board.skipSleeps()
        let id = try await bench.post { (context: Context) -> [Bool] in
            try await context.step("outer") { () -> Void in try await context.step("inner") {} }
            let byMail = try await context.version("mail")
            try await context.step(byMail ? "mail" : "fax") {}
            try await context.sleep("rest", for: .seconds(1))
            return [byMail, try await context.version("mail")]
        }
        try await bench.board.prepare(id, steps: earlier.map { NewStep($0, .value([])) })
        #expect(try await bench.finish(id).result(as: [Bool].self) == [isNew, isNew])
        #expect(bench.warnings(with: "version").isEmpty)
    }

    @Test(arguments: ["fax", "mail", ""])
    func `code that lacks the job's version goes on only along its path`(step: String) async throws {
        let id = try await bench.post { (context: Context) -> Int in
            guard !step.isEmpty else { return 0 }
            try await context.step(step) {}
            return try await context.step("more") { 1 }
        }
        let recorded = [NewStep("$version:mail", .value(Array("true".utf8))), NewStep("mail", .value([]))]
        try await bench.board.prepare(id, steps: recorded)
        let job = try await bench.working { try await bench.job(id) { $0.hold != nil || $0.state == .complete } }
        #expect(job.hold?.reason.contains("version 'mail'") == (step == "mail" ? nil : true))
    }
}
