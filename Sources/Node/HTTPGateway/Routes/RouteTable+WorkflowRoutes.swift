import BoardRules
import Jobboard
import NIOHTTP1
import WireFormat

extension RouteTable {
    static let signalling = [
        "not_found", "unclaimable", "duplicate", "too_large", "quota_exceeded", "unsupported", "read_only", "unavailable",
    ]
    private static let withoutSteps = "The job without its steps."

    static let workflows: [Route] = [
        Route(
            method: .POST, path: "/v1/boards/{board}/jobs/{id}/record", operation: "recordSteps", access: .node,
            summary: "Adds steps to a claimed job, and optionally suspends it until they are settled.", body: Schemas.record,
            answers: [.json(withoutSteps + orMinimal, Schemas.job)],
            refusals: holding + ["duplicate", "paused", "unclaimable", "too_large", "quota_exceeded", "unsupported", "read_only"]
        ) { request, services in
            let recording = try request.reader(services).recording(in: request.body)
            return request.response(try await services.client.leading.perform(recording.command(for: request.claim)))
        },
        Route(
            method: .POST, path: "/v1/boards/{board}/jobs/{id}/continue", operation: "continueJob", access: .node,
            summary: "Starts a claimed job again, with other details and without its steps.", body: Schemas.continueWith,
            answers: [.json(withoutSteps + orMinimal, Schemas.job)],
            refusals: holding + ["unclaimable", "too_large", "unsupported", "read_only"]
        ) { request, services in
            let details = request.body.json("details") ?? []
            let unread = request.body.strings("unread")
            let recordsErrors = request.body.flag("strict") ?? false
            let command = WorkflowCommand.continueWith(
                request.claim, details: details, unread: unread, recordsErrors: recordsErrors)
            return request.response(try await services.client.leading.perform(command))
        },
        Route(
            method: .POST, path: "/v1/boards/{board}/jobs/{id}/wind-up", operation: "windUpRun", access: .node,
            summary: "Records the last steps of a run whose job was cancelled, or says that the run has ended.",
            body: Schemas.windUp, answers: [.json(withoutSteps + orMinimal, Schemas.job)],
            refusals: ["not_found", "not_claimed", "too_large", "unsupported", "read_only", "unavailable"]
        ) { request, services in
            let steps = try request.reader(services).recording(in: request.body).steps
            let command = WorkflowCommand.windUp(
                request.claim, steps: steps, hasEnded: request.body.flag("ended") ?? false, result: request.body.json("result"))
            return request.response(try await services.client.leading.perform(command))
        },
        Route(
            method: .POST, path: "/v1/boards/{board}/jobs/{id}/signal", operation: "signalJob", access: .node,
            summary: "Sends a signal to a job.", body: Schemas.signal, answers: [.json(withoutSteps + orMinimal, Schemas.job)],
            refusals: signalling
        ) { request, services in try await signal(.job(request.job), request, services) },
        Route(
            method: .POST, path: "/v1/boards/{board}/signal", operation: "signalByKey", access: .node,
            summary: "Sends a signal to the job that holds a key.", body: Schemas.signalByKey,
            answers: [.json(withoutSteps + orMinimal, Schemas.job)], refusals: signalling
        ) { request, services in try await signal(.key(request.body.string("key") ?? ""), request, services) },
        Route(
            method: .GET, path: "/v1/boards/{board}/jobs/{id}/steps", operation: "listSteps", access: .node,
            summary: "Lists a job's steps in order, with its children's results.",
            query: [
                pageSize, Parameter("cursor", Schemas.stepOffset, "The number of steps to skip."),
                Parameter("settled_after", Schemas.anyNumber, "Instead of cursor: the steps with a higher order, in that order."),
            ],
            answers: [.json("A page.", Answers.stepsPage)], refusals: ["not_found", "unsupported", "unavailable"]
        ) { request, services in
            let client = services.client.leading
            let limit = Int(request.pageLimit)
            let offset = request.number("cursor")
            let page: StepsPage
            if let order = request.number("settled_after") {
                guard offset == nil else {
                    throw Problem.invalid("cursor and settled_after are mutually exclusive", key: "cursor")
                }
                page = try await client.stepsPage(of: request.job, settledAfter: order, limit: limit, board: request.board)
            } else {
                page = try await client.stepsPage(of: request.job, from: Int(offset ?? 0), limit: limit, board: request.board)
            }
            return .json(page, as: Answers.stepsPage, read: .linearizable)
        },
        Route(
            method: .POST, path: "/v1/boards/{board}/jobs/{id}/restore-steps", operation: "restoreSteps", access: .node,
            summary: "Restores a trashed job with all, some or none of its steps.", body: Schemas.restoreSteps,
            answers: [.json("The job.", Schemas.job)],
            refusals: ["not_found", "not_trashed", "duplicate", "unclaimable", "unsupported", "unavailable"]
        ) { request, services in
            let client = services.client.leading
            let reset = try stepReset(request.body)
            let warnings = await client.warnings(beforeRestoring: request.job, reset, board: request.board)
            let revives = request.body.flag("with_dependants") ?? false
            return .job(try await client.restore(request.job, reset, withDependants: revives, board: request.board), warnings)
        },
    ]

    private static func signal(_ target: SignalTarget, _ request: RouteRequest, _ services: Services) async throws
        -> RouteResponse
    {
        let client = services.client.leading
        let want = request.signal(to: .existing(target))
        guard want.request == nil else { return request.response(try await client.send(want).job) }
        return request.response(try await client.signal(target, want.name, json: want.value, board: want.board))
    }

    private static func stepReset(_ body: RequestJSON) throws(Problem) -> StepReset {
        var chosen: [StepReset] = []
        if body.flag("keep_steps") == true { chosen.append(.keepSteps) }
        if let name = body.string("from_step") { chosen.append(.fromStep(name)) }
        if body.flag("afresh") == true { chosen.append(.afresh) }
        guard chosen.count == 1 else { throw .invalid("give exactly one of keep_steps, from_step and afresh", key: "from_step") }
        return chosen[0]
    }
}

extension RouteRequest {
    var claim: ClaimCredential { ClaimCredential(board: board, job: job, who: who, fence: fence) }
}

extension RouteResponse {
    static func job(_ job: Job, _ warnings: [String]) -> RouteResponse {
        guard !warnings.isEmpty else { return .job(job) }
        var writer = OutcomeWriter()
        writer.write(job, warnings: warnings)
        return RouteResponse(body: .bytes(writer.bytes))
    }
}
