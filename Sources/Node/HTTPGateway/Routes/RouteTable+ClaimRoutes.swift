import Jobboard
import BoardRules
import NIOHTTP1
import WireFormat

extension RouteTable {
    static let claims: [Route] = [
        Route(
            method: .POST, path: "/v1/claim", operation: "claimFromBoards", access: .node,
            summary: "Claims jobs from any of several boards, and optionally waits if there are none.",
            headers: stepSupport + [stepsCache], body: Schemas.claimFromBoards,
            answers: [.json("The claimed jobs; empty if none became available in time.", Answers.jobs)],
            refusals: ["session_expired", "unavailable"], waits: true, noKeyBecause: "it makes several writes"
        ) { request, services in
            let claim = try MultiBoardClaim(request.reader(services).fields(of: .claimNext, in: request.body))
            try services.checkWork(on: claim.boardNames, as: request.who)
            let wait = request.wait(request.body.number("wait_ms"))
            return claimed(try await claim.run(services.client, wait: wait), request, services)
        },
        Route(
            method: .POST, path: "/v1/finish", operation: "finishJobs", access: .node,
            summary: "Consumes, abandons or trashes many claimed jobs, each with its own outcome, and optionally claims more.",
            headers: stepSupport, body: Schemas.finish, readsBody: true,
            answers: [.json("The outcomes, and the claimed jobs.", Answers.finished)],
            noKeyBecause: "it makes several writes, which their fences make safe to repeat", handler: finish),
    ]

    private static func finish(_ request: RouteRequest, _ services: Services) async throws -> RouteResponse {
        let finish = try FinishRequest(request.body.text, request.reader(services))
        try services.checkWork(on: finish.endings.map(\.board) + (finish.claim?.boardNames ?? []), as: finish.who)
        let answer = await finish.run(services.client)
        var response = RouteResponse.json(answer, as: Answers.finished)
        response.abandonIfUnsent(answer.jobs, services.client)
        return response
    }

    /// The answer to a claim.
    static func claimed(_ jobs: [Job], _ request: RouteRequest, _ services: Services) -> RouteResponse {
        var writer = OutcomeWriter(for: [.claimed(jobs)], cache: request.stepsCache(services))
        writer.write(claimed: jobs)
        var response = RouteResponse(body: .bytes(writer.bytes))
        response.abandonIfUnsent(jobs, services.client)
        return response
    }
}
