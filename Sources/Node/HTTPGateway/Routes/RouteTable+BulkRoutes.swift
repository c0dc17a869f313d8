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
                .json("The started operation.", BulkOperation.jsonSchema, status: 202),
                .json("The result of a dry run.", BulkPreview.jsonSchema),
            ], refusals: ["not_found", "unsupported", "unavailable"], handler: start),
        Route(
            method: .GET, path: "/v1/bulk", operation: "listBulk", access: .node,
            summary: "Lists running and recently ended bulk operations, newest first.",
            query: [Parameter("board", Schemas.board, "Only operations on this board.")] + reading,
            answers: [.json("The operations.", Answers.bulkOperations)], refusals: ["unavailable"]
        ) { request, services in
            let read = try await services.read(request)
            let (operations, position) = try await services.client.reader(read).bulkPage(read.consistency)
            let board = request.text("board")
            let wanted = operations.filter { board == nil || $0.request.board == board }
            return .json((wanted, position), as: Answers.bulkOperations, read: read)
        },
        Route(
            method: .GET, path: "/v1/bulk/{operation}", operation: "getBulk", access: .node,
            summary: "Shows the progress of a bulk operation.",
            query: reading, answers: [.json("The operation.", BulkOperation.jsonSchema)], refusals: ["not_found", "unavailable"]
        ) { request, services in
            let read = try await services.read(request)
            let operation = try await services.client.reader(read).bulkOperation(request.operation, consistency: read.consistency)
            return .json(operation, read: read)
        },
        Route(
            method: .POST, path: "/v1/bulk/{operation}/cancel", operation: "cancelBulk", access: .node,
            summary: "Cancels a bulk operation. Changes already made are not undone.",
            answers: [.json("The operation.", BulkOperation.jsonSchema)], refusals: ["not_found", "unavailable"]
        ) { request, services in
            let operation = try await services.client.leading.cancelBulk(request.operation)
            return .json(operation)
        },
    ]

    /// The time after which a dry run answers with what it has found so far.
    private static let longestPreview = Duration.seconds(2)
    /// The time after which an operation starts with the warnings that were found so far.
    private static let longestCheck = Duration.milliseconds(250)

    private static func start(_ request: RouteRequest, _ services: Services) async throws -> RouteResponse {
        let want = try request.bulkRequest()
        guard request.body.flag("dry_run") ?? false else {
            guard request.body.string("cursor") == nil else {
                throw Problem.invalid("\"cursor\" requires \"dry_run\"", key: "cursor")
            }
            let notices = await services.client.leading.notices(before: want, within: longestCheck)
            var operation = try await services.client.leading.startBulk(want)
            operation.notices = notices
            return .json(operation, status: 202)
        }
        var cursor: BulkPreview.Cursor?
        if let text = request.body.string("cursor") {
            cursor = BulkPreview.Cursor(text: text)
            if cursor == nil { throw Problem.invalid("invalid cursor; use one returned by a dry run", key: "cursor") }
        }
        let end = ContinuousClock.now + longestPreview
        let found = try await services.client.leading.previewParts(of: want, from: cursor) { _ in ContinuousClock.now < end }
        return .json(found)
    }
}
