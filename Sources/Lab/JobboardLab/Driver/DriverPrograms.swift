import BoardRules
import Foundation
import Jobboard

/// Interprets one run of a generated program. Tests/Conformance/programs/README.md defines the instructions.
struct DriverPrograms: Sendable {
    /// Which of `first`, `continue` and `version` it knows.
    static let calls = ["first", "continue", "version"]
    static let gates = Gates()
    private static let hasOldCode = ProcessInfo.processInfo.environment["DRIVER_OLD_CODE"] == "1"

    /// Where steps wait for the harness. Like a request that has been sent, they ignore a cancellation.
    actor Gates {
        private var waiting: [String: CheckedContinuation<Bool, Never>] = [:]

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

    private let context: JobboardWorker.Context

    static func register(with worker: JobboardWorker) {
        worker.register("program", DriverValue.self) { details, context -> DriverValue in
            let run = DriverPrograms(context: context)
            run.note("began", details)
            try await run.block(details["body"])
            return details["at"]
        }
        worker.register("compensate", DriverValue.self) { details, context -> DriverValue in
            var names: [String] = []
            for try await parent in context.parents() { names += parent.steps.map { $0.name } }
            DriverPrograms(context: context).note("compensated", details, names.joined(separator: ","))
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
        for given in instructions.items {
            switch given["do"].string {
            case "parallel": try await parallel(given["branches"].items)
            case "reject":
                if given["once"].isTrue, await hold(given) { continue }
                note("rejected", given)
                throw JobboardWorker.Reject("as planned")
            case "continue": try await context.continueWith(given["job"])
            case "version" where Self.hasOldCode:
                note("passed", given)
                try await block(given["sides"].items[0])
            default: try await observe(given)
            }
        }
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
            case is JobboardWorker.SignalTimedOut: note("saw", given, "timed_out")
            case is JobboardWorker.ChildFailed: note("saw", given, "failed")
            default: throw error
            }
            if given["catch"] == .null { throw error }
            return try await block(given["catch"])
        }
        note("saw", given, outcome)
        if let side = Int(outcome) { try await block(given["sides"].items[side]) }
    }

    private func perform(_ given: DriverValue) async throws -> String {
        let (kind, name) = (given["do"].string ?? "", given["name"].string ?? "")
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

    private func wait(_ given: DriverValue) throws -> JobboardWorker.Wait {
        switch given["do"].string {
        case "sleep": .sleep(for: given["ms"].milliseconds ?? .zero)
        case "wait": .signal(given["signal"].string ?? "")
        default: .call(try child(given["job"], given), detach: given["detach"].isTrue)
        }
    }

    private func child(_ details: DriverValue, _ given: DriverValue) throws -> NewJob {
        var job = try NewJob("program", details: details)
        job.key = given["key"].string
        return job
    }

    private func step(_ name: String, _ given: DriverValue) async throws -> String {
        try await context.step(name, keepsError: given["keep"].isTrue) { () async throws -> String in
            if context.job.failures < given["fails"].int ?? 0 { throw Failure(description: "a passing error") }
            if let pause = given["ms"].milliseconds { try await Task.sleep(for: pause) }
            if given["hold"].isTrue { _ = await hold(given) }
            note("effect", given)
            if given["keep"].isTrue { throw Failure(description: token(given)) }
            return token(given)
        }
    }
}
