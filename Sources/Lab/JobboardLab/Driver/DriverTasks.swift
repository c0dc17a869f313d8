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
            try announce(context.job)
            return try await next(context)
        }

        func handleBatch(
            _ context: JobboardWorker.BatchContext, next: JobboardWorker.BatchHandler
        ) async throws -> [JobboardWorker.BatchOutcome] {
            for job in context.jobs { try announce(job) }
            return try await next(context)
        }

        private func announce(_ job: Job) throws {
            try DriverTasks.announce("started", job, ["fence": .integer(Int128(job.fence ?? 0))])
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
        for (name, wait) in [("bulk", Duration.milliseconds(300)), ("bulk_slow", .seconds(60))] {
            worker.register(name, DriverValue.self, batch: 20, batchWait: wait) { try await bulk($0, $1.jobs) }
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

    private static func announce(_ event: String, _ job: Job, _ more: [String: DriverValue] = [:]) throws {
        try DriverValue.print(more.merging(["event": .text(event), "uuid": .text("\(job.id)")]) { $1 })
    }

    private func bulk(_ items: [DriverValue], _ jobs: [Job]) async throws -> [Result<DriverValue, any Error>] {
        try DriverValue.print(["event": .text("batch"), "uuids": .list(jobs.map { .text("\($0.id)") })])
        do {
            if let longest = items.compactMap({ $0["ms"].milliseconds }).max() { try await Task.sleep(for: longest) }
        } catch {
            try Self.announce("stopped", jobs[0])
            throw error
        }
        let hows: [String] = items.compactMap { $0["how"].string }
        if hows.contains("throw") { throw Failure() }
        if hows.contains("throw_reject") { throw JobboardWorker.Reject("boom") }
        return items.map { item in
            switch item["how"].string {
            case "error": .failure(Failure())
            case "reject": .failure(JobboardWorker.Reject("boom"))
            default: .success(item["value"])
            }
        }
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
            try Self.announce("stopped", context.job)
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
                    try Self.announce("step", context.job, ["name": .text(name)])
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
