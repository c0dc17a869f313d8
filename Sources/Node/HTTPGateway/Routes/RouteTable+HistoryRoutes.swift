import Jobboard
import BoardRules
import NIOHTTP1
import WireFormat

extension RouteTable {
    private static let parameters = [
        Parameter(
            "limit", .number(1...largestNumber), "How many of the newest events to return; capped at 10,000. Default: 1,000."),
        Parameter("fresh", .bool, "If true (the default), reads from the leader. If false, allows a stale read from this node."),
    ]
    private static let answers: [Route.Answer] = [.json("The events, oldest first.", Answers.history)]

    static let histories: [Route] = [
        Route(
            method: .GET, path: "/v1/boards/{board}/jobs/{id}/history", operation: "getHistory", access: .node,
            summary: "Returns a job's history.", query: parameters, answers: answers,
            refusals: ["not_found", "unavailable"]
        ) { request, services in try await history(request, services, on: request.board) },
        Route(
            method: .GET, path: "/v1/jobs/{id}/history", operation: "findHistory", access: .node,
            summary: "Finds a job on any board and returns its history.", query: parameters, answers: answers,
            refusals: ["not_found", "unavailable"]
        ) { request, services in try await history(request, services, on: nil) },
    ]

    private static func history(
        _ request: RouteRequest, _ services: Services, on known: String?
    ) async throws -> RouteResponse {
        let end = ContinuousClock.now + services.settings.limits.answerTime
        let read = try await services.read(request)
        var board = known ?? ""
        if known == nil { board = try await services.client.job(request.job, on: nil, read).board }
        let limit = Int(min(request.number("limit") ?? 1000, 10_000))
        guard await services.histories.acquire(until: end) else {
            guard .now < end else { throw Problem("unavailable", "timed out waiting behind other history requests") }
            throw Problem.overloaded("too many history requests are pending; retry later")
        }
        defer { services.histories.release() }
        let history = try await services.client.reader(read).history(
            of: request.job, limit: limit, textBytes: 1 << 20, board: board, consistency: read.consistency,
            timeout: max(end - .now, .milliseconds(1)))
        return .json(history, as: Answers.history, read: read)
    }
}
