import Jobboard
import JobboardTesting
import Testing
import WireFormat

/// A job meets code that has changed.
@Suite(.timeLimit(.minutes(5))) struct DeploymentTests {
    private typealias Context = JobboardWorker.Context

    enum Change: String, CaseIterable {
        case kind = "recorded as a step"
        case type = "can't decode the result of step"
        case list = "has called 2 children"
        case childType = "can't decode the result of child"
        case race = "race 'reply' was recorded with"
        case renamed = "now waits in 'answer[0]' instead"
    }

    private let bench = TimelineBench()
    private let hour = TimelineBench.hour
    private var board: InMemoryJobBoard { bench.board }

    /// The old code, if there is no change. It catches all errors around the parts that change.
    private func worker(_ change: Change?) -> JobboardWorker {
        bench.worker { (context: Context) in
            do {
                switch change {
                case .kind: try await context.sleep("charge", for: hour)
                case .type: try await context.step("charge") { "paid" }
                default: try await context.step("charge") { 5 }
                }
                let children = try TimelineBench.children(1...(change == .list ? 3 : 2))
                if change == .childType { _ = try await context.callAll("pack", children, as: String.self) }
                try await context.callAll("pack", children)
                let waits: [JobboardWorker.Wait] = [.signal("yes")] + (change == .race ? [.signal("cancel")] : [])
                _ = try await context.first(change == .renamed ? "answer" : "reply", waits)
            } catch {
                try await bench.work("refund", context)
            }
            try await bench.work("ship", context)
        }
    }

    private func listing(_ job: Job) -> [UInt8] {
        var writer = JSONWriter()
        writer.write(job, duplicate: false)
        return writer.bytes + [UInt8(ascii: "\n")]
    }

    @Test(arguments: Change.allCases)
    func `a misfit is found by the check, is deployed anyway, and is rolled back`(change: Change) async throws {
        let id = try await bench.post()
        let waiting = try await bench.run(id, worker(nil))
        #expect(try await worker(nil).check().isEmpty)
        let misfits = try await worker(change).check()
        #expect(misfits.map(\.id) == [id] && misfits.allSatisfy { $0.reason.contains(change.rawValue) }, "\(misfits)")
        #expect(try await worker(change).check(listing: listing(waiting) + listing(waiting)) == misfits + misfits)
        #expect(try await board.job(id) == waiting)

        try await board.signal(.job(id), "yes")
        let held = try await bench.run(id, for: .seconds(2), worker(change))
        #expect(held.hold?.reason == misfits.first?.reason && held.failures == 0 && held.steps.count == waiting.steps.count)
        #expect(try await bench.run(id, for: hour, worker(nil)).state == .complete)
        #expect(bench.notes.all == ["ship"])
    }

    @Test(arguments: [true, false]) func `a check finds an error only before the end of the record`(isEarly: Bool) async throws {
        let id = try await bench.post()
        let failing = { (fails: Bool) in
            bench.worker { (context: Context) in
                try await context.step("charge") { 5 }
                if fails, isEarly { throw JobboardWorker.Reject("no id") }
                try await context.step("ship") { 6 }
                throw fails ? JobboardWorker.Reject("no id") as any Error : JobboardWorker.Retry(after: hour)
            }
        }
        try await bench.run(id, failing(false))
        let reasons = try await failing(true).check().map(\.reason)
        #expect(reasons.map { $0.hasPrefix("it fails before the step 'ship'") } == (isEarly ? [true] : []))
    }

    @Test func `a check runs no step and writes nothing, and needs the steps`() async throws {
        let id = try await bench.post()
        try await bench.run(id, worker(nil))
        let writing = bench.worker { (context: Context) in
            await #expect(throws: JobboardError.self) { try await board.cancel(id) }
            bench.notes.add("between")
            try await bench.work("new", context)
        }
        #expect(try await writing.check().isEmpty && bench.notes.all == ["between"])
        for try await listed in board.jobs(unclaimedOnly: true, ensureFresh: true) {
            await #expect(throws: JobboardError.self) { try await writing.check(listing: listing(listed)) }
        }
    }

    @Test func `a signal or details of another type hold a job that has steps`() async throws {
        let id = try await bench.post()
        try await board.signal(.job(id), "count", value: "many")
        let worker = bench.worker { (context: Context) in _ = try await context.waitFor("count", as: Int.self) }
        #expect(try await bench.run(id, worker).hold?.reason.contains("the value of step 'count'") == true)
        let changed = JobboardWorker(board: board, name: "w")
        changed.register("flow", String.self) { (_: String, _: Context) in }
        #expect(try await changed.check().first?.reason.contains("the details of job") == true)
    }

    @Test func `a fan-out that an older run has called in part is no misfit`() async throws {
        let id = try await bench.post()
        let worker = bench.worker { (context: Context) in try await context.callAll("all", try TimelineBench.children(1...3)) }
        let first = NewStep("all[0]", calling: try TimelineBench.children(1...1)[0], isDetached: false)
        _ = try await board.claim(id, worker: "v")
        try await board.record([first], of: id, worker: "v")
        try await board.abandon(id, worker: "v")
        #expect(try await bench.run(id, worker).state == .complete)
    }

    @Test func `a fan-out that a quota divides is no misfit`() async throws {
        try await board.flowControl().setPolicy(GroupPolicy(maxJobs: 2), for: "small")
        let id = try await bench.post()
        let worker = bench.worker { (context: Context) in
            var children = try TimelineBench.children(1...5)
            for index in children.indices { children[index].group = "small" }
            try await context.callAll("all", children)
        }
        #expect(try await bench.run(id, for: hour, worker).state == .complete)
    }

    @Test func `a race that the job has passed keeps its winner, also in a loop`() async throws {
        let id = try await bench.post()
        func deploy(_ signals: [String]) -> JobboardWorker {
            let worker = JobboardWorker(board: board, name: "w")
            worker.register("flow", Int.self) { (_: Int, context: Context) -> [String] in
                var winners: [String] = []
                for round in 1...2 {
                    winners.append(signals[try await context.first("reply", signals.map { .signal($0) }).index])
                    try await context.sleep("rest \(round)", for: hour)
                }
                return winners
            }
            return worker
        }
        try await board.signal(.job(id), "no")
        try await bench.run(id, deploy(["yes", "no"]))
        try await board.signal(.job(id), "cancel")
        let job = try await bench.run(id, for: hour * 2, deploy(["cancel", "yes", "no"]))
        #expect(try job.result(as: [String].self) == ["no", "cancel"])
    }

    @Test func `a fan-out is no misfit if only its earlier parts are passed`() async throws {
        let id = try await bench.post()
        let children = try TimelineBench.children(1...3)
        let others = JobboardWorker(board: board, name: "c")
        others.register("child", Int.self) { (_: Int, _: Context) in }
        _ = try await board.claim(id, worker: "v")
        for index in 0...1 {
            try await board.record([NewStep("all[\(index)]", calling: children[index], isDetached: false)], of: id, worker: "v")
            try await bench.run(id, for: .seconds(1), others)
        }
        try await board.abandon(id, worker: "v")
        let worker = bench.worker { (context: Context) in try await context.callAll("all", children) }
        #expect(try await bench.run(id, worker).state == .complete)
    }

    @Test func `an empty list may share its name with a step, or with an earlier list`() async throws {
        let id = try await bench.post()
        let worker = bench.worker { (context: Context) in
            try await context.callAll("x", [])
            try await bench.work("x", context)
            try await context.callAll("y", try TimelineBench.children(1...2))
            try await context.callAll("y", [])
        }
        #expect(try await bench.run(id, worker).state == .complete)
    }

    @Test func `a value of another type holds the job inside a step too`() async throws {
        let id = try await bench.post()
        try await board.signal(.job(id), "count", value: "many")
        let worker = bench.worker { (context: Context) in
            let winner = try await context.first("reply", [.signal("count")])
            try await context.step("ship", options: .init(attempts: 1)) { try winner.value(as: Int.self) }
        }
        let job = try await bench.run(id, worker)
        #expect(job.hold != nil && job.steps.map(\.name) == ["reply[0]"] && bench.notes.all.isEmpty)
    }

    @Test func `claims survive an advance`() async throws {
        let id = try await board.post(NewJob("other")).job.id
        _ = try await board.claim(id, worker: "v")
        let start = board.now
        #expect(try await bench.run(id, for: hour, worker(nil)).owner == "v")
        #expect(board.now == start.adding(milliseconds: 3_600_000))
    }
}
