import BoardRules
import HTTPTypes
import WireFormat

extension RouteTable {
    private static let parameters = [
        Parameter("limit", .number(1...largestNumber), "Of the newest events; at most 10,000. Default: 1,000."),
        Parameter("fresh", .bool, "False: what this node has. True, the default: what the leader has."),
    ]
    private static let answers: [Route.Answer] = [.json("The events, oldest first.", Schemas.history)]

    static let histories: [Route] = [
        Route(
            method: .get, path: "/v1/boards/{board}/jobs/{id}/history", operation: "getHistory",
            summary: "Says what happened to a job.", query: parameters, answers: answers,
            refusals: ["not_found", "unavailable"]
        ) { request, services throws(Problem) in try await history(request, services, on: request.board) },
        Route(
            method: .get, path: "/v1/jobs/{id}/history", operation: "findHistory",
            summary: "Says what happened to a job whose board is not known.", query: parameters, answers: answers,
            refusals: ["not_found", "unavailable"]
        ) { request, services throws(Problem) in try await history(request, services, on: nil) },
    ]

    private static func history(
        _ request: RouteRequest, _ services: Services, on known: String?
    ) async throws(Problem) -> RouteResponse {
        let read = try await services.read(request)
        var board = known ?? ""
        if known == nil { board = try await services.client.job(request.job, on: nil, fresh: read.isFresh).board }
        let limit = Int(min(request.number("limit") ?? 1000, 10_000))
        guard await services.histories.take() else { throw .overloaded("too many histories are being collected") }
        defer { services.histories.giveBack() }
        let history = try await services.client.history(of: request.job, on: board, limit: limit, fresh: read.isFresh)
        return .json(read: read) { json in
            json.beginObject()
            json.key("events")
            json.beginArray()
            for event in history.events { json.write(event) }
            json.endArray()
            json.field("complete", history.isComplete)
            json.endObject()
        }
    }
}
