import BoardRules
import Foundation
import Jobboard
import Logging

/// Interprets one run of a generated program. Tests/Conformance/programs/README.md defines the instructions.
struct DriverPrograms: Sendable {
    /// Which of the optional instructions it knows.
    static let calls = ["first", "continue", "version"]
    static let gates = Gates()
    private static let jobLog = Logger(label: "program") { JobLogHandler(label: $0) }
    /// Like the timeout of another wait, it trashes the job unless the program catches it.
    private static let noRequest = JobboardWorker.Reject("no request has come")
    private static let hasOldCode = ProcessInfo.processInfo.environment["DRIVER_OLD_CODE"] == "1"

    /// Where steps wait for the harness. Like a request that has been sent, they ignore a cancellation.
    actor Gates {
        private var waiting: [String: CheckedContinuation<Bool, Never>] = [:]
        private var tries: [String: Int] = [:]

        func countTry(at label: String) -> Int {
            tries[label, default: 0] += 1
            return tries[label, default: 0]
        }

        func pass(_ name: String, announce: @Sendable () -> Void) async -> Bool {
            await withCheckedContinuation { (continuation: CheckedContinuation<Bool, Never>) in
                waiting[name] = continuation
                announce()
            }
        }

        func open(_ name: String, isRestored: Bool) { waiting.removeValue(forKey: name)?.resume(returning: isRestored) }
    }

    private struct Failure: Error, CustomStringConvertible {
        let description: String
    }

    /// The error of a flaky or broken step, which a program can catch.
    private struct Planned: Error, CustomStringConvertible {
        let description: String
    }

    private let context: JobboardWorker.Context
    private let client: JobboardClient

    static func register(with worker: JobboardWorker, client: JobboardClient) {
        let timeout = ProcessInfo.processInfo.environment["DRIVER_TIMEOUT_MS"].flatMap { Int($0) }
        let options = JobboardWorker.HandlerOptions(timeout: timeout.map { Duration.milliseconds($0) })
        worker.register("program", DriverValue.self, options: options) { details, context -> DriverValue in
            let run = DriverPrograms(context: context, client: client)
            run.note("began", details, try context.job.lastProgress.flatMap { try DriverValue(json: $0).string } ?? "")
            try await run.block(details["body"])
            return details["at"]
        }
        worker.register("compensate", DriverValue.self) { details, context -> DriverValue in
            let run = DriverPrograms(context: context, client: client)
            if details["hold"].isTrue { _ = await run.hold(details) }
            var steps: [JobStep] = []
            for try await parent in context.parents() { steps += parent.steps.filter { $0.attemptOf == nil } }
            run.note("undoes", details, steps.map { "\($0.name)=\($0.state.name)" }.joined(separator: ","))
            run.note("compensated", details, steps.map(\.name).joined(separator: ","))
            return .null
        }
    }

    private func note(_ event: String, _ given: DriverValue, _ value: String = "") {
        try? DriverValue.print([
            "event": .text(event), "at": given["at"], "uuid": .text("\(context.job.id)"),
            "fence": .integer(Int128(context.fence)), "value": .text(value),
        ])
    }

    private func token(_ given: DriverValue) -> String { "\(given["at"].string ?? "")@\(context.fence)" }

    private func hold(_ given: DriverValue) async -> Bool { await Self.gates.pass(token(given)) { note("held", given) } }

    private func block(_ instructions: DriverValue) async throws {
        for current in instructions.items {
            let given = Self.hasOldCode && current["was"] != .null ? current["was"] : current
            switch given["do"].string {
            case "post": try await post(given)
            case "emit": try await emit(given)
            case "parallel": try await parallel(given["branches"].items)
            case "reject":
                if given["once"].isTrue, await hold(given) { continue }
                note("rejected", given)
                throw JobboardWorker.Reject("as planned")
            case "continue": try await context.continueWith(given["job"])
            case "block":
                note("passed", given)
                try await block(given["body"])
            default: try await observe(given)
            }
        }
    }

    private func post(_ given: DriverValue) async throws {
        func send() async throws {
            try await client.post("program", details: given["job"])
            note("effect", given)
        }
        do {
            try await send()
        } catch let error as JobboardError where error.code == .invalidArgument {
            try await context.step(given["name"].string ?? "") { try await send() }
        }
    }

    private func emit(_ given: DriverValue) async throws {
        note("emitted", given)
        try context.emit(given["topic"].string ?? "", token(given))
        Self.jobLog.info("\(token(given))")
        if given["progress"].isTrue { try await context.reportProgress(token(given)) }
    }

    private func parallel(_ branches: [DriverValue]) async throws {
        try await withThrowingTaskGroup(of: Void.self) { group in
            for branch in branches { group.addTask { try await block(branch) } }
            try await group.waitForAll()
        }
    }

    private func observe(_ given: DriverValue) async throws {
        let outcome: String
        do {
            outcome = try await perform(given)
        } catch {
            switch error {
            case let kept as JobboardWorker.StepFailed: note("saw", given, "kept:\(kept.message)")
            case let planned as Planned where !given["inner"].isTrue: note("saw", given, "kept:\(planned)")
            case is JobboardWorker.SignalTimedOut: note("saw", given, "timed_out")
            case let reject as JobboardWorker.Reject where reject == Self.noRequest: note("saw", given, "timed_out")
            case is JobboardWorker.ChildFailed: note("saw", given, "failed")
            default:
                if given["emits"].isTrue { try context.emit("unwinding", token(given)) }
                throw error
            }
            try await block(given["catch"])
            if given["catch"] == .null || given["rethrow"].isTrue { throw error }
            return
        }
        note("saw", given, outcome)
        if let side = Int(outcome) { try await block(given["sides"].items[side]) }
    }

    private func perform(_ given: DriverValue) async throws -> String {
        let kind = given["do"].string ?? ""
        let name = given["name"].string ?? ""
        if kind == "step" { return try await step(name, given) }
        if kind == "version" { return try await context.version(name) ? "1" : "0" }
        note("asked", given)
        switch kind {
        case "sleep":
            try await context.sleep(name, for: given["ms"].milliseconds ?? .zero)
            return "slept"
        case "wait":
            var timeout = given["timeout_ms"].milliseconds
            if given["once"].isTrue, await hold(given) { timeout = nil }
            if given["request"] != .null { return try await request(name, given, timeout: timeout) }
            return try await context.waitFor(name, as: String.self, signal: given["signal"].string, timeout: timeout)
        case "call":
            return try await context.call(name, try child(given["job"], given), as: String.self, detach: given["detach"].isTrue)
        case "call_all":
            let jobs = try given["jobs"].items.map { try child($0, given) }
            let turn = given["shuffle"].isTrue ? Int(context.fence) % jobs.count : 0
            let results = try await context.callAll(name, Array(jobs[turn...] + jobs[..<turn]), as: String.self)
            return (results.suffix(turn) + results.dropLast(turn)).joined(separator: ",")
        case "first":
            let waits = given["waits"].items
            let winner = try await context.first(name, try waits.map(wait))
            note("saw", waits[winner.index], try winner.value(as: String?.self) ?? "slept")
            return "\(winner.index)"
        default: throw JobboardWorker.Reject("unknown instruction \(kind)")
        }
    }

    private func request(_ name: String, _ given: DriverValue, timeout: Duration?) async throws -> String {
        guard let request = try await context.nextRequest(name, timeout: timeout) else { throw Self.noRequest }
        let value = try request.value(as: String.self)
        let reply = "\(value) \(request.number) \(token(given))"
        note("answering", given, reply)
        if given["request"].string == "answer" { try await request.answer(reply) }
        if given["request"].string == "refuse" { try await request.refuse(reply) }
        return value
    }

    private func wait(_ given: DriverValue) throws -> JobboardWorker.Wait {
        switch given["do"].string {
        case "sleep": .sleep(for: given["ms"].milliseconds ?? .zero)
        case "wait": .signal(given["signal"].string ?? "")
        default: .call(try child(given["job"], given), detach: given["detach"].isTrue)
        }
    }

    private func child(_ details: DriverValue, _ given: DriverValue) throws -> NewJob {
        var job = try NewJob(given["task"].string ?? "program", details: details)
        job.key = given["key"].string
        if given["hook"].string != nil {
            var hook: [String: DriverValue] = ["at": given["hook"]]
            if given["slow_hook"].isTrue { hook["hold"] = .bool(true) }
            job.onTrash = try NewJob("compensate", details: hook)
        }
        return job
    }

    private func step(_ name: String, _ given: DriverValue) async throws -> String {
        guard let attempts = given["attempts"].int else {
            return try await context.step(name, keepsError: given["keep"].isTrue) { try await work(given) }
        }
        return try await context.step(name, options: JobboardWorker.StepOptions(attempts: attempts)) { try await work(given) }
    }

    private func work(_ given: DriverValue) async throws -> String {
        try await block(given["opening"])
        if given["broken"].isTrue, await !hold(given) { throw tried("broken", given) }
        if let times = given["flaky"].int, await Self.gates.countTry(at: given["at"].string ?? "") <= times {
            throw tried("flaky", given)
        }
        try await block(given["body"])
        if let pause = given["ms"].milliseconds { try await Task.sleep(for: pause) }
        if given["hold"].isTrue { _ = await hold(given) }
        note("effect", given)
        if given["keep"].isTrue { throw Failure(description: token(given)) }
        return token(given)
    }

    private func tried(_ word: String, _ given: DriverValue) -> Planned {
        note("tried", given, token(given))
        return Planned(description: "\(word) \(token(given))")
    }
}
