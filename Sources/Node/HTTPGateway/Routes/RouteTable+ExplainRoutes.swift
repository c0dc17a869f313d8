import Jobboard
import BoardRules
import NIOHTTP1
import WireFormat

extension RouteTable {
    static let explanations: [Route] = [
        Route(
            method: .GET, path: "/v1/boards/{board}/jobs/{id}/explain", operation: "explainJob", access: .node,
            summary: "Explains why a job is not running.", answers: [.json("All reasons that apply.", JobExplanation.jsonSchema)],
            refusals: ["not_found", "unavailable"]
        ) { request, services in try await explain(request, services, on: request.board) },
        Route(
            method: .GET, path: "/v1/jobs/{id}/explain", operation: "findExplanation", access: .node,
            summary: "Finds a job on any board and explains why it is not running.",
            answers: [.json("All reasons that apply.", JobExplanation.jsonSchema)], refusals: ["not_found", "unavailable"]
        ) { request, services in
            let board = try await services.client.leading.findJob(request.job).board
            return try await explain(request, services, on: board)
        },
        Route(
            method: .GET, path: "/v1/boards/{board}/explain-claim", operation: "explainClaim", access: .node,
            summary: "Shows which job a worker would get now, or why there is none, without claiming it.",
            query: [
                Parameter("who", Schemas.name, "The worker's name. It does not affect the result."),
                Parameter("name", Schemas.name, "Only jobs with this name."),
                Parameter("priority", Schemas.priority, "Only jobs with these priorities.", isList: true),
            ], answers: [.json("The job, or the reasons why there is none.", ClaimExplanation.jsonSchema)],
            refusals: ["unavailable"]
        ) { request, services in
            let priorities = JobPriorities(words: request.query.all("priority"))
            let explanation = try await services.client.leading.explainClaim(
                worker: request.text("who") ?? "worker", priorities: priorities, name: request.text("name"), board: request.board)
            return .json(explanation, read: .linearizable)
        },
    ]

    private static func explain(
        _ request: RouteRequest, _ services: Services, on board: String
    ) async throws -> RouteResponse {
        let explanation = try await services.client.leading.explain(request.job, board: board)
        return .json(explanation, read: .linearizable)
    }
}
