import Jobboard
import JobboardTesting
import Testing

/// Steps at their limits, and those that are stored in the checkpoint.
@Suite(.timeLimit(.minutes(5))) struct WorkflowLimitTests {
    private typealias Context = JobboardWorker.Context

    private let bench = WorkflowBench()

    private static func text(_ json: [UInt8]?) -> String { String(decoding: json ?? [], as: UTF8.self) }

    @Test func `a mark in the checkpoint keeps a step from being repeated`() async throws {
        let id = try await bench.post { [notes = bench.notes] (context: Context) -> Int in
            try await context.step("render") { notes.add("render") }
            return 1
        }
        try await bench.board.prepare(id, checkpoint: #"{"$steps":{},"$unstored":{"render":1}}"#)
        #expect(try await bench.finish(id).lastFailure?.contains("has run before") == true && bench.notes.all.isEmpty)
    }

    @Test func `a handler whose large follow-up lacks a dependency runs once`() async throws {
        let parent = NewJob(name: "parent")
        bench.worker.register("large") { [notes = bench.notes] (_: Context) -> JobboardWorker.Verdict in
            notes.add("run")
            var next = NewJob(name: "next")
            next.details = Array("\"\(String(repeating: "x", count: 70_000))\"".utf8)
            next.after = [parent.id]
            return .consume(followUps: [next])
        }
        var job = NewJob(name: "large")
        job.maxFailures = 1
        let id = try await bench.board.post(job).job.id
        try await bench.working { () -> Void in
            #expect(try await bench.ended(id).state == .trashed)
            _ = try await bench.board.post(parent)
            try await bench.board.restore(id)
            #expect(try await bench.ended(id).state == .complete)
        }
        #expect(bench.notes.all == ["run"])
    }

    @Test func `a recorded step wins over the checkpoint's, and a save leaves it out`() async throws {
        let id = try await bench.post { (context: Context) -> Int in
            let old = try await context.step("old") { 0 }
            let both = try await context.step("both") { 0 }
            try await context.saveCheckpoint([old, both, try context.job.checkpoint(as: Int.self) ?? 0])
            try await context.waitFor("go")
            return 1
        }
        try await bench.board.prepare(
            id, steps: [NewStep("both", .value(Array("3".utf8)))], checkpoint: #"{"$steps":{"old":1,"both":2},"$checkpoint":4}"#)
        let waiting = try await bench.working { try await bench.suspended(id, at: "go") }
        #expect(Self.text(waiting.checkpoint) == #"{"$steps":{"old":1},"$checkpoint":[1,3,4]}"#)
    }

    @Test func `a result in the checkpoint wins over an error or a mark, and a save keeps it`() async throws {
        let id = try await bench.post { (context: Context) -> Int in
            let failed = try await context.step("failed") { 0 }
            let marked = try await context.step("marked") { 0 }
            try await context.saveCheckpoint([failed, marked])
            try await context.waitFor("go")
            return 1
        }
        let steps: [NewStep] = [NewStep("failed", .error(Array("0".utf8))), NewStep("marked", .unstored)]
        try await bench.board.prepare(id, steps: steps, checkpoint: #"{"$steps":{"failed":1,"marked":2}}"#, recordsErrors: false)
        let waiting = try await bench.working { try await bench.suspended(id, at: "go") }
        #expect(Self.text(waiting.checkpoint) == #"{"$steps":{"failed":1,"marked":2},"$checkpoint":[1,2]}"#)
        #expect(try waiting.result(ofStep: "failed", as: Int.self) == 1)
    }

    @Test(arguments: [
        "is used twice", "can't wait inside another step",
        "a signal's name must be", "must be at most 1048576 bytes",
        "a job's name must be 1 to 255 bytes", "a sleep or timeout must be at most", "has no room",
    ])
    func `a mistake trashes the job with a reason, and posts no child`(reason: String) async throws {
        let id = try await bench.post { (context: Context) -> Int in
            switch reason {
            case "is used twice":
                try await context.step("s") { 1 }
                try await context.call("s", NewJob("a"))
            case "can't wait inside another step": try await context.step("s") { try await context.waitFor("go") }
            case "a signal's name must be": try await context.waitFor("s", signal: "a\tb")
            case "must be at most 1048576 bytes":
                try await context.callAll("s", [NewJob("a"), NewJob("a", details: String(repeating: "x", count: 1 << 20))])
            case "a job's name must be 1 to 255 bytes": try await context.call("s", NewJob(""))
            case "a sleep or timeout must be at most": try await context.sleep("s", for: .seconds(200 * 365 * 86_400))
            default: try await context.callAll("s", Array(repeating: NewJob("a"), count: 10_000))
            }
            return 1
        }
        try await bench.board.prepare(id, steps: [NewStep("earlier", .value([]))])
        let ended = try await bench.finish(id)
        #expect(ended.state == .trashed && ended.lastFailure?.contains(reason) == true, "\(ended.lastFailure ?? "")")
        #expect(ended.steps.allSatisfy { $0.child == nil })
    }

    @Test func `a step does not begin if the job has all its steps`() async throws {
        let id = try await bench.post { [notes = bench.notes] (context: Context) -> Int in
            for name in ["last", "beyond"] { try await context.step(name) { () -> Void in notes.add(name) } }
            return 1
        }
        try await bench.board.prepare(id, steps: (1..<10_000).map { NewStep("\($0)", .value([])) })
        #expect(try await bench.finish(id).lastFailure?.contains("can't store step 'beyond'") == true)
        #expect(bench.notes.all == ["last"])
    }

    @Test(arguments: [[1 << 20], [1_000_000, 1_000_000, 1_000_000, 200_000]])
    func `a result that doesn't fit leaves a mark, so that a restore repeats nothing`(sizes: [Int]) async throws {
        let id = try await bench.post { [notes = bench.notes] (context: Context) -> Int in
            for (number, size) in sizes.enumerated() {
                try await context.step("s\(number)") { () -> String in
                    notes.add("\(number)")
                    return String(repeating: "x", count: size)
                }
            }
            return 1
        }
        try await bench.working { () -> Void in
            let trashed = try await bench.ended(id)
            #expect(trashed.steps.count == sizes.count && trashed.steps.last?.state == .unstored)
            try await bench.board.restore(id)
            #expect(try await bench.ended(id).lastFailure?.contains("has run before") == true)
        }
        #expect(bench.notes.all.count == sizes.count)
    }

    @Test func `a job whose children exceed a quota asks again later, without a failure`() async throws {
        var child = try NewJob("double", details: 1)
        child.group = "full"
        var other = NewJob("unhandled")
        other.group = "full"
        try await bench.board.flowControl().setPolicy(GroupPolicy(maxJobs: 1), for: "full")
        try await bench.board.post(other)
        let id = try await bench.post { [child] (context: Context) -> Int in try await context.call("c", child, as: Int.self) }
        let done = try await bench.working { () -> Job in
            try await bench.job(id) { $0.notBefore != nil }
            try await bench.board.cancel(other.id)
            bench.board.skipTime(.seconds(4))
            return try await bench.ended(id)
        }
        #expect(try done.result(as: Int.self) == 2)
        #expect(done.claims == 1 && done.failures == 0 && bench.warnings(with: "lack of room").count == 1)
    }

    @Test func `a fan-out that exceeds a quota is called in parts`() async throws {
        try await bench.board.flowControl().setPolicy(GroupPolicy(maxJobs: 3), for: "small")
        let id = try await bench.post { (context: Context) -> [Int] in
            var children = try WorkflowBench.doubles(0..<10)
            for index in children.indices { children[index].group = "small" }
            return try await context.callAll("part", children, as: Int.self)
        }
        #expect(try await bench.finish(id).result(as: [Int].self) == (0..<10).map { 2 * $0 })
    }

    @Test func `a refusal of an onTrash is reworded like any other`() async throws {
        var job = NewJob("a")
        job.onTrash = NewJob("")
        let error = await #expect(throws: JobboardError.self) { try await bench.board.post(job) }
        #expect(error?.message == "on_trash: a job's name must be 1 to 255 bytes, not 0")
    }
}
