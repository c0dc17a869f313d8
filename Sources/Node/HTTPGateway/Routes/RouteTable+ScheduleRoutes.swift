import BoardRules
import Jobboard
import NIOHTTP1
import WireFormat

extension RouteTable {
    private static let ofSchedule = "/v1/boards/{board}/schedules/{schedule}"
    private static let changingSchedule = ["not_found", "unsupported", "unavailable"]

    static let schedules: [Route] = [
        Route(
            method: .GET, path: "/v1/boards/{board}/schedules", operation: "listSchedules", access: .node,
            summary: "Lists a board's schedules by name.", query: pageOfNames + reading,
            answers: [.json("A page.", Answers.schedulesPage)], refusals: ["unavailable"]
        ) { request, services in
            let (flow, read) = try await services.flow(reading: request)
            let page = try await flow.schedules(limit: Int(request.pageLimit), cursor: request.text("cursor"))
            return .json(page, as: Answers.schedulesPage, read: read)
        },
        Route(
            method: .GET, path: ofSchedule, operation: "getSchedule", access: .node,
            summary: "Shows a schedule and its counters.",
            query: reading, answers: [.json("The schedule.", Answers.schedule)], refusals: ["not_found", "unavailable"]
        ) { request, services in
            let (flow, read) = try await services.flow(reading: request)
            let status = try await flow.schedule(request.path("schedule"))
            return .json(status, read: read)
        },
        change(
            "set", "Creates or replaces a schedule.", body: Schemas.setSchedule,
            refusals: ["unsupported", "read_only", "unavailable"]
        ) { flow, request in
            try await flow.set(request.schedule())
        },
        change("pause", "Pauses a schedule. The runs until it is resumed are not caught up.") { flow, request in
            try await flow.pauseSchedule(request.path("schedule"))
        },
        change("resume", "Resumes a schedule with its next time.") { flow, request in
            try await flow.resumeSchedule(request.path("schedule"))
        },
        Route(
            method: .POST, path: ofSchedule + "/run", operation: "runSchedule", access: .node,
            summary: "Posts a schedule's job now, if its overlap rule allows.", answers: [.json("The job.", Schemas.job)],
            refusals: changingSchedule + ["duplicate", "paused", "quota_exceeded", "read_only"]
        ) { request, services in
            .job(try await services.flow(changing: request).runSchedule(request.path("schedule")))
        },
        Route(
            method: .POST, path: ofSchedule + "/delete", operation: "deleteSchedule", access: .node,
            summary: "Deletes a schedule. The jobs that it has posted stay.",
            answers: [.json("Its name.", Answers.deletedSchedule)], refusals: changingSchedule
        ) { request, services in
            try await services.flow(changing: request).deleteSchedule(request.path("schedule"))
            return .json(request.path("schedule"), as: Answers.deletedSchedule)
        },
        Route(
            method: .GET, path: "/v1/boards/{board}/schedule-times", operation: "listScheduleTimes", access: .node,
            summary: "Lists the next times of a cron expression or an interval, without setting a schedule.",
            query: [
                Parameter("cron", Schemas.name, "Either this or every_ms is required."),
                Parameter("tz", Schemas.name, "Default: UTC."),
                Parameter("every_ms", Schemas.interval), Parameter("count", .number(1...1000), "Default: 10."),
            ], answers: [.json("The times.", Answers.scheduleTimes)], refusals: ["unavailable"]
        ) { request, services in
            let timing = try Schedule.Timing(
                cron: request.text("cron"), zone: request.text("tz"), every: request.number("every_ms"))
            let times = try await services.client.near.flowControl(board: request.board, consistency: .stale)
                .times(of: timing, count: Int(request.number("count") ?? 10))
            return .json(times, as: Answers.scheduleTimes)
        },
    ]

    /// A route that changes a schedule and answers with it. Only the route with a body sets a timing, and warns about it.
    private static func change(
        _ verb: String, _ summary: String, body: Schema? = nil, refusals: [String] = changingSchedule,
        _ change: @escaping @Sendable (FlowControl, RouteRequest) async throws -> Void
    ) -> Route {
        Route(
            method: .POST, path: "\(ofSchedule)/\(verb)", operation: "\(verb)Schedule", access: .node, summary: summary,
            body: body,
            answers: [.json("The schedule.", Answers.schedule)], refusals: refusals
        ) { request, services in
            let flow = services.flow(changing: request)
            try await change(flow, request)
            let status = try await JobboardError.reading { try await flow.schedule(request.path("schedule")) }
            let warning = body == nil ? nil : try? await flow.times(of: status.schedule.timing, count: 1).warning
            return .json((status, warning), as: Answers.schedule)
        }
    }
}

extension RouteRequest {
    fileprivate func schedule() throws -> Schedule {
        guard let job = body.object("job") else { throw Problem.missing("job") }
        return Schedule(
            path("schedule"),
            try Schedule.Timing(cron: body.string("cron"), zone: body.string("tz"), every: body.number("every_ms")),
            job: try OperationReader(traceparent: traceparent).newJobs(job)[0], overlap: body.word("overlap") ?? .allow,
            catchUp: body.word("catch_up") ?? .once,
            jitter: body.milliseconds("jitter_ms") ?? .zero)
    }
}

extension Schedule.Timing {
    fileprivate init(cron: String?, zone: String?, every: UInt64?) throws(Problem) {
        switch (cron, every) {
        case (let cron?, nil): self = .cron(cron, timeZone: zone ?? "UTC")
        case (nil, let every?) where zone == nil: self = .every(.milliseconds(every))
        case (nil, _?): throw .invalid("tz requires cron", key: "tz")
        default: throw .invalid("exactly one of cron and every_ms is required", key: "cron")
        }
    }
}
