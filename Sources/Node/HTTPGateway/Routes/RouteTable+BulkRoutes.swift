import Jobboard
import BoardRules
import NIOHTTP1
import WireFormat

extension RouteTable {
    /// Changes to everything that matches a filter.
    static let bulk: [Route] = [
        Route(
            method: .POST, path: "/v1/boards/{board}/bulk", operation: "startBulk", access: .node,
            summary: "Starts a background operation on all jobs that match a filter.", body: Schemas.bulk,
            answers: [
                .json("The started operation.", Schemas.bulkOperation, status: 202),
                .json("The result of a dry run.", Schemas.bulkPreview),
            ], refusals: ["not_found", "unsupported", "unavailable"], handler: start),
        Route(
            method: .GET, path: "/v1/bulk", operation: "listBulk", access: .node,
            summary: "Lists running and recently ended bulk operations, newest first.",
            query: [Parameter("board", Schemas.board, "Only operations on this board.")] + reading,
            answers: [.json("The operations.", Schemas.bulkOperations)], refusals: ["unavailable"]
        ) { request, services in
            let read = try await services.read(request)
            let (operations, position) = try await services.client.reader(read).bulkPage(read.consistency)
            return .json(read: read) { json in
                json.beginObject()
                json.key("operations")
                json.beginArray()
                for operation in operations where request.text("board").map({ $0 == operation.request.board }) ?? true {
                    json.write(operation)
                }
                json.endArray()
                json.field("position", position)
                json.endObject()
            }
        },
        Route(
            method: .GET, path: "/v1/bulk/{operation}", operation: "getBulk", access: .node,
            summary: "Shows the progress of a bulk operation.",
            query: reading, answers: [.json("The operation.", Schemas.bulkOperation)], refusals: ["not_found", "unavailable"]
        ) { request, services in
            let read = try await services.read(request)
            let operation = try await services.client.reader(read).bulkOperation(request.operation, consistency: read.consistency)
            return .json(read: read) { $0.write(operation) }
        },
        Route(
            method: .POST, path: "/v1/bulk/{operation}/cancel", operation: "cancelBulk", access: .node,
            summary: "Cancels a bulk operation. Changes already made are not undone.",
            answers: [.json("The operation.", Schemas.bulkOperation)], refusals: ["not_found", "unavailable"]
        ) { request, services in
            let operation = try await services.client.leading.cancelBulk(request.operation)
            return .json { $0.write(operation) }
        },
    ]

    /// The time after which a dry run answers with what it has found so far.
    private static let longestPreview = Duration.seconds(2)

    private static func start(_ request: RouteRequest, _ services: Services) async throws -> RouteResponse {
        let want = try request.bulkRequest()
        guard request.body.flag("dry_run") ?? false else {
            guard request.body.string("cursor") == nil else {
                throw Problem.invalid("\"cursor\" requires \"dry_run\"", key: "cursor")
            }
            let operation = try await services.client.leading.startBulk(want)
            return .json(202) { $0.write(operation) }
        }
        var cursor: BulkPreview.Cursor?
        if let text = request.body.string("cursor") {
            cursor = BulkPreview.Cursor(text: text)
            if cursor == nil { throw Problem.invalid("invalid cursor; use one returned by a dry run", key: "cursor") }
        }
        let end = ContinuousClock.now + longestPreview
        var preview = try await services.client.leading.previewBulk(want, from: cursor)
        while let next = preview.cursor, ContinuousClock.now < end {
            preview.add(try await services.client.leading.previewBulk(want, from: next))
        }
        let found = preview
        return .json { $0.write(found) }
    }
}
