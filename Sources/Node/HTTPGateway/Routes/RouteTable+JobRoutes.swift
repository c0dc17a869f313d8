import BoardRules
import HTTPTypes
import WireFormat

extension RouteTable {
    static let holding = ["not_found", "not_claimed", "not_owner", "stale_fence", "unavailable"]
    private static let posting = ["duplicate", "paused", "too_large", "read_only", "unavailable"]

    static let jobs: [Route] = [
        Route(
            method: .post, path: "/v1/boards/{board}/jobs", operation: "postJobs",
            summary: "Posts a job, or a list of jobs: all or none.", body: Schemas.jobsToPost,
            answers: [
                .json("What was posted, in the same form.", .either(Schemas.jobs, Schemas.job), status: 201),
                .json("All of it had been posted before.", .either(Schemas.jobs, Schemas.job)),
            ], refusals: posting, handler: post),
        Route(
            method: .get, path: "/v1/boards/{board}/jobs", operation: "listJobs",
            summary: "Lists jobs by priority and then posting order, a page at a time.",
            query: [
                Parameter("filter", Schemas.filter, "Conditions that all must hold, such as \"name^=re failures>=3\"."),
                Parameter("state", Schemas.state, "Default: UNCLAIMED and CLAIMED.", isList: true),
                Parameter("owner", Schemas.name), Parameter("name", Schemas.name), Parameter("tag", Schemas.tag),
                Parameter("key", Schemas.name), Parameter("priority", Schemas.priority, isList: true),
                Parameter("older_than_ms", Schemas.anyNumber, "Only jobs that were posted at least this long ago."),
                Parameter("limit", .number(1...largestNumber), "More than 1,000 counts as 1,000. Default: 100."),
                Parameter("cursor", .text(bytes: 1...255), "From the page before, with the same filter."),
            ] + reading, answers: [.json("A page.", Schemas.jobsPage)], refusals: ["unavailable"], handler: list),
        Route(
            method: .get, path: "/v1/boards/{board}/jobs/{id}", operation: "getJob", summary: "Shows a job.",
            query: reading + [waiting], answers: jobAnswers, refusals: ["not_found", "unavailable"], waits: true
        ) { request, services throws(Problem) in try await show(request, services, on: request.board) },
        Route(
            method: .get, path: "/v1/jobs/{id}", operation: "findJob", summary: "Shows a job whose board is not known.",
            query: reading + [waiting], answers: jobAnswers, refusals: ["not_found", "unavailable"], waits: true
        ) { request, services throws(Problem) in try await show(request, services, on: nil) },
        Route(
            method: .get, path: "/v1/boards/{board}/jobs/{id}/owner", operation: "getOwner", summary: "Says who holds a job.",
            query: reading, answers: [.json("The owner, or null.", Schemas.owner)], refusals: ["not_found", "unavailable"]
        ) { request, services throws(Problem) in
            let read = try await services.read(request)
            let job = try await services.client.job(request.job, on: request.board, fresh: read.isFresh)
            return .json(read: read) { json in
                json.beginObject()
                json.field("owner", job.state == .claimed ? job.owner : nil)
                json.endObject()
            }
        },
        Route(
            method: .post, path: "/v1/boards/{board}/jobs/{id}/claim", operation: "claimJob", summary: "Claims a certain job.",
            body: Schemas.claim, answers: [.json("The job with its fence.", Schemas.job)],
            refusals: ["not_found", "unclaimable", "session_expired", "unavailable"]
        ) { request, services throws(Problem) in
            .job(
                try await services.client.claim(
                    request.job, on: request.board, who: request.body.string("who") ?? "", try request.claimLength()))
        },
        Route(
            method: .post, path: "/v1/boards/{board}/jobs/{id}/extend", operation: "extendClaim",
            summary: "Prolongs a claim from now on.", body: Schemas.extend, answers: [.json("The job.", Schemas.job)],
            refusals: holding
        ) { request, services throws(Problem) in
            .job(
                try await services.client.extend(
                    request.job, on: request.board, request.credential, lease: request.body.milliseconds("lease_ms"),
                    progress: request.body.json("progress")))
        },
        Route(
            method: .post, path: "/v1/boards/{board}/jobs/{id}/abandon", operation: "abandonJob",
            summary: "Gives a claimed job back.", body: Schemas.abandon, answers: [.json("The job.", Schemas.job)],
            refusals: holding + ["too_large"]
        ) { request, services throws(Problem) in
            .job(
                try await services.client.abandon(
                    request.job, on: request.board, request.credential, delay: request.body.milliseconds("delay_ms"),
                    failure: request.body.string("failure")))
        },
        Route(
            method: .post, path: "/v1/boards/{board}/jobs/{id}/consume", operation: "consumeJob",
            summary: "Takes a claimed job off the board: it is done.", body: Schemas.consume,
            answers: [.json("The job, and the uuids of those that were posted.", Schemas.job)],
            refusals: holding + ["duplicate", "too_large", "read_only"], handler: consume),
    ]

    private static let waiting = Parameter("wait_ms", Schemas.wait, "Waits until the job is COMPLETE or TRASHED.")
    private static let jobAnswers: [Route.Answer] = [
        .json("The job.", Schemas.job), Route.Answer(status: 304, note: "It is as in If-None-Match.", content: [:]),
    ]

    private static func post(_ request: RouteRequest, _ services: Services) async throws(Problem) -> RouteResponse {
        guard let value = request.body.value else { throw .invalid("the body is missing") }
        let isList = value.items != nil
        let posted = try await services.client.post(try (value.items ?? [value]).map(request.newJob), on: request.board)
        var response = RouteResponse.json(posted.allSatisfy(\.duplicate) ? 200 : 201) { json in
            if isList {
                json.beginObject()
                json.key("jobs")
                json.beginArray()
            }
            for (job, duplicate) in posted { json.write(job, duplicate: duplicate) }
            if isList {
                json.endArray()
                json.endObject()
            }
        }
        if !isList, let job = posted.first?.job {
            response.headers.append(("Location", "/v1/boards/\(job.board)/jobs/\(job.id)"))
        }
        return response
    }

    private static func consume(_ request: RouteRequest, _ services: Services) async throws(Problem) -> RouteResponse {
        var followUps = try (request.body.items("post") ?? []).map(request.newJob)
        // Only with its fence is a consume recognised when it is repeated.
        if let fence = request.body.number("fence") {
            for index in followUps.indices { followUps[index].deriveID(from: request.job, fence: fence, index: index) }
        }
        return .job(
            try await services.client.consume(
                request.job, on: request.board, request.credential, result: request.body.json("result"), followUps: followUps))
    }

    private static func show(
        _ request: RouteRequest, _ services: Services, on board: String?
    ) async throws(Problem) -> RouteResponse {
        let read = try await services.read(request)
        var job = try await services.client.job(request.job, on: board, fresh: read.isFresh)
        let wait = request.wait(request.number("wait_ms"))
        if wait > .zero, job.state == .unclaimed || job.state == .claimed {
            job = try await services.client.end(of: job, upTo: wait)
        }
        var response = RouteResponse.json(read: read) { $0.write(job) }
        response.hasTag = true
        return response
    }

    private static func list(_ request: RouteRequest, _ services: Services) async throws(Problem) -> RouteResponse {
        let states = JobStates((request.query["state"] ?? []).compactMap { JobState(name: $0) })
        let filter = try request.filter(adding: [
            .state(states), request.text("owner").map { .owner($0) }, request.text("name").map { .name($0) },
            request.text("tag").map { .tag($0) }, request.text("key").map { .key($0) },
            .priority(JobPriorities(words: request.query["priority"] ?? [])),
            request.number("older_than_ms").map { .age(atLeastMilliseconds: $0) },
        ])
        if let board = filter.board, board != request.board {
            throw .invalid("the filter names board \(board), but the list is of board \(request.board)", key: "filter")
        }
        var query = JobsQuery(board: request.board, filter: filter, limit: Int(min(request.number("limit") ?? 100, 1000)))
        query.cursor = request.text("cursor").map { JobsQuery.Cursor(text: $0) }
        let read = try await services.read(request)
        let page: JobsPage
        do throws(Problem) {
            page = try await services.client.jobs(query, fresh: read.isFresh)
        } catch {
            // Everything else about the query has been checked.
            throw error.code == "invalid_argument" ? .invalid(error.message, key: "cursor") : error
        }
        return .json(read: read) { json in
            json.beginObject()
            json.key("jobs")
            json.beginArray()
            for job in page.jobs { json.write(job) }
            json.endArray()
            json.field("cursor", page.cursor?.text)
            json.field("position", page.position)
            json.endObject()
        }
    }
}

extension RouteRequest {
    var credential: BoardClient.Credential {
        BoardClient.Credential(who: body.string("who") ?? "", fence: body.number("fence"))
    }

    /// The trace context of the request. One that is no trace context is ignored, as the W3C demands.
    private var traceparent: String? {
        guard let name = HTTPField.Name("traceparent"), let text = headers[name], (1...255).contains(text.utf8.count) else {
            return nil
        }
        return text.utf8.allSatisfy { $0 > 0x20 && $0 < 0x7f } ? text : nil
    }

    /// A job to post, out of the body.
    fileprivate func newJob(_ value: JSONValue) throws(Problem) -> NewJob {
        do {
            var job = try NewJobJSON.read(value, of: body.text)
            job.traceparent = job.traceparent ?? traceparent
            return job
        } catch {
            throw Problem(error)
        }
    }
}

extension RouteResponse {
    static func job(_ job: Job) -> RouteResponse { .json { $0.write(job) } }
}
