import Jobboard
import BoardRules
import NIOHTTP1
import WireFormat

extension RouteTable {
    static let boards: [Route] = [
        Route(
            method: .GET, path: "/v1/boards", operation: "listBoards", access: .node,
            summary: "Lists boards with their counters, by name.",
            query: pageOfNames + reading, answers: [.json("A page.", Answers.boardsPage)], refusals: ["unavailable"]
        ) { request, services in
            let read = try await services.read(request)
            let page = try await services.client.reader(read).boards(
                from: request.text("cursor") ?? "", limit: request.pageLimit, consistency: read.consistency)
            return .json(page, as: Answers.boardsPage, read: read)
        },
        Route(
            method: .GET, path: "/v1/boards/{board}", operation: "getBoard", access: .node,
            summary: "Shows a board with its counters, pauses and settings.",
            query: reading, answers: [.json("The board.", BoardStatus.jsonSchema)], refusals: ["not_found", "unavailable"]
        ) { request, services in
            let read = try await services.read(request)
            let board = try await services.client.reader(read).boardStatus(request.board, consistency: read.consistency)
            return .json(board, read: read)
        },
        Route(
            method: .POST, path: "/v1/boards/{board}/claim", operation: "claimNext", access: .node,
            summary: "Claims the next jobs, and optionally waits if there are none.", headers: stepSupport + [stepsCache],
            body: Schemas.claimNext,
            answers: [.json("The claimed jobs; empty if none became available in time.", Answers.jobs)],
            refusals: ["session_expired", "unavailable"], waits: true, handler: claimNext),
        Route(
            method: .GET, path: "/v1/boards/{board}/count", operation: "countJobs", access: .node,
            summary: "Returns the exact number of jobs.",
            query: [
                Parameter("state", Schemas.state, "Default: UNCLAIMED and CLAIMED.")
            ] + reading, answers: [.json("The count.", Answers.count)], refusals: ["unavailable"]
        ) { request, services in
            let read = try await services.read(request)
            let count = try await services.client.reader(read).count(
                board: request.board, state: request.text("state").flatMap { JobState(name: $0) }, consistency: read.consistency)
            return .json(count, as: Answers.count, read: read)
        },
        Route(
            method: .POST, path: "/v1/boards/{board}/pause", operation: "pauseBoard", access: .node,
            summary: "Pauses claims or posts on a board, or only for one job name.", body: Schemas.pause,
            answers: [.json("The board.", BoardStatus.jsonSchema)], refusals: ["not_found", "too_large", "unavailable"]
        ) { request, services in
            try await services.client.leading.pause(
                request.flow() ?? .claims, name: request.body.string("name"), reason: request.body.string("reason"),
                until: request.body.string("until").flatMap { RFC3339.parse($0) }, for: request.body.milliseconds("for_ms"),
                board: request.board)
            return try await status(of: request.board, services)
        },
        Route(
            method: .POST, path: "/v1/boards/{board}/resume", operation: "resumeBoard", access: .node,
            summary: "Resumes a paused board or job name.",
            body: Schemas.resume, answers: [.json("The board.", BoardStatus.jsonSchema)], refusals: ["not_found", "unavailable"]
        ) { request, services in
            try await services.client.leading.resume(
                request.flow() ?? .all, name: request.body.string("name"), board: request.board)
            return try await status(of: request.board, services)
        },
        Route(
            method: .POST, path: "/v1/boards/{board}/set", operation: "setBoard", access: .node,
            summary: "Changes the settings of a board.",
            body: Schemas.settings, answers: [.json("The board.", BoardStatus.jsonSchema)],
            refusals: ["unsupported", "unavailable"]
        ) { request, services in
            try await services.client.leading.configure(
                request.settings, resets: request.body.flag("reset") ?? false, board: request.board)
            return try await status(of: request.board, services)
        },
    ]

    private static func status(of board: String, _ services: Services) async throws -> RouteResponse {
        let status = try await JobboardError.reading { try await services.client.leading.boardStatusOrEmpty(board) }
        return .json(status)
    }

    private static func claimNext(_ request: RouteRequest, _ services: Services) async throws -> RouteResponse {
        var fields = try request.reader(services).fields(of: .claimNext, in: request.body)
        fields.want.board = request.board
        _ = try fields.command()
        let jobs = try await services.client.claimNext(fields.want, wait: request.wait(request.body.number("wait_ms")))
        return claimed(jobs, request, services)
    }
}
