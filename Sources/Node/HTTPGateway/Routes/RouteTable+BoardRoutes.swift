import BoardRules
import HTTPTypes
import WireFormat

extension RouteTable {
    static let boards: [Route] = [
        Route(
            method: .get, path: "/v1/boards", operation: "listBoards", summary: "Lists boards with their counters, by name.",
            query: [
                Parameter("limit", .number(1...largestNumber), "More than 1,000 counts as 1,000. Default: 100."),
                Parameter("cursor", .text(bytes: 1...128), "From the page before."),
            ] + reading, answers: [.json("A page.", Schemas.boardsPage)], refusals: ["unavailable"]
        ) { request, services throws(Problem) in
            let read = try await services.read(request)
            let page = try await services.client.boards(
                from: request.text("cursor") ?? "", limit: UInt32(min(request.number("limit") ?? 100, 1000)), fresh: read.isFresh)
            return .json(read: read) { json in
                json.beginObject()
                json.key("boards")
                json.beginArray()
                for board in page.boards { json.write(board) }
                json.endArray()
                json.field("cursor", page.next)
                json.field("position", page.position)
                json.endObject()
            }
        },
        Route(
            method: .get, path: "/v1/boards/{board}", operation: "getBoard",
            summary: "Shows a board with its counters, pauses and settings.",
            query: reading, answers: [.json("The board.", Schemas.boardStatus)], refusals: ["not_found", "unavailable"]
        ) { request, services throws(Problem) in
            let read = try await services.read(request)
            let board = try await services.client.board(request.board, fresh: read.isFresh)
            return .json(read: read) { $0.write(board) }
        },
        Route(
            method: .post, path: "/v1/boards/{board}/claim", operation: "claimNext",
            summary: "Claims the first claimable jobs, and waits for one when there is none.", body: Schemas.claimNext,
            answers: [.json("What was claimed; empty when there was nothing in time.", Schemas.jobs)],
            refusals: ["session_expired", "unavailable"], waits: true, handler: claimNext),
        Route(
            method: .get, path: "/v1/boards/{board}/count", operation: "countJobs", summary: "Counts jobs, exactly.",
            query: [
                Parameter("state", Schemas.state, "Default: UNCLAIMED and CLAIMED.")
            ] + reading, answers: [.json("The number.", Schemas.count)], refusals: ["unavailable"]
        ) { request, services throws(Problem) in
            let read = try await services.read(request)
            let count = try await services.client.count(
                on: request.board, state: request.text("state").flatMap { JobState(name: $0) }, fresh: read.isFresh)
            return .json(read: read) { json in
                json.beginObject()
                json.field("count", UInt64(count))
                json.endObject()
            }
        },
        Route(
            method: .post, path: "/v1/boards/{board}/pause", operation: "pauseBoard",
            summary: "Stops claims or posts on a board, or those of jobs of one name.", body: Schemas.pause,
            answers: [.json("The board.", Schemas.boardStatus)], refusals: ["not_found", "too_large", "unavailable"]
        ) { request, services throws(Problem) in
            let flow = try request.flow()
            let want = PauseRequest(
                board: request.board, flow: flow ?? .claims, name: request.body.string("name"),
                reason: request.body.string("reason"), until: request.body.string("until").flatMap { RFC3339.parse($0) },
                milliseconds: request.body.number("for_ms"))
            let board = try await services.client.pause(request.board, want)
            return .json { $0.write(board) }
        },
        Route(
            method: .post, path: "/v1/boards/{board}/resume", operation: "resumeBoard", summary: "Ends a pause.",
            body: Schemas.resume, answers: [.json("The board.", Schemas.boardStatus)], refusals: ["not_found", "unavailable"]
        ) { request, services throws(Problem) in
            let flow = try request.flow()
            let board = try await services.client.resume(
                request.board, name: request.body.string("name"), flow ?? .all)
            return .json { $0.write(board) }
        },
        Route(
            method: .post, path: "/v1/boards/{board}/set", operation: "setBoard", summary: "Changes the settings of a board.",
            body: Schemas.settings, answers: [.json("The board.", Schemas.boardStatus)], refusals: ["unavailable"]
        ) { request, services throws(Problem) in
            let board = try await services.client.configure(
                request.board, request.settings, resets: request.body.flag("reset") ?? false)
            return .json { $0.write(board) }
        },
    ]

    private static func claimNext(_ request: RouteRequest, _ services: Services) async throws(Problem) -> RouteResponse {
        let who = request.body.string("who") ?? ""
        let jobs = try await services.client.claimNext(
            on: request.board, who: who, count: Int(request.body.number("count") ?? 1),
            wait: request.wait(request.body.number("wait_ms")), try request.claimLength(),
            priorities: JobPriorities(words: request.body.strings("priorities")), name: request.body.string("name"))
        return claimed(jobs, by: who, services)
    }
}

extension RouteRequest {
    /// What a pause is about; nil if the request does not say.
    fileprivate func flow() throws(Problem) -> BoardFlow? {
        let (posts, claims) = (body.flag("in"), body.flag("out"))
        guard posts != nil || claims != nil else { return nil }
        var flow: BoardFlow = []
        if posts == true { flow.insert(.posts) }
        if claims == true { flow.insert(.claims) }
        guard !flow.isEmpty else { throw .invalid("at least one of in and out must be true, or both left out", key: "in") }
        return flow
    }

    fileprivate var settings: BoardSettings {
        var settings = BoardSettings()
        settings.completeJobs = body.number("keep_complete").map { UInt32(clamping: $0) }
        settings.completeBytes = body.number("keep_complete_bytes")
        settings.completeMilliseconds = body.number("keep_complete_ms")
        settings.trashedMilliseconds = body.number("keep_trashed_ms")
        settings.firstBackoffMilliseconds = body.number("first_backoff_ms")
        settings.longestBackoffMilliseconds = body.number("longest_backoff_ms")
        return settings
    }
}
