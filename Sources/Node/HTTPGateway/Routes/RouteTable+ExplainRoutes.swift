import BoardRules
import HTTPTypes
import WireFormat

extension RouteTable {
    static let explanations: [Route] = [
        Route(
            method: .get, path: "/v1/boards/{board}/jobs/{id}/explain", operation: "explainJob",
            summary: "Says why a job is not running.", answers: [.json("Every reason that holds.", Schemas.jobExplanation)],
            refusals: ["not_found", "unavailable"]
        ) { request, services throws(Problem) in try await explain(request, services, on: request.board) },
        Route(
            method: .get, path: "/v1/jobs/{id}/explain", operation: "findExplanation",
            summary: "Says why a job is not running, if its board is not known.",
            answers: [.json("Every reason that holds.", Schemas.jobExplanation)], refusals: ["not_found", "unavailable"]
        ) { request, services throws(Problem) in
            let board = try await services.client.job(request.job, on: nil, fresh: true).board
            return try await explain(request, services, on: board)
        },
        Route(
            method: .get, path: "/v1/boards/{board}/explain-claim", operation: "explainClaim",
            summary: "Says what a worker would get now, and if nothing, why. Claims nothing.",
            query: [
                Parameter("who", Schemas.name, "The name under which the worker claims. It makes no difference yet."),
                Parameter("name", Schemas.name, "Only jobs of this name."),
                Parameter("priority", Schemas.priority, "Only jobs of these priorities.", isList: true),
            ], answers: [.json("The job, or all reasons.", Schemas.claimExplanation)], refusals: ["unavailable"]
        ) { request, services throws(Problem) in
            let priorities = JobPriorities(words: request.query["priority"] ?? [])
            let explanation = try await services.client.explainClaim(
                on: request.board, who: request.text("who") ?? "worker", priorities: priorities, name: request.text("name"))
            return .json(read: .linearizable) { $0.write(explanation) }
        },
    ]

    private static func explain(
        _ request: RouteRequest, _ services: Services, on board: String
    ) async throws(Problem) -> RouteResponse {
        let explanation = try await services.client.explain(request.job, on: board)
        return .json(read: .linearizable) { $0.write(explanation) }
    }
}

extension RouteRequest {
    /// The parameter `filter`, with conditions that were given as parameters of their own.
    func filter(adding parameters: [JobFilter.Term?] = []) throws(Problem) -> JobFilter {
        do throws(JobboardError) {
            var filter = try JobFilter(text("filter") ?? "")
            for case .some(let term) in parameters { try filter.add(term) }
            return filter
        } catch {
            throw .invalid(error.message, key: "filter")
        }
    }
}
