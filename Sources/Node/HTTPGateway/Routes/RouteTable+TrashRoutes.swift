import Jobboard
import BoardRules
import NIOHTTP1
import WireFormat

extension RouteTable {
    /// For people and tools that look after a board.
    static let trash: [Route] = [
        Route(
            method: .POST, path: "/v1/boards/{board}/jobs/{id}/trash", operation: "trashJob", access: .node,
            summary: "Trashes a job that is unclaimed or owned by the caller.", body: Schemas.trash,
            answers: [.json("The job." + orMinimal, Schemas.job)], refusals: holding + ["too_large"], handler: ending(.trash)),
        Route(
            method: .POST, path: "/v1/boards/{board}/jobs/{id}/cancel", operation: "cancelJob", access: .node,
            summary: "Moves a job to the trash, whether it waits or runs. Repeating it succeeds.",
            answers: [.json("The job.", Schemas.job)], refusals: ["not_found", "unclaimable", "unsupported", "unavailable"]
        ) { request, services in
            .job(try await services.client.leading.cancel(request.job, board: request.board))
        },
        Route(
            method: .POST, path: "/v1/boards/{board}/jobs/{id}/restore", operation: "restoreJob", access: .node,
            summary: "Restores a trashed job, without any delay or backoff.",
            answers: [.json("The job.", Schemas.job)], refusals: ["not_found", "not_trashed", "duplicate", "unavailable"]
        ) { request, services in
            let warnings = await services.client.leading.warnings(beforeRestoring: request.job, board: request.board)
            return .job(try await services.client.leading.restore(request.job, board: request.board), warnings)
        },
        Route(
            method: .POST, path: "/v1/boards/{board}/jobs/{id}/purge", operation: "purgeJob", access: .node,
            summary: "Permanently deletes a trashed or complete job.",
            answers: [.json("The deleted job.", Schemas.job)], refusals: ["not_found", "not_trashed", "unavailable"]
        ) { request, services in
            let warnings = await services.client.leading.warnings(beforePurging: request.job, board: request.board)
            return .job(try await services.client.leading.purge(request.job, board: request.board), warnings)
        },
        Route(
            method: .POST, path: "/v1/boards/{board}/jobs/{id}/set", operation: "setJob", access: .node,
            summary: "Changes an unclaimed job.", body: Schemas.set,
            answers: [.json("The job.", Schemas.job)], refusals: ["not_found", "unclaimable", "unavailable"]
        ) { request, services in
            .job(try await services.client.leading.set(request.job, request.body.jobChanges, board: request.board))
        },
        Route(
            method: .POST, path: "/v1/boards/{board}/jobs/{id}/force-release", operation: "releaseJob", access: .node,
            summary: "Releases a claimed job, regardless of its owner; for operators.", body: Schemas.release,
            answers: [.json("The job.", Schemas.job)], refusals: ["not_found", "not_claimed", "too_large", "unavailable"]
        ) { request, services in
            .job(
                try await services.client.leading.release(
                    request.job, reason: request.body.string("reason") ?? "",
                    toTrash: request.body.flag("trash") ?? false, board: request.board))
        },
    ]
}
