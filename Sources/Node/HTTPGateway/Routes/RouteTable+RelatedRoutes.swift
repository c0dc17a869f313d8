import BoardRules
import Jobboard
import NIOHTTP1
import WireFormat

extension RouteTable {
    private static let relating = ["not_found", "unsupported", "unavailable"]

    static let related: [Route] = [
        Route(
            method: .GET, path: "/v1/boards/{board}/jobs/{id}/parents", operation: "listParents", access: .node,
            summary: "Lists the jobs that a job was posted after, with their results. Fails rather than omit one.",
            query: pageOfNames, answers: [.json("A page.", Answers.parentsPage)], refusals: relating
        ) { request, services in
            let page = try await services.client.leading.parentsPage(
                of: request.job, cursor: request.text("cursor") ?? "", limit: Int(request.pageLimit), board: request.board)
            return .json(page, as: Answers.parentsPage, read: .linearizable)
        },
        Route(
            method: .GET, path: "/v1/boards/{board}/jobs/{id}/dependants", operation: "listDependants", access: .node,
            summary: "Lists the jobs in memory that were posted after a job or its group, or as its follow-ups.",
            query: pageOfNames, answers: [.json("A page.", Answers.dependantsPage)], refusals: relating
        ) { request, services in
            let page = try await services.client.leading.dependantsPage(
                of: request.job, cursor: request.text("cursor") ?? "", limit: Int(request.pageLimit), board: request.board)
            return .json(page, as: Answers.dependantsPage, read: .linearizable)
        },
        Route(
            method: .GET, path: "/v1/boards/{board}/jobs/{id}/stored", operation: "getStoredJob", access: .node,
            summary: "Shows a job with its details, steps and last checkpoint, which for a complete one come from disk.",
            answers: [.json("The job.", Schemas.job)], refusals: relating
        ) { request, services in
            let job = try await services.client.leading.storedJob(request.job, board: request.board)
            return .json(job, read: .linearizable)
        },
    ]
}
