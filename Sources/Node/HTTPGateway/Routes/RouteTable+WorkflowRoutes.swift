import BoardRules
import Jobboard
import NIOHTTP1
import WireFormat

extension RouteTable {
    private static let signalling = [
        "not_found", "unclaimable", "too_large", "quota_exceeded", "unsupported", "read_only", "unavailable",
    ]
    private static let withoutSteps = "The job without its steps."

    static let workflows: [Route] = [
        Route(
            method: .POST, path: "/v1/boards/{board}/jobs/{id}/record", operation: "recordSteps", access: .node,
            summary: "Adds steps to a claimed job, and optionally suspends it until they are settled.", body: Schemas.record,
            answers: [.json(withoutSteps + orMinimal, Schemas.job)],
            refusals: holding + ["duplicate", "paused", "too_large", "quota_exceeded", "unsupported", "read_only"]
        ) { request, services in
            let recording = try request.reader(services).recording(in: request.body)
            return request.response(
                try await services.client.leading.record(
                    recording.steps, of: request.job, worker: request.who, fence: request.fence, childBoard: recording.childBoard,
                    suspendingFor: recording.wait, board: request.board))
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
            query: [pageSize, Parameter("cursor", Schemas.stepOffset, "The number of steps to skip.")],
            answers: [.json("A page.", Answers.stepsPage)], refusals: ["not_found", "unsupported", "unavailable"]
        ) { request, services in
            let page = try await services.client.leading.stepsPage(
                of: request.job, from: Int(request.number("cursor") ?? 0), limit: Int(request.pageLimit), board: request.board)
            return .json(page, as: Answers.stepsPage, read: .linearizable)
        },
        Route(
            method: .POST, path: "/v1/boards/{board}/jobs/{id}/restore-steps", operation: "restoreSteps", access: .node,
            summary: "Restores a trashed job with all, some or none of its steps.", body: Schemas.restoreSteps,
            answers: [.json("The job.", Schemas.job)],
            refusals: ["not_found", "not_trashed", "duplicate", "unsupported", "unavailable"]
        ) { request, services in
            .job(
                try await services.client.leading.restore(
                    request.job, stepReset(request.body), withDependants: request.body.flag("with_dependants") ?? false,
                    board: request.board))
        },
    ]

    private static func signal(_ target: SignalTarget, _ request: RouteRequest, _ services: Services) async throws
        -> RouteResponse
    {
        let (name, value) = (request.body.string("name") ?? "", request.body.jsonUnlessNull("value") ?? [])
        return request.response(try await services.client.leading.signal(target, name, json: value, board: request.board))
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
