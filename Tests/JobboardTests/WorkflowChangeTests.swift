import Jobboard
import JobboardTesting
import Testing

/// A job meets code that has changed since its earlier runs.
@Suite(.timeLimit(.minutes(5))) struct WorkflowChangeTests {
    private typealias Context = JobboardWorker.Context

    private struct Declined: Error {}

    private let bench = WorkflowBench()
    private var board: InMemoryJobBoard { bench.board }

    @Test func `a passed wait keeps its outcome after its signal is renamed, also in a loop`() async throws {
        board.skipSleeps()
        let id = try await bench.post { (context: Context) -> [Int] in
            var votes: [Int] = []
            for round in 1...2 {
                votes.append(try await context.waitFor("vote", as: Int.self, signal: "approved"))
                try await context.step("count \(round)") {}
            }
            try await context.sleep("rest", for: .seconds(1))
            return votes
        }
        try await board.signal(.job(id), "ok", value: 1)
        try await bench.prepare(id, steps: [NewStep("vote", .signal("ok")), NewStep("count 1", .value([]))])
        try await board.signal(.job(id), "approved", value: 2)
        let ended = try await bench.working {
            try await bench.job(id) { $0.state == .complete || $0.suspension?.step.kind == .signal }
        }
        #expect(try ended.result(as: [Int].self) == [1, 2])
        #expect(!bench.warnings(with: "passed it with another").isEmpty)
    }

    @Test func `a wait from an error's handler is not taken for a renamed one`() async throws {
        board.skipSleeps()
        let id = try await bench.post { (context: Context) -> String in
            do {
                try await context.step("charge") { () -> Void in if context.job.steps.isEmpty { throw Declined() } }
            } catch is Declined {
                _ = try await context.waitFor("customer", as: String.self, signal: "new card")
                try await context.step("charge") {}
            }
            try await context.sleep("pack", for: .seconds(1))
            return try await context.waitFor("customer", as: String.self, signal: "confirm")
        }
        try await board.signal(.job(id), "new card", value: "4242")
        try await board.signal(.job(id), "confirm", value: "ann")
        #expect(try await bench.finish(id).result(as: String.self) == "ann")
    }

    @Test func `a version is false behind a call and a step that were added with it`() async throws {
        board.skipSleeps()
        let id = try await bench.post { (context: Context) -> Bool in
            try await context.call("fraud", NewJob("double", details: 1))
            try await context.step("audit") {}
            try await context.sleep("rest", for: .seconds(1))
            return try await context.version("mail")
        }
        try await bench.prepare(id, steps: [NewStep("fax", .value([]))])
        #expect(try await bench.finish(id).result(as: Bool.self) == false)
    }

    @Test(arguments: [false, true])
    func `a version sees a step whose name begins with a dollar sign`(isInCheckpoint: Bool) async throws {
        let id = try await bench.post { (context: Context) -> Bool in try await context.version("mail") }
        if isInCheckpoint {
            try await bench.prepare(id, checkpoint: #"{"$steps":{"$5 fee":null}}"#)
        } else {
            try await bench.prepare(id, steps: [NewStep("$5 fee", .value([]))])
        }
        #expect(try await bench.finish(id).result(as: Bool.self) == false)
    }

    @Test func `the pauses of a retry loop don't make a new job old`() async throws {
        board.skipSleeps()
        let id = try await bench.post { (context: Context) -> Bool in
            while true {
                do {
                    try await context.step("charge") { () -> Void in if context.job.steps.count < 2 { throw Declined() } }
                    return try await context.version("mail")
                } catch is Declined {
                    try await context.sleep("retry", for: .seconds(1))
                }
            }
        }
        #expect(try await bench.finish(id).result(as: Bool.self) == true)
    }

    @Test(arguments: [(["go", "inner", "outer"], true), (["fax", "outer", "go"], false)] as [([String], Bool)])
    func `a version in a task ignores only the results from during its wait`(earlier: [String], isNew: Bool) async throws {
        let id = try await bench.post { (context: Context) -> Bool in
            try await context.step("outer") {}
            return try await withThrowingTaskGroup(of: Bool.self) { group in
                group.addTask {
                    try await context.waitFor("go")
                    return try await context.version("mail")
                }
                return try await group.next() == true
            }
        }
        try await bench.prepare(id, steps: earlier.map { NewStep($0, $0 == "go" ? .signal("go") : .value([])) })
        try await board.signal(.job(id), "go")
        #expect(try await bench.finish(id).result(as: Bool.self) == isNew)
    }
}
