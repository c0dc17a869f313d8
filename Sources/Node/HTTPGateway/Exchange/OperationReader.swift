import BoardRules
import WireFormat

/// Reads operations and new jobs, for every route that takes them.
///
/// This file is the general reader: it takes a tree and checks it against the schemas, so it knows every spelling and words
/// every refusal. `OperationReader+Direct.swift` reads the usual forms straight from the bytes, and must agree with it.
struct OperationReader {
    /// The defaults for operations; empty for none.
    var who = ""
    var board = ""
    /// The default for new jobs.
    var traceparent: String?
    var limits = GatewayLimits()
    /// For claims.
    var stepSupport = StepSupport.checkpoint
    /// Our libraries give each job a uuid. One that a user chose is the job's last member, since 0.6.0 would refuse a new key.
    var isFromLibrary = false

    /// One operation of an exchange. Keys are named as by the action's own route, so that refusals are the same.
    func operation(_ item: RequestJSON) throws -> OperationFields {
        guard let value = item.value, let members = value.members else { throw Problem.invalid("an operation must be an object") }
        guard let named = members.first(where: { $0.name == "action" }) else { throw Problem.missing("action") }
        try Schemas.action.check(named.value, at: "action")
        let action = Self.action(of: item)
        try Schema.object(Schemas.keys(of: action, checksJobs: false)).check(value, at: "")
        guard !item.has("board") || !item.has("boards") else {
            throw Problem.invalid("board and boards are mutually exclusive", key: "boards")
        }
        guard action != .signal || item.has("uuid") != item.has("key") else {
            throw Problem.invalid("a signal must have either uuid or key", key: "uuid")
        }
        var fields = try fields(of: action, in: item)
        guard action == .post else { return fields }
        let one = item.object("job")
        let many = item.object("jobs")
        guard let posted = one ?? many, let jobs = posted.value else { throw Problem.missing("job") }
        guard one == nil || many == nil else { throw Problem.invalid("job and jobs are mutually exclusive", key: "jobs") }
        // A value of the wrong kind is called by its key; alone it would be the body.
        let isOfKind = one == nil ? jobs.items != nil : jobs.members != nil
        try (one == nil ? Schemas.newJobs : Schemas.newJob).check(jobs, at: isOfKind ? "" : one == nil ? "jobs" : "job")
        fields.newJobs = try newJobs(posted)
        return fields
    }

    /// One job of a request to `/v1/finish` that has been checked.
    func ending(_ item: RequestJSON, at index: Int) throws -> OperationFields {
        let action = Self.action(of: item)
        for (key, owner) in Self.actionOfKey where owner != action && item.has(key) {
            throw Problem.invalid("\"\(key)\" is only allowed with the action \(owner)", key: "jobs[\(index)].\(key)")
        }
        return try fields(of: action, in: item)
    }

    /// The body of a post.
    func post(_ text: [UInt8]) throws -> (jobs: [NewJob], isList: Bool) {
        let body = try RequestJSON(text, limits: limits).checked(by: Schemas.jobsToPost)
        return (try newJobs(body), body.value?.items != nil)
    }

    /// The keys of an object that has been checked.
    func fields(of action: OperationFields.Action, in item: RequestJSON) throws -> OperationFields {
        let want = ClaimNext(
            board: item.string("board") ?? board, who: item.string("who") ?? who,
            count: UInt32(clamping: item.number("count") ?? 1),
            leaseMilliseconds: item.number("lease_ms").map { UInt32(clamping: $0) },
            priorities: JobPriorities(words: item.strings("priorities")), name: item.string("name"),
            session: item.session?.asKey)
        var fields = OperationFields(action: action, want: want)
        fields.want.stepSupport = stepSupport
        fields.ask(for: item.strings("names"))
        fields.boards = (item.items("boards") ?? []).map { value in
            let board = RequestJSON(text: item.text, value: value)
            return MultiBoardClaim.Board(name: board.string("board") ?? "", weight: board.number("weight"))
        }
        fields.sources.isInOrder = item.flag("in_order") ?? false
        fields.job = item.string("uuid").flatMap { JobID(parsing: $0) } ?? fields.job
        fields.fence = item.number("fence")
        fields.delayMilliseconds = item.number("delay_ms")
        fields.text = item.string("failure") ?? item.string("reason")
        fields.isUnstarted = item.flag("unstarted") ?? false
        fields.json = item.json(action == .extend ? "progress" : "result")
        fields.checkpoint = item.jsonUnlessNull("checkpoint")
        fields.isAtMostOnce = item.flag("at_most_once") ?? false
        fields.newJobs = try item.object("post").map(newJobs) ?? []
        fields.returnsJob = item.string("return").map(Spelling.word) == "job"
        if action == .record { fields.recording = try recording(in: item) }
        if action == .continue {
            fields.json = item.json("details")
            fields.recording.unread = item.strings("unread")
        }
        if action == .continue { fields.recording.recordsErrors = item.flag("strict") ?? false }
        if action == .signal {
            fields.key = item.string("key")
            fields.json = item.jsonUnlessNull("value")
        }
        return fields
    }

    /// A job or an array of jobs that has been checked.
    func newJobs(_ posted: RequestJSON) throws -> [NewJob] {
        guard let value = posted.value else { return [] }
        return try (value.items ?? [value]).map { item in
            let id = JobID.next()
            var job = try NewJobJSON.read(item, of: posted.text, otherwise: id)
            // A repeated request gets another, so it must not count as the caller's.
            if job.id == id { job.generate(id) }
            if isFromLibrary, item.members?.last?.name != "uuid" { job.markIDAsMadeUp() }
            addTrace(to: &job)
            return job
        }
    }

    func addTrace(to job: inout NewJob) {
        if let traceparent, job.traceparent == nil { job.traceparent = traceparent }
    }

    private static let actionOfKey: [(String, OperationFields.Action)] = [
        ("result", .consume), ("post", .consume), ("delay_ms", .abandon), ("failure", .abandon), ("unstarted", .abandon),
        ("reason", .trash),
    ]

    /// Its schema admits no other word.
    private static func action(of item: RequestJSON) -> OperationFields.Action {
        OperationFields.Action(rawValue: Spelling.word(item.string("action") ?? "")) ?? .trash
    }
}
