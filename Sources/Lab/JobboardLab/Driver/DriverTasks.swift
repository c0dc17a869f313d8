import BoardRules
import Glibc
import Jobboard
import Logging

/// The tasks of the conformance driver.
struct DriverTasks: Sendable {
    private typealias Context = JobboardWorker.Context

    private struct Failure: Error, CustomStringConvertible {
        var description = "boom"
    }

    private struct Announcing: JobboardWorker.Middleware {
        func handle(_ context: JobboardWorker.Context, next: JobboardWorker.Handler) async throws -> JobboardWorker.Verdict {
            try DriverTasks.announce("started", context, ["fence": .integer(Int128(context.fence))])
            return try await next(context)
        }
    }

    let client: JobboardClient

    func worker(_ request: DriverValue, logger: Logger) -> JobboardWorker {
        var configuration = JobboardWorker.Configuration()
        configuration.concurrency = request["concurrency"].int ?? configuration.concurrency
        configuration.lease = request["ttl_ms"].milliseconds ?? configuration.lease
        if let grace = request["grace_ms"].milliseconds { configuration.shutdown = .finish(within: grace) }
        let worker = JobboardWorker(
            board: client, name: request["who"].string ?? "swift", configuration: configuration,
            middleware: request["quiet"].isTrue ? [] : [Announcing()], logger: logger)
        worker.register("echo", DriverValue.self) { details, _ in details["value"] }
        worker.register("pause", DriverValue.self) { details, _ in
            try await Task.sleep(for: details["ms"].milliseconds ?? .zero)
            return details["ms"]
        }
        worker.register("block", DriverValue.self) { details, _ in
            usleep(UInt32(details["ms"].int ?? 0) * 1000)
            return details["ms"]
        }
        worker.register("checkpoint", DriverValue.self) { details, context -> DriverValue in
            if let saved = try context.job.checkpoint(as: DriverValue.self) { return saved }
            try await context.saveCheckpoint(details["value"])
            throw Failure()
        }
        worker.register("flow", DriverValue.self) { details, context in
            var results: [DriverValue] = []
            for instruction in details["program"].items { results.append(try await follow(instruction, context)) }
            return results
        }
        // These need no details, or choose their job's ending.
        worker.register("fail") { try fail($0) }
        worker.register("hang") { try await hang($0) }
        worker.register("limited", options: .init(timeout: .seconds(1))) { try await hang($0) }
        worker.register("trace") { .consume(resultJSON: try ($0.job.traceparent.map(DriverValue.text) ?? .null).json()) }
        worker.register("follow") {
            .consume(followUps: try DriverValue(json: $0.job.details)["jobs"].items.map { try $0.newJob() })
        }
        worker.register("parents") { context in
            var results: [DriverValue] = []
            for try await parent in context.parents() { results.append(try parent.result(as: DriverValue.self) ?? .null) }
            return .consume(resultJSON: try DriverValue.list(results).json())
        }
        DriverPrograms.register(with: worker, client: client)
        return worker
    }

    private static func announce(_ event: String, _ context: Context, _ more: [String: DriverValue] = [:]) throws {
        try DriverValue.print(more.merging(["event": .text(event), "uuid": .text("\(context.job.id)")]) { $1 })
    }

    private func fail(_ context: Context) throws -> JobboardWorker.Verdict {
        let details = try DriverValue(json: context.job.details)
        if context.job.claims > details["times"].int ?? 0 { return .consume(resultJSON: try DriverValue.text("done").json()) }
        switch details["how"].string {
        case "reject": throw JobboardWorker.Reject("boom")
        case "retry": return .abandon(delay: details["delay_ms"].milliseconds)
        // A Swift program survives nothing rougher than an error.
        default: throw Failure()
        }
    }

    private func hang(_ context: Context) async throws -> JobboardWorker.Verdict {
        let progress = try DriverValue(json: context.job.details)["progress"]
        do {
            if progress != .null { try await context.reportProgress(progress) }
            while true { try await Task.sleep(for: .seconds(3600)) }
        } catch {
            try Self.announce("stopped", context)
            throw error
        }
    }

    private func follow(_ instruction: DriverValue, _ context: Context) async throws -> DriverValue {
        let name = instruction["name"].string ?? ""
        let catches = instruction["catch"].isTrue
        do {
            switch instruction["do"].string {
            case "step":
                return try await context.step(name, keepsError: instruction["error"] != .null) { () -> DriverValue in
                    try Self.announce("step", context, ["name": .text(name)])
                    if let message = instruction["error"].string { throw Failure(description: message) }
                    return instruction["value"]
                }
            case "sleep": try await context.sleep(name, for: instruction["ms"].milliseconds ?? .zero)
            case "wait":
                return try await context.waitFor(
                    name, as: DriverValue.self, signal: instruction["signal"].string,
                    timeout: instruction["timeout_ms"].milliseconds)
            case "call":
                let child = try instruction["job"].newJob()
                return try await context.call(name, child, as: DriverValue.self, detach: instruction["detach"].isTrue)
            case "call_all":
                let children = try instruction["jobs"].items.map { try $0.newJob() }
                return .list(try await context.callAll(name, children, as: DriverValue.self))
            default: if context.job.failures < instruction["times"].int ?? 0 { throw Failure() }
            }
            return .null
        } catch let kept as JobboardWorker.StepFailed {
            return .object(["kept": .text(kept.message)])
        } catch is JobboardWorker.SignalTimedOut where catches {
            return .object(["timed_out": .bool(true)])
        } catch is JobboardWorker.ChildFailed where catches {
            return .object(["failed": .bool(true)])
        }
    }
}
