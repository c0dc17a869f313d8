import Jobboard
import NIOHTTP1
import WireFormat

extension RouteTable {
    static let node: [Route] = [
        Route(
            method: .GET, path: "/v1/cluster", operation: "getCluster", access: .read,
            summary: "Shows the status of this node and its cluster.",
            answers: [.json("The node's status.", NodeStatus.jsonSchema)], refusals: ["unavailable"]
        ) { _, services in
            let status = try await services.client.near.status(timeout: BoardClient.statusTimeout)
            return .json(status)
        },
        Route(
            method: .GET, path: "/v1/cluster/nodes", operation: "getNodes", access: .read,
            summary: "Shows the status of every node.",
            answers: [Route.Answer(note: "All nodes, and the recent leader changes.", content: ["application/json": nil])],
            refusals: ["unavailable"], handler: nodes),
        Route(
            method: .GET, path: "/v1/metrics/recent", operation: "getRecentMetrics", access: .read,
            summary: "Returns this node's metric samples for the last hour.",
            query: [Parameter("since", Schemas.anyNumber, "Only samples after this time, in milliseconds since 1970.")],
            answers: [.json("The names of the values, and the samples.", Answers.recent)]
        ) { request, services in
            .json(services.recent.samples(after: request.number("since") ?? 0), as: Answers.recent)
        },
        Route(
            method: .GET, path: "/v1/version", operation: "getVersion", access: .known, summary: "Shows the server's version.",
            answers: [.json("The version.", Answers.version)]
        ) { _, services in
            .json(services.settings.version, as: Answers.version)
        },
        Route(
            method: .GET, path: "/openapi.json", operation: "getDocument", access: .open, summary: "Returns this document.",
            answers: [Route.Answer(note: "OpenAPI 3.1.", content: ["application/json": nil])]
        ) { _, services in RouteResponse(body: .bytes(services.document)) },
        Route(
            method: .GET, path: "/errors/{code}", operation: "explainError", access: .open,
            summary: "Explains an error code and what to do about it.",
            answers: [Route.Answer(note: "A plain-text explanation.", content: ["text/plain": nil])]
        ) { request, _ in
            guard let error = ErrorCode.find(request.path("code")) else { throw Problem.notFound("no such error code") }
            return .text("\(error.title) (\(error.code), status \(error.status))\n\n\(error.meaning)\n\(error.advice)\n")
        },
    ]

    private static func nodes(_ request: RouteRequest, _ services: Services) async throws -> RouteResponse {
        var known = services.facts.status
        if known == nil { known = try await services.client.near.status(timeout: BoardClient.statusTimeout) }
        let nodes = await services.cluster.nodes(known?.memberAddresses ?? [], services.client)
        return .json { json in
            json.beginObject()
            json.key("nodes")
            json.beginArray()
            for node in nodes {
                json.beginObject()
                json.field("node", node.node)
                json.field("client_address", node.clientAddress)
                json.field("voter", known?.members.contains { $0.node == node.node } ?? true)
                json.field(
                    "http_address",
                    services.settings.others()[node.node] ?? (node.node == known?.node ? services.settings.ownHTTP : nil))
                json.key("status")
                json.write(node.status)
                json.endObject()
            }
            json.endArray()
            json.key("commit_p99_ms")
            json.write(services.recent.commitP99)
            json.key("leader_changes")
            json.write(LeaderChanges.merged(nodes.compactMap(\.status?.leaderChanges)))
            json.endObject()
        }
    }
}
