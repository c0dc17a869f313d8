import BoardRules
import Jobboard
import NIOHTTP1
import WireFormat

extension RouteTable {
    static let conversations: [Route] = [
        Route(
            method: .POST, path: "/v1/boards/{board}/post-with-signal", operation: "postWithSignal", access: .node,
            summary: "Sends a signal to the job that holds a key, or else posts the job with it.", body: Schemas.postWithSignal,
            answers: [.json("The posted job.", Schemas.job, status: 201), .json("The job that holds the key.", Schemas.job)],
            refusals: signalling.filter { $0 != "not_found" } + ["paused"]
        ) { request, services in
            guard let job = try request.body.object("job").flatMap({ try request.reader(services).newJobs($0).first }) else {
                throw Problem.missing("job")
            }
            let posted = try await services.client.leading.send(request.signal(to: .post(job)))
            return .json(posted, status: posted.duplicate ? 200 : 201)
        },
        Route(
            method: .GET, path: "/v1/boards/{board}/answer", operation: "getAnswer", access: .node,
            summary: "Shows what has become of a request to a job.",
            query: [
                Parameter("request", Schemas.requestID, "The id that its signal was sent with. Required."),
                Parameter("wait_ms", Schemas.wait, "Waits while the request is pending."),
            ], answers: [.json("The request's state.", RequestStatus.jsonTable)],
            refusals: ["not_found", "unsupported", "unavailable"],
            waits: true
        ) { request, services in
            guard let id = request.text("request") else { throw Problem.missing("request") }
            let wait = request.wait(request.number("wait_ms"))
            return .json(try await services.client.leading.status(ofRequest: id, board: request.board, within: wait))
        },
        Route(
            method: .POST, path: "/v1/boards/{board}/jobs/{id}/emit", operation: "emitOutput", access: .node,
            summary: "Adds values to a claimed job's output.", body: Schemas.emit,
            answers: [Route.Answer(status: 204, note: "The values are stored.", content: [:])],
            refusals: holding + ["too_large", "unsupported"], noKeyBecause: "first makes it safe to repeat"
        ) { request, services in
            let body = request.body
            let values = (body.items("values") ?? []).map { RequestJSON(text: body.text, value: $0) }.map {
                EmitRequest.Value($0.string("topic") ?? "", json: $0.jsonUnlessNull("value") ?? [], step: $0.string("step"))
            }
            try await services.client.leading.emit(
                EmitRequest(
                    request.claim, first: body.number("first") ?? 0, values: values, counts: body.jsonUnlessNull("counts"),
                    isFinal: body.flag("final") ?? false))
            return RouteResponse(status: 204, body: .bytes([]))
        },
        Route(
            method: .GET, path: "/v1/boards/{board}/jobs/{id}/output", operation: "followJob", access: .node,
            summary: "Returns what a job has emitted, in order, each value once.",
            query: [
                Parameter("topic", Schemas.name, "Only this topic; $log is the job's log. Default: all."),
                Parameter("after", Schemas.anyNumber, "The last page's cursor, or an entry's position. Default: from the start."),
                Parameter("limit", .number(1...largestNumber), "The size of a JSON page; capped at 4,096. Default: 1,000."),
                Parameter("wait_ms", Schemas.wait, "For a JSON page: how long to wait for the first entry."),
            ],
            headers: [Parameter("Last-Event-ID", Schemas.anyNumber, "The position of the last entry seen; overrides \"after\".")],
            answers: [
                Route.Answer(
                    note: "A page, or a stream that ends with the job, depending on the Accept header.",
                    content: ["application/json": OutputPage.jsonSchema, "text/event-stream": nil, "application/x-ndjson": nil])
            ], refusals: ["not_found", "unsupported", "unavailable"], waits: true, handler: follow),
    ]

    private static func follow(_ request: RouteRequest, _ services: Services) async throws -> RouteResponse {
        let after = request.head[.lastEventID].flatMap { Spelling.wholeNumber($0) } ?? request.number("after") ?? 0
        let limit = Int(clamping: request.number("limit") ?? 1000)
        let read: OutputStream.Read = { [client = services.client.leading] position, wait throws(JobboardError) in
            try await client.outputPage(
                of: request.job, topic: request.text("topic"), after: position, limit: limit, wait: wait, board: request.board)
        }
        guard let form = StreamText.Form(mediaType: request.mediaType) else {
            return .json(try await read(after, request.wait(request.number("wait_ms"))))
        }
        // Only before the answer begins can its status say that there is no such job.
        let first = try await read(after, .zero)
        return form.response { try await OutputStream(form: form, read: read).write(to: $0, beginningWith: first) }
    }
}

extension RouteRequest {
    func signal(to recipient: SignalRequest.Recipient) -> SignalRequest {
        SignalRequest(
            board: board, to: recipient, name: body.string("name") ?? "", value: body.jsonUnlessNull("value") ?? [],
            request: body.string("request"))
    }
}
