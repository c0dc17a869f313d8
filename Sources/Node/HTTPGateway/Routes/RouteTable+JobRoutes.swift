import Jobboard
import BoardRules
import NIOHTTP1
import WireFormat

extension RouteTable {
    static let holding = ["not_found", "not_claimed", "not_owner", "stale_fence", "unavailable"]
    /// Only in words: as a second schema it would change the types in generated clients.
    static let orMinimal = " With the header Prefer: return=minimal, only what the outcome of an exchange has."
    private static let posting = [
        "not_found", "duplicate", "paused", "too_large", "quota_exceeded", "unsupported", "read_only", "unavailable",
    ]
    private static let listFilter: Parameter = Parameter(
        "filter", Schemas.filter, "Conditions that must all hold, such as \"name^=re failures>=3\".")
    private static let listCursor: Parameter = Parameter(
        "cursor", .text(bytes: 1...255), "The cursor of the previous page; use the same filter.")
    private static let listPage: Route.Answer = .json(
        "A page. With the header Prefer: return=minimal, its jobs lack details and results.", Answers.jobsPage)

    static let jobs: [Route] = [
        Route(
            method: .POST, path: "/v1/boards/{board}/jobs", operation: "postJobs", access: .node,
            summary: "Posts a job, or an array of jobs atomically.", body: Schemas.jobsToPost, readsBody: true,
            answers: [
                .json("The posted job or jobs." + orMinimal, .either(Answers.postedJobs.schema, Schemas.job), status: 201),
                .json("Every job had already been posted.", .either(Answers.postedJobs.schema, Schemas.job)),
            ], refusals: posting, handler: post),
        Route(
            method: .GET, path: "/v1/boards/{board}/jobs", operation: "listJobs", access: .node,
            summary: "Lists jobs by priority and then posting order, a page at a time.",
            query: [
                listFilter,
                Parameter("state", Schemas.state, "Default: UNCLAIMED and CLAIMED.", isList: true),
                Parameter("owner", Schemas.name), Parameter("name", Schemas.name), Parameter("tag", Schemas.tag),
                Parameter("key", Schemas.name), Parameter("priority", Schemas.priority, isList: true),
                Parameter("uuid_prefix", Schemas.shortID, "Only jobs whose uuid starts with these 8 digits."),
                Parameter(
                    "order", .word(["priority", "newest"]),
                    "newest: the most recently posted job first. Otherwise a job whose priority changes between two pages may "
                        + "appear twice or not at all."),
                Parameter(
                    "stored", .bool,
                    "Lists the complete jobs in the archive, with their details and results, the most recently consumed first."),
                Parameter("older_than_ms", Schemas.anyNumber, "Only jobs that were posted at least this long ago."),
                pageSize, listCursor,
            ] + reading, answers: [listPage], refusals: ["unsupported", "unavailable"], handler: list),
        Route(
            method: .GET, path: "/v1/jobs", operation: "listStoredJobs", access: .node,
            summary: "Lists the archive's jobs of all boards, including removed ones, the most recently consumed first.",
            query: [listFilter, pageSize, listCursor] + reading, answers: [listPage], refusals: ["unsupported", "unavailable"],
            handler: list),
        Route(
            method: .GET, path: "/v1/boards/{board}/jobs/{id}", operation: "getJob", access: .node, summary: "Shows a job.",
            query: reading + [waiting], headers: [stepsCache], answers: jobAnswers, refusals: ["not_found", "unavailable"],
            waits: true
        ) { request, services in try await show(request, services, on: request.board) },
        Route(
            method: .GET, path: "/v1/jobs/{id}", operation: "findJob", access: .node, summary: "Finds a job on any board.",
            query: reading + [waiting], answers: jobAnswers, refusals: ["not_found", "unavailable"], waits: true
        ) { request, services in try await show(request, services, on: nil) },
        Route(
            method: .GET, path: "/v1/boards/{board}/jobs/{id}/owner", operation: "getOwner", access: .node,
            summary: "Shows a job's owner.",
            query: reading, answers: [.json("The owner, or null.", Answers.owner)], refusals: ["not_found", "unavailable"]
        ) { request, services in
            let read = try await services.read(request)
            let job = try await services.client.job(request.job, on: request.board, read)
            return .json(job, as: Answers.owner, read: read)
        },
        Route(
            method: .POST, path: "/v1/boards/{board}/jobs/{id}/claim", operation: "claimJob", access: .node,
            summary: "Claims a specific job.",
            headers: stepSupport, body: Schemas.claim, answers: [.json("The job with its fence.", Schemas.job)],
            refusals: ["not_found", "unclaimable", "session_expired", "unavailable"]
        ) { request, services in
            let client = services.client.leading
            switch try request.body.claimLength() {
            case .lease(let lease):
                return .job(try await client.claim(request.job, worker: request.who, lease: lease, board: request.board))
            case .session(let session):
                return .job(try await client.claim(request.job, worker: request.who, session: session, board: request.board))
            }
        },
        Route(
            method: .POST, path: "/v1/boards/{board}/jobs/{id}/extend", operation: "extendClaim", access: .node,
            summary: "Extends a claim; the new lease starts now.", body: Schemas.extend,
            answers: [.json("The job." + orMinimal, Schemas.job)],
            refusals: holding + ["too_large", "unsupported"]
        ) { request, services in
            let checkpoint = request.body.jsonUnlessNull("checkpoint")
            if request.body.flag("at_most_once") == true {
                let command = WorkflowCommand.atMostOnce(
                    request.claim, leaseMilliseconds: request.body.number("lease_ms").map { UInt32(clamping: $0) },
                    progress: request.body.json("progress"), checkpoint: checkpoint)
                return request.response(try await services.client.leading.perform(command))
            }
            return request.response(
                try await services.client.leading.extend(
                    request.job, worker: request.who, fence: request.fence, lease: request.body.milliseconds("lease_ms"),
                    progressJSON: request.body.json("progress"), checkpoint: checkpoint, board: request.board))
        },
        Route(
            method: .POST, path: "/v1/boards/{board}/jobs/{id}/abandon", operation: "abandonJob", access: .node,
            summary: "Abandons a claim, so that the job can be claimed again.", body: Schemas.abandon,
            answers: [.json("The job." + orMinimal, Schemas.job)], refusals: holding + ["too_large"], handler: ending(.abandon)),
        Route(
            method: .POST, path: "/v1/boards/{board}/jobs/{id}/consume", operation: "consumeJob", access: .node,
            summary: "Completes a claimed job and removes it from the board.", body: Schemas.consume,
            answers: [.json("The job, with the uuids of its follow-up jobs." + orMinimal, Schemas.job)],
            refusals: holding + ["duplicate", "too_large", "quota_exceeded", "unsupported", "read_only"],
            handler: ending(.consume)),
    ]

    private static let waiting = Parameter("wait_ms", Schemas.wait, "Waits until the job is COMPLETE or TRASHED.")
    private static let jobAnswers: [Route.Answer] = [
        .json("The job.", Schemas.job), Route.Answer(status: 304, note: "The job still matches If-None-Match.", content: [:]),
    ]

    static func ending(_ action: OperationFields.Action) -> Route.Handler {
        { request, services in request.response(try await request.ending(action, services).job(after: services.client.leading)) }
    }

    /// A single command in every format, so that the digests of idempotency keys stay the same.
    private static func post(_ request: RouteRequest, _ services: Services) async throws -> RouteResponse {
        let reader = request.reader(services)
        let (sent, isList) = try (try? reader.postDirectly(request.body.text)) ?? reader.post(request.body.text)
        let posted = try await services.client.leading.post(sent, board: request.board)
        let status = posted.allSatisfy(\.duplicate) ? 200 : 201
        func item(_ writer: inout OutcomeWriter, _ index: Int) {
            writer.write(posted: posted[index].job, duplicate: posted[index].duplicate, sent: sent[index])
        }
        let isMinimal = request.prefersMinimal && posted.count == sent.count
        guard !isList, let single = posted.first else {
            guard isMinimal else { return .json(posted, as: Answers.postedJobs, status: status) }
            return .minimal(status: status) { $0.list(#"{"jobs":["#, count: posted.count, item) }
        }
        var response: RouteResponse = isMinimal ? .minimal(status: status) { item(&$0, 0) } : .json(single, status: status)
        response.headers.append(("Location", "/v1/boards/\(single.job.board)/jobs/\(single.job.id)"))
        return response
    }

    private static func show(
        _ request: RouteRequest, _ services: Services, on board: String?
    ) async throws -> RouteResponse {
        let read = try await services.read(request)
        var job = try await services.client.job(request.job, on: board, read)
        let wait = request.wait(request.number("wait_ms"))
        if wait > .zero, job.state == .unclaimed || job.state == .claimed {
            let near = services.client.near
            if let finished = try await near.finishedJob(job.id, board: job.board, within: wait) {
                job = finished
            } else {
                job = try await near.job(job.id, board: job.board, consistency: .stale)
            }
        }
        if board != nil, let cache = request.stepsCache(services, wantsAll: true) {
            var writer = OutcomeWriter(for: [], cache: cache)
            writer.write(forWorker: job)
            return RouteResponse(body: .bytes(writer.bytes), read: read)
        }
        var response = RouteResponse.json(job, read: read)
        response.hasTag = true
        return response
    }

    private static func list(_ request: RouteRequest, _ services: Services) async throws -> RouteResponse {
        let states = JobStates(request.query.all("state").compactMap { JobState(name: $0) })
        let filter = try request.filter(adding: [
            .state(states), request.text("owner").map { .owner($0) }, request.text("name").map { .name($0) },
            request.text("tag").map { .tag($0) }, request.text("key").map { .key($0) },
            .priority(JobPriorities(words: request.query.all("priority"))),
            request.number("older_than_ms").map { .age(atLeastMilliseconds: $0) },
        ])
        let named: String? = request.path["board"]
        if let named, let board = filter.board, board != named {
            throw Problem.invalid("the filter's board \(board) differs from \(named) in the URL", key: "filter")
        }
        var query = JobsQuery(board: named ?? JobsQuery.allBoards, filter: filter, limit: Int(request.pageLimit))
        query.isNewestFirst = request.text("order") == "newest"
        query.isStored = named == nil || request.flag("stored") == true
        query.isBrief = request.prefersMinimal
        if query.isStored, let refusal = filter.refusalForStoredJobs { throw Problem.invalid(refusal.message, key: "state") }
        query.shortID = request.text("uuid_prefix").flatMap(JobID.shortForm)
        query.cursor = request.text("cursor").map { JobsQuery.Cursor(text: $0) }
        let read = try await services.read(request)
        let page: JobsPage
        do throws(JobboardError) {
            page = try await services.client.reader(read).page(of: query, consistency: read.consistency)
        } catch {
            // Everything else about the query has been checked.
            throw error.code == .invalidArgument ? Problem.invalid(error.message, key: "cursor") : Problem(error)
        }
        return .json(page, as: Answers.jobsPage, read: read)
    }
}
