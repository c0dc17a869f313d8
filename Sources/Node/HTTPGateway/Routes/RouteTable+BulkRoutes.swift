import BoardRules
import HTTPTypes
import WireFormat

extension RouteTable {
    /// Changes to everything that matches a filter.
    static let bulk: [Route] = [
        Route(
            method: .post, path: "/v1/boards/{board}/bulk", operation: "startBulk",
            summary: "Begins to change all jobs that match a filter, in the background.", body: Schemas.bulk,
            answers: [
                .json("The operation, which has begun.", Schemas.bulkOperation, status: 202),
                .json("For a dry run: what it would do.", Schemas.bulkPreview),
            ], refusals: ["not_found", "unavailable"], handler: start),
        Route(
            method: .get, path: "/v1/bulk", operation: "listBulk",
            summary: "Lists the bulk operations that run, and those that ended last; the newest first.",
            query: [Parameter("board", Schemas.board, "Only those of this board.")] + reading,
            answers: [.json("All of them.", Schemas.bulkOperations)], refusals: ["unavailable"]
        ) { request, services throws(Problem) in
            let read = try await services.read(request)
            let (operations, position) = try await services.client.bulkOperations(fresh: read.isFresh)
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
            method: .get, path: "/v1/bulk/{operation}", operation: "getBulk", summary: "Shows how far a bulk operation has come.",
            query: reading, answers: [.json("The operation.", Schemas.bulkOperation)], refusals: ["not_found", "unavailable"]
        ) { request, services throws(Problem) in
            let read = try await services.read(request)
            let operation = try await services.client.bulkOperation(request.operation, fresh: read.isFresh)
            return .json(read: read) { $0.write(operation) }
        },
        Route(
            method: .post, path: "/v1/bulk/{operation}/cancel", operation: "cancelBulk",
            summary: "Ends a bulk operation; what it has changed stays changed.",
            answers: [.json("The operation.", Schemas.bulkOperation)], refusals: ["not_found", "unavailable"]
        ) { request, services throws(Problem) in
            let operation = try await services.client.cancelBulk(request.operation)
            return .json { $0.write(operation) }
        },
    ]

    /// The time after which a dry run answers with what it has found so far.
    private static let longestPreview = Duration.seconds(2)

    private static func start(_ request: RouteRequest, _ services: Services) async throws(Problem) -> RouteResponse {
        let want = try request.bulkRequest()
        guard request.body.flag("dry_run") ?? false else {
            guard request.body.string("cursor") == nil else { throw .invalid("a cursor is for dry runs", key: "cursor") }
            let operation = try await services.client.startBulk(want)
            return .json(202) { $0.write(operation) }
        }
        var cursor: BulkPreview.Cursor?
        if let text = request.body.string("cursor") {
            cursor = BulkPreview.Cursor(text: text)
            if cursor == nil { throw .invalid("the cursor is not one that a dry run gave", key: "cursor") }
        }
        let end = ContinuousClock.now + longestPreview
        var preview = try await services.client.previewBulk(want, from: cursor)
        while let next = preview.cursor, ContinuousClock.now < end {
            preview.add(try await services.client.previewBulk(want, from: next))
        }
        let found = preview
        return .json { $0.write(found) }
    }
}

extension RouteRequest {
    /// The number of the operation in the path. Its schema admits nothing else.
    fileprivate var operation: UInt64 { UInt64(path("operation")) ?? 0 }

    fileprivate func bulkRequest() throws(Problem) -> BulkRequest {
        let filter: JobFilter
        do throws(JobboardError) {
            filter = try JobFilter(body.string("filter") ?? "")
        } catch {
            throw .invalid(error.message, key: "filter")
        }
        var want = BulkRequest(board: board, filter: filter, action: try bulkAction())
        if let refusal = want.refusal { throw .invalid(refusal.message, key: "filter") }
        want.mostJobs = body.number("limit")
        want.perSecond = body.number("rate").map { UInt32(clamping: $0) }
        (want.worker, want.reason) = (body.string("who"), body.string("reason"))
        return want
    }

    private func bulkAction() throws(Problem) -> BulkAction {
        let changes = body.object("changes")
        let word = body.string("action") ?? ""
        guard (word == "set") == (changes != nil) else {
            throw .invalid("\"changes\" is there for the action set, and only for it", key: "changes")
        }
        if let changes {
            guard changes.jobChanges != JobChanges() else { throw .invalid("nothing to change was given", key: "changes") }
            return .set(changes.jobChanges)
        }
        guard let action = BulkAction(name: word) else { throw .invalid("unknown action", key: "action") }
        return action
    }
}
