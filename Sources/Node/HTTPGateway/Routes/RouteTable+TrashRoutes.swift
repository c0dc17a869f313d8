import BoardRules
import HTTPTypes
import WireFormat

extension RouteTable {
    /// For people and tools that look after a board.
    static let trash: [Route] = [
        Route(
            method: .post, path: "/v1/boards/{board}/jobs/{id}/trash", operation: "trashJob",
            summary: "Moves a job to the trash: an unclaimed one, or the caller's own.", body: Schemas.trash,
            answers: [.json("The job.", Schemas.job)], refusals: holding + ["too_large"]
        ) { request, services throws(Problem) in
            .job(
                try await services.client.trash(
                    request.job, on: request.board, request.credential, reason: request.body.string("reason")))
        },
        Route(
            method: .post, path: "/v1/boards/{board}/jobs/{id}/restore", operation: "restoreJob",
            summary: "Puts a job from the trash back on the board, claimable at once.",
            answers: [.json("The job.", Schemas.job)], refusals: ["not_found", "not_trashed", "duplicate", "unavailable"]
        ) { request, services throws(Problem) in
            .job(try await services.client.restore(request.job, on: request.board))
        },
        Route(
            method: .post, path: "/v1/boards/{board}/jobs/{id}/purge", operation: "purgeJob",
            summary: "Deletes a trashed or complete job for good.",
            answers: [.json("The job as it was.", Schemas.job)], refusals: ["not_found", "not_trashed", "unavailable"]
        ) { request, services throws(Problem) in
            .job(try await services.client.purge(request.job, on: request.board))
        },
        Route(
            method: .post, path: "/v1/boards/{board}/jobs/{id}/set", operation: "setJob",
            summary: "Changes an unclaimed job.", body: Schemas.set,
            answers: [.json("The job.", Schemas.job)], refusals: ["not_found", "unclaimable", "unavailable"]
        ) { request, services throws(Problem) in
            .job(try await services.client.set(request.job, on: request.board, request.body.jobChanges))
        },
        Route(
            method: .post, path: "/v1/boards/{board}/jobs/{id}/force-release", operation: "releaseJob",
            summary: "Takes the claim of a job away from its owner.", body: Schemas.release,
            answers: [.json("The job.", Schemas.job)], refusals: ["not_found", "not_claimed", "too_large", "unavailable"]
        ) { request, services throws(Problem) in
            .job(
                try await services.client.release(
                    request.job, on: request.board, reason: request.body.string("reason") ?? "",
                    toTrash: request.body.flag("trash") ?? false))
        },
    ]
}

extension RequestJSON {
    /// Changes to a job, as `Schemas.set` has them.
    var jobChanges: JobChanges {
        var changes = JobChanges()
        changes.priority = string("priority").flatMap { JobPriority(name: $0) }
        changes.notBefore = string("not_before").flatMap { RFC3339.parse($0) }
        changes.tags = has("tags") ? strings("tags") : nil
        changes.maxFailures = number("max_failures").map { Int(clamping: $0) }
        return changes
    }
}
