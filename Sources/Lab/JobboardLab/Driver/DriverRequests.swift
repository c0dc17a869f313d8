import BoardRules
import CommandSupport
import Jobboard
import Logging
import WireFormat

/// The operations of the conformance driver.
struct DriverRequests: Sendable {
    let client: JobboardClient
    let logger: Logger
    let workers: AsyncStream<JobboardWorker>.Continuation

    func answer(_ line: String) async throws {
        let request = try DriverValue(json: Array(line.utf8))
        do {
            try DriverValue.print(["id": request["id"], "ok": try await perform(request)])
        } catch {
            try DriverValue.print(["id": request["id"], "error": Self.describe(error)])
        }
    }

    static func describe(_ error: any Error) -> DriverValue {
        let error = error as? JobboardError ?? JobboardError(.internal, "\(error)")
        return .object([
            "code": .text(error.code.rawValue), "outcome": .text(error.outcome.name), "message": .text(error.message),
        ])
    }

    private func perform(_ request: DriverValue) async throws -> DriverValue {
        let name = request["name"].string ?? ""
        switch request["op"].string {
        case "post":
            let posted = try await client.post(try request["jobs"].items.map { try $0.newJob() })
            return .list(posted.map { .object(["uuid": .text("\($0.job.id)"), "duplicate": .bool($0.duplicate)]) })
        case "get": return try DriverValue(written: try await client.job(try id(request)))
        case "get_schedule": return try DriverValue(written: try await client.flowControl().schedule(name))
        case "result": return try await result(request)
        case "watch": return try await watch(request)
        case "cancel": _ = try await client.cancel(try id(request))
        case "signal":
            let target: SignalTarget = if let key = request["key"].string { .key(key) } else { .job(try id(request)) }
            try await client.signal(target, name, value: request["value"])
        case "schedule": try await client.flowControl().set(try schedule(name, request))
        case "unschedule": try await client.flowControl().deleteSchedule(name)
        case "calls": return .list(DriverPrograms.calls.map(DriverValue.text))
        case "open": await DriverPrograms.gates.open(name, isRestored: request["value"].isTrue)
        case "work": workers.yield(DriverTasks(client: client).worker(request, logger: logger))
        default: throw JobboardError(.init(rawValue: "unmapped"), "the Swift library has no such operation")
        }
        return .null
    }

    private func id(_ request: DriverValue) throws -> JobID {
        guard let id = JobID(spelled: request["uuid"].string ?? "") else { throw JobboardError(.invalidArgument, "not a UUID") }
        return id
    }

    private func result(_ request: DriverValue) async throws -> DriverValue {
        guard let job = try await client.finishedJob(try id(request), within: request["timeout_ms"].milliseconds ?? .zero) else {
            throw JobboardError(.init(rawValue: "timeout"), "the job has not ended")
        }
        guard job.state == .complete else {
            throw JobboardError(.init(rawValue: "job_failed"), FailureText.summary(of: job.lastFailure ?? "trashed"))
        }
        return try job.result(as: DriverValue.self) ?? .null
    }

    private func watch(_ request: DriverValue) async throws -> DriverValue {
        let from = request["from"].string ?? "0"
        var events: [DriverValue] = []
        for try await event in client.watch(after: from == "0" ? .oldest : JobEvent.Cursor(text: from)) {
            events.append(try DriverValue(written: event))
            if events.count == request["count"].int { break }
        }
        return .list(events)
    }

    private func schedule(_ name: String, _ request: DriverValue) throws -> Schedule {
        let timing: Schedule.Timing =
            request["every_ms"].milliseconds.map { .every($0) }
            ?? .cron(request["cron"].string ?? "", timeZone: request["tz"].string ?? "UTC")
        return Schedule(
            name, timing, job: try request["job"].newJob(),
            overlap: Schedule.Overlap.allCases.first { $0.name == request["overlap"].string } ?? .allow,
            catchUp: Schedule.CatchUp.allCases.first { $0.name == request["catch_up"].string } ?? .once,
            jitter: request["jitter_ms"].milliseconds ?? .zero)
    }
}
