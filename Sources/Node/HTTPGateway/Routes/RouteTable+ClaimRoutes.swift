import Jobboard
import BoardRules
import NIOHTTP1
import WireFormat

extension RouteTable {
    static let claims: [Route] = [
        Route(
            method: .POST, path: "/v1/claim", operation: "claimFromBoards", access: .node,
            summary: "Claims jobs from any of several boards, and optionally waits if there are none.",
            body: Schemas.claimFromBoards,
            answers: [.json("The claimed jobs; empty if none became available in time.", Answers.jobs)],
            refusals: ["session_expired", "unavailable"], waits: true, noKeyBecause: "it makes several writes"
        ) { request, services in
            let claim = try MultiBoardClaim(request.body, who: request.who)
            try services.checkWork(on: claim.boardNames, as: claim.who)
            let wait = request.wait(request.body.number("wait_ms"))
            return claimed(try await claim.run(services.client, wait: wait), by: claim.who, services)
        },
        Route(
            method: .POST, path: "/v1/finish", operation: "finishJobs", access: .node,
            summary: "Consumes, abandons or trashes many claimed jobs, each with its own outcome, and optionally claims more.",
            body: Schemas.finish, answers: [.json("The outcomes, and the claimed jobs.", Answers.finished)],
            noKeyBecause: "it makes several writes, which their fences make safe to repeat", handler: finish),
    ]

    /// All commands are sent at once, so that they share a log entry.
    private static func finish(_ request: RouteRequest, _ services: Services) async throws -> RouteResponse {
        let endings = try (request.body.items("jobs") ?? []).enumerated().map { try ClaimEnding($1, at: $0, in: request) }
        let claim = try request.body.object("claim").map { try MultiBoardClaim($0, who: request.who) }
        let (who, client) = (request.who, services.client)
        try services.checkWork(on: endings.map(\.board) + (claim?.boardNames ?? []), as: who)
        var outcomes = [ClaimEnding.Outcome?](repeating: nil, count: endings.count)
        let (jobs, problem) = await withTaskGroup(of: (Int, ClaimEnding.Outcome).self) { group in
            for (index, ending) in endings.enumerated() {
                group.addTask { (index, await ending.run(client.leading, who: who)) }
            }
            let claimed: ([Job], Problem?)
            do {
                claimed = (try await claim?.run(client, wait: .zero) ?? [], nil)
            } catch {
                claimed = ([], Problem(error))
            }
            for await (index, outcome) in group { outcomes[index] = outcome }
            return claimed
        }
        var response = RouteResponse.json((outcomes.compactMap { $0 }, jobs, problem), as: Answers.finished)
        response.unsent = { await client.abandonAll(jobs, who: who) }
        return response
    }

    /// The answer to a claim. If the client has disconnected, its jobs are abandoned rather than left until their leases
    /// expire.
    static func claimed(_ jobs: [Job], by who: String, _ services: Services) -> RouteResponse {
        var response = RouteResponse.json(jobs, as: Answers.jobs)
        // With an idempotency key it can ask again.
        guard !services.client.hasKey else { return response }
        response.unsent = { await services.client.abandonAll(jobs, who: who) }
        return response
    }
}
