import BoardRules
import WireFormat

/// The direct reader. It throws at anything that is wrong or rare, and the caller then asks the general one.
extension OperationReader {
    /// Which keys each action must have and may have, in the order of `Action.allCases`. Taken from the schemas.
    struct Form: Sendable {
        fileprivate let keys: [(required: UInt64, allowed: UInt64)?]

        static let operation = Form { Schemas.keys(of: $0) }
        static let ending = Form { action in Schemas.endingKeys(of: action).map { Schemas.endedClaim + $0 } }

        private init(_ fields: (OperationFields.Action) -> [Schema.Field]?) {
            keys = OperationFields.Action.allCases.map(fields).map { fields in
                fields.map { (Key.words.set(of: $0.filter(\.isRequired).map(\.name)), Key.words.set(of: $0.map(\.name))) }
            }
        }
    }

    private enum Key: String, CaseIterable {
        case action, uuid, fence, job, board, result, who, jobs, post, count, boards, session, name, priorities, failure, reason
        case unstarted, progress, checkpoint, `return`
        case lease = "lease_ms"
        case inOrder = "in_order"
        case delay = "delay_ms"
        case steps, suspend, value, key, names, first, unhandled, details, unread, strict, handled, hold
        case childBoard = "child_board"
        case atMostOnce = "at_most_once"

        static let all = allCases
        static let words = Vocabulary(all.map(\.rawValue))
        static let posted = words.set(of: ["job", "jobs"])
        static let claimedFrom = words.set(of: ["board", "boards"])
        static let signalled = words.set(of: ["uuid", "key"])
    }

    private static let actions = OperationFields.Action.allCases
    private static let actionWords = Vocabulary(actions.map(\.rawValue))
    private static let priorities = JobPriority.allCases
    private static let priorityWords = Vocabulary(priorities.map(\.name))
    private static let returnWords = Vocabulary(["job"])
    private static let boardKeys = Vocabulary(["board", "weight"])

    func operation(_ cursor: inout JSONCursor, as form: Form) throws -> OperationFields {
        var fields = OperationFields(want: ClaimNext(board: board, who: who))
        fields.want.stepSupport = stepSupport
        var action = 0
        var nulls: UInt64 = 0
        let seen = try cursor.object(Key.words) { cursor, index in
            let key = Key.all[index]
            // As a result, as progress or as details, null is a value.
            if key != .result, key != .progress, key != .details, cursor.takeNull() {
                nulls |= 1 << index
                return
            }
            if key == .action { action = try cursor.word(Self.actionWords) } else { try read(key, &cursor, into: &fields) }
        }
        let given = seen & ~nulls
        fields.action = Self.actions[action]
        guard let keys = form.keys[action], keys.required & ~given == 0, seen & ~keys.allowed == 0,
            fields.action != .post || (given & Key.posted).nonzeroBitCount == 1, given & Key.claimedFrom != Key.claimedFrom,
            fields.action != .signal || (given & Key.signalled).nonzeroBitCount == 1
        else { throw JSONCursor.Unusual() }
        return fields
    }

    private func read(_ key: Key, _ cursor: inout JSONCursor, into fields: inout OperationFields) throws {
        switch key {
        case .action: break
        case .uuid: fields.job = try cursor.uuid()
        case .fence: fields.fence = try cursor.number(Schemas.anyNumber)
        case .board: fields.want.board = try cursor.text(Schemas.board)
        case .who: fields.want.who = try cursor.text(Schemas.name)
        case .job: fields.newJobs = [try newJob(&cursor)]
        case .jobs: fields.newJobs = try newJobs(&cursor, atLeast: 1)
        case .post: fields.newJobs = try newJobs(&cursor, atLeast: 0)
        case .result: fields.json = try cursor.json(atMost: Schemas.limits.jsonBytes)
        case .progress: fields.json = try cursor.json(atMost: Schemas.limits.progressBytes)
        case .checkpoint: fields.checkpoint = try cursor.json(atMost: Schemas.limits.checkpointBytes)
        case .failure, .reason: fields.text = try cursor.text(Schemas.reason)
        case .atMostOnce: fields.isAtMostOnce = try cursor.flag()
        case .unstarted: fields.isUnstarted = try cursor.flag()
        case .delay: fields.delayMilliseconds = try cursor.number(Schemas.delay)
        case .lease: fields.want.leaseMilliseconds = UInt32(clamping: try cursor.number(Schemas.lease))
        case .count: fields.want.count = UInt32(clamping: try cursor.number(Schemas.claimCount))
        case .name: fields.want.name = try cursor.text(Schemas.name)
        case .names: fields.ask(for: try cursor.array(Schemas.claimedNames) { try $0.text(Schemas.name) })
        case .session: fields.want.session = SessionToken(try cursor.text(Schemas.token))?.asKey
        case .priorities:
            fields.want.priorities = JobPriorities(try cursor.array(0...Self.priorities.count, Self.priority))
        case .boards: fields.boards = try cursor.array(Schemas.claimedBoards, Self.weightedBoard)
        case .inOrder: fields.sources.isInOrder = try cursor.flag()
        case .return: fields.returnsJob = try cursor.word(Self.returnWords) == 0
        case .steps: fields.recording.steps = try steps(&cursor)
        case .strict: fields.recording.recordsErrors = try cursor.flag()
        case .handled: fields.recording.handled = try cursor.array(Schemas.newSteps) { try $0.text(Schemas.name) }
        case .hold: fields.recording.hold = try cursor.text(Schemas.reason)
        case .first: fields.recording.isRace = try cursor.flag()
        case .unhandled: fields.recording.unhandled = try cursor.array(Schemas.newSteps) { try $0.text(Schemas.name) }
        case .unread: fields.recording.unread = try cursor.array(Schemas.allSteps) { try $0.text(Schemas.name) }
        case .details: fields.json = try cursor.json(atMost: Schemas.limits.jsonBytes)
        case .suspend: fields.recording.wait = try wait(&cursor)
        case .childBoard: fields.recording.childBoard = try cursor.text(Schemas.board)
        case .value: fields.json = try cursor.json(atMost: Schemas.limits.signalBytes)
        case .key: fields.key = try cursor.text(Schemas.name)
        }
    }

    private static func priority(_ cursor: inout JSONCursor) throws -> JobPriority { priorities[try cursor.word(priorityWords)] }

    private static func weightedBoard(_ cursor: inout JSONCursor) throws -> MultiBoardClaim.Board {
        var board = MultiBoardClaim.Board(name: "", weight: nil)
        _ = try cursor.object(boardKeys) { cursor, index in
            if index == 0 {
                board.name = try cursor.text(Schemas.board)
            } else {
                board.weight = try cursor.number(Schemas.weight)
            }
        }
        guard !board.name.isEmpty else { throw JSONCursor.Unusual() }
        return board
    }

    // MARK: New jobs

    private static let jobKeys = Vocabulary(JobField.inputs.map(\.key))
    private static let requiredJobKeys = jobKeys.set(of: JobField.inputs.filter(\.isRequired).map(\.key))
    /// For each of `JobField.inputs`, the schema of a value that is not null.
    private static let jobSchemas: [Schema] = {
        guard case .named(_, .object(let fields)) = Schemas.newJob else { preconditionFailure("a job is an object") }
        return fields.map { if case .nullable(let schema) = $0.schema { schema } else { $0.schema } }
    }()

    func postDirectly(_ text: [UInt8]) throws -> (jobs: [NewJob], isList: Bool) {
        try JSONCursor.read(text) { $0.isAt("[") ? (try newJobs(&$0, atLeast: 1), true) : ([try newJob(&$0)], false) }
    }

    private func newJobs(_ cursor: inout JSONCursor, atLeast fewest: Int) throws -> [NewJob] {
        try cursor.array(fewest...Schemas.limits.postJobs, newJob)
    }

    /// A job with a rare field goes to the general reader alone, so that it does not slow down its neighbours.
    func newJob(_ cursor: inout JSONCursor) throws -> NewJob {
        var ahead = cursor
        if let job = try? usualJob(&ahead) {
            cursor = ahead
            return job
        }
        let job = try RequestJSON(cursor.copy(), deepest: JSONSyntax.maxDepth + 1, limits: limits).checked(by: Schemas.newJob)
        return try newJobs(job)[0]
    }

    private func usualJob(_ cursor: inout JSONCursor) throws -> NewJob {
        var job = NewJob(id: JobID(high: 0, low: 0), name: "")
        var hasID = false
        var endsWithID = false
        let seen = try cursor.object(Self.jobKeys) { cursor, index in
            let field = JobField.inputs[index]
            endsWithID = false
            if !field.isRequired, cursor.takeNull() { return }
            switch (field.input, Self.jobSchemas[index]) {
            case (.uuid(let store), _):
                store(&job, try cursor.uuid())
                hasID = true
                endsWithID = true
            case (.text(let store), let schema): store(&job, try cursor.text(schema))
            case (.json(let store), .json(let bytes)): store(&job, try cursor.json(atMost: bytes))
            case (.flag(let store), _): store(&job, try cursor.flag())
            case (.priority(let store), _): store(&job, try Self.priority(&cursor))
            case (.uint64(let store), let schema): store(&job, try cursor.number(schema))
            case (.uint32(let store), let schema): store(&job, UInt32(clamping: try cursor.number(schema)))
            case (.texts(let store), .array(let item, let count)): store(&job, try cursor.array(count) { try $0.text(item) })
            default: throw JSONCursor.Unusual()
            }
        }
        guard Self.requiredJobKeys & ~seen == 0 else { throw JSONCursor.Unusual() }
        if !hasID { job.generate(.next()) }
        if isFromLibrary, !endsWithID { job.markIDAsMadeUp() }
        addTrace(to: &job)
        return job
    }
}
