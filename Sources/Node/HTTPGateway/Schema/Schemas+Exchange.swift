import BoardRules
import WireFormat

/// The schemas of exchanges. An operation has the keys of its single route, and those that the route has in its path.
extension Schemas {
    static let operations = 1...1024
    /// The most new jobs in an exchange.
    static let exchangeJobs = 2 * limits.postJobs
    /// The most steps that an exchange records or waits for.
    static let exchangeSteps = 1 << 17
    static let action = Schema.word(OperationFields.Action.allCases.map(\.rawValue))

    private static let sequence = Schema.object([
        .required("session", token, "From openExchangeSession."),
        .required("number", .number(1...largestNumber), "Counts the session's requests from 1."),
        .optional("acknowledged", anyNumber, "The client has the answers up to this number, or has given up on them."),
        .optional("retry", .bool, "Must be true on every copy of a request but the first."),
    ])

    static let exchangeKeys: [Schema.Field] = [
        .optional("who", name, "The default for the operations."), .optional("board", board, "The default for the operations."),
        .optional("sequence", sequence, "Makes the request safe to repeat: every copy gets the same outcomes."),
    ]

    static func exchange(of operation: Schema) -> Schema {
        .object([.required("operations", .array(operation, count: operations))] + exchangeKeys)
    }

    /// For the document: the keys of all actions in one object, since generated clients handle that best.
    static let anyOperation: Schema = {
        var fields: [Schema.Field] = []
        for field in OperationFields.Action.allCases.flatMap({ keys(of: $0) })
        where !fields.contains(where: { $0.name == field.name }) {
            fields.append(field.isRequired && field.name != "action" ? .optional(field.name, field.schema, field.note) : field)
        }
        return .named("Operation", .object(fields))
    }()

    /// `checksJobs`: false if the jobs of a post are checked separately.
    static func keys(of kind: OperationFields.Action, checksJobs: Bool = true) -> [Schema.Field] {
        let common: [Schema.Field] = [
            .required("action", action, "The other keys are those of the action's own route."), .optional("board", board),
            .optional("who", name),
        ]
        let job = Schema.Field.required("uuid", uuid)
        let returned = Schema.Field.optional("return", .word(["job"]), "Answers with the whole job instead of its state.")
        let held = common + [job, .optional("fence", anyNumber), returned]
        switch kind {
        case .post:
            let any = Schema.json(bytes: .max)
            return common + [
                .optional("job", checksJobs ? newJob : any),
                .optional("jobs", checksJobs ? newJobs : any, "Instead of job: several, which are posted atomically."),
            ]
        case .claim: return common + [job] + length
        case .claimNext: return common + wanted + [.optional("boards", weightedBoards.schema, "Instead of board."), inOrder]
        case .extend, .consume, .abandon, .trash: return held + (endingKeys(of: kind) ?? extending)
        case .record: return held + recording
        case .continue: return held + continuing
        case .signal:
            return common + [.optional("uuid", uuid), .optional("key", name, "Instead of uuid."), returned] + signalling
        }
    }

    /// Nil for an action that ends no claim.
    static func endingKeys(of action: OperationFields.Action) -> [Schema.Field]? {
        switch action {
        case .consume: consuming
        case .abandon: abandoning + [unstarted]
        case .trash: trashing
        case .post, .claim, .claimNext, .extend, .record, .signal, .continue: nil
        }
    }

    // MARK: Answers

    static let followUps = Schema.array(uuid, count: 0...limits.postJobs)

    private static let posted: Schema = {
        guard case .named(_, .object(let fields)) = job else { preconditionFailure("a job is an object") }
        let optional = fields.map { field -> Schema.Field in
            guard field.isRequired, field.name != "uuid" else { return field }
            if case .nullable(let schema) = field.schema { return .optional(field.name, schema, field.note) }
            return .optional(field.name, field.schema, field.note)
        }
        return .named("PostedJob", .object(optional))
    }()

    static let outcome = Schema.named(
        "Outcome",
        .object([
            .optional("error", Problem.jsonSchema, "The operation was refused."),
            .optional(
                "posted", .array(posted, count: 1...limits.postJobs),
                "After a post. A plain new job has only uuid, position and created_on; any other new job lacks its details."),
            .optional("jobs", .array(job, count: 0...Int(limits.claimCount)), "After a claim."),
            .optional("state", state, "After any action but a post or a claim."),
            .optional("follow_ups", followUps), .optional("lease_until", moment),
            .optional("lost_signals", anyNumber, "After a consume: the signals that were still in the job's inbox."),
            .optional("job", job, "Instead of state, if the operation asks for it."),
        ]))

    static let outcomes = Schema.object([
        .required("outcomes", .array(outcome, count: operations), "In the order of the request.")
    ])
}
