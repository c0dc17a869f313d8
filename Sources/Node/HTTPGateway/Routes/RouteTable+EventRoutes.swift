import BoardRules
import Jobboard
import NIOHTTP1
import WireFormat

extension RouteTable {
    private static let parameters = [
        Parameter(
            "from", Schemas.cursor,
            "The position to start at, 0 for the oldest available, or the cursor of the last event seen. Default: new events."),
        Parameter("kinds", Schemas.eventKind, "Only these kinds of event.", isList: true),
        Parameter("filter", Schemas.filter, "Only events that match, such as \"name^=re failure~timeout\"."),
        Parameter("job", Schemas.uuid, "Only events of this job."),
        Parameter("limit", .number(1...largestNumber), "The size of a JSON page; capped at 1,000. Default: 100."),
        Parameter("wait_ms", Schemas.wait, "For a JSON page: how long to wait for the first event."),
    ]
    private static let answers = [
        Route.Answer(
            note: "A page or an endless stream of events, depending on the Accept header.",
            content: ["application/json": Answers.eventsPage.schema, "text/event-stream": nil, "application/x-ndjson": nil])
    ]

    static let events: [Route] = ["/v1/events", "/v1/boards/{board}/events"].map { path in
        Route(
            method: .GET, path: path, operation: path == "/v1/events" ? "watchAllEvents" : "watchEvents", access: .read,
            summary: "Returns events in order, each exactly once.", query: parameters,
            headers: [
                Parameter("Last-Event-ID", Schemas.cursor, "The cursor or position of the last event seen; overrides \"from\".")
            ],
            answers: answers, refusals: ["compacted", "unavailable"], waits: true, handler: events)
    }

    private static func events(_ request: RouteRequest, _ services: Services) async throws -> RouteResponse {
        guard let last = await services.tail.begun(within: services.settings.limits.answerTime) else {
            throw Problem("unavailable", "this node can't serve events yet; retry shortly")
        }
        let conditions = try request.filter()
        if let refusal = conditions.refusalForEvents { throw Problem.invalid(refusal.message, key: "filter") }
        let filter = EventFilter(
            board: request.path["board"], kinds: request.query.all("kinds").compactMap { JobEvent.Kind(name: $0) },
            job: request.text("job").flatMap { JobID(parsing: $0) }, matcher: FilterMatcher(conditions, now: Clock.now))
        let seen = request.head[.lastEventID].flatMap(RouteRequest.position)
        let start = seen ?? request.text("from").flatMap(firstWanted) ?? last
        // This node may lag, so only the leader can say that a position does not exist.
        let newest =
            start > last
            ? try await services.client.leading.boards(from: "", limit: 1, consistency: .linearizable).position : last
        guard start <= newest else {
            let message = "position \(start + 1) is in the future; the next event will be at \(newest + 1) or later"
            throw Problem.invalid(message, key: seen == nil ? "from" : "Last-Event-ID")
        }
        let beginsWithOldest = seen == nil && request.text("from") == "0"
        let reader = EventReader(after: start, beginsWithOldest: beginsWithOldest, filter, services)
        guard let form = StreamText.Form(mediaType: request.mediaType) else { return try await page(request, filter, reader) }
        return try await stream(form, filter, reader, services)
    }

    /// The position before the first event wanted. A number is that event's own position, a cursor continues after an event.
    private static func firstWanted(_ text: String) -> UInt64? {
        UInt64(text).map { max($0, 1) - 1 } ?? RouteRequest.position(text)
    }

    /// Reads the first events before the answer begins, since only then it can still say that they are no longer kept.
    private static func stream(
        _ form: StreamText.Form, _ filter: EventFilter, _ reader: EventReader, _ services: Services
    ) async throws -> RouteResponse {
        var reader = reader
        let first = try await reader.next(limit: 256, limitBehind: 1, wait: .zero)
        let position = reader.position
        return form.response { writer in
            let reader = EventReader(after: position, filter, services)
            return try await EventStream(form: form, filter: filter).write(to: writer, from: reader, beginningWith: first)
        }
    }

    /// Events that one page looks at. It may be short or empty, and the next one goes on.
    private static let maxExamined = 20_000

    private static func page(
        _ request: RouteRequest, _ filter: EventFilter, _ reader: EventReader
    ) async throws -> RouteResponse {
        var reader = reader
        let limit = Int(min(request.number("limit") ?? 100, 1000))
        let end = ContinuousClock.now + request.wait(request.number("wait_ms"))
        var found: [JobEvent] = []
        var bytes = 0
        while found.count < limit, reader.examined < maxExamined, bytes < EventTail.sliceBytes {
            let rest = found.isEmpty ? max(.zero, end - .now) : .zero
            let before = reader.examined
            let missing = limit - found.count
            let events = try await reader.next(limit: missing, limitBehind: missing, wait: rest)
            for event in events where filter.takes(event) {
                found.append(event)
                bytes += event.textBytes
            }
            if reader.examined == before, rest == .zero || Task.isCancelled { break }
        }
        return .json((found, reader.position), as: Answers.eventsPage)
    }
}
