import Jobboard
import BoardRules
import NIOHTTP1
import WireFormat

extension RouteTable {
    static let claims: [Route] = [
        Route(
            method: .POST, path: "/v1/claim", operation: "claimFromBoards", access: .node,
            summary: "Claims jobs from any of several boards, and optionally waits if there are none.",
            headers: [seesSteps], body: Schemas.claimFromBoards,
            answers: [.json("The claimed jobs; empty if none became available in time.", Answers.jobs)],
            refusals: ["session_expired", "unavailable"], waits: true, noKeyBecause: "it makes several writes"
        ) { request, services in
            let claim = try MultiBoardClaim(request.reader(services).fields(of: .claimNext, in: request.body))
            try services.checkWork(on: claim.boardNames, as: request.who)
            let wait = request.wait(request.body.number("wait_ms"))
            return claimed(try await claim.run(services.client, wait: wait), services)
        },
        Route(
            method: .POST, path: "/v1/finish", operation: "finishJobs", access: .node,
            summary: "Consumes, abandons or trashes many claimed jobs, each with its own outcome, and optionally claims more.",
            headers: [seesSteps], body: Schemas.finish, readsBody: true,
            answers: [.json("The outcomes, and the claimed jobs.", Answers.finished)],
            noKeyBecause: "it makes several writes, which their fences make safe to repeat", handler: finish),
    ]

    private static func finish(_ request: RouteRequest, _ services: Services) async throws -> RouteResponse {
        let finish = try FinishRequest(request.body.text, request.reader(services))
        try services.checkWork(on: finish.endings.map(\.board) + (finish.claim?.boardNames ?? []), as: finish.who)
        let answer = await finish.run(services.client)
        var response = RouteResponse.json(answer, as: Answers.finished)
        response.unsent = { [jobs = answer.jobs] in await services.client.abandonAll(jobs) }
        return response
    }

    /// The answer to a claim. If the client has disconnected, its jobs are abandoned rather than left until their leases
    /// expire.
    static func claimed(_ jobs: [Job], _ services: Services) -> RouteResponse {
        var response = RouteResponse.json(jobs, as: Answers.jobs)
        // With an idempotency key it can ask again.
        guard !services.client.hasKey else { return response }
        response.unsent = { await services.client.abandonAll(jobs) }
        return response
    }
}
