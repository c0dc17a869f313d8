extension Command {
    /// The operations of an exchange; otherwise the command itself.
    package var operations: [Command] { if case .exchange(let operations) = self { operations } else { [self] } }

    package var operationCount: Int { if case .exchange(let operations) = self { operations.count } else { 1 } }

    /// The maximum length of the texts of a refusal that stands in an exchange.
    package static var refusalBytes: Int { 4096 }

    /// The operation that stands for a refused one, exactly as other nodes will decode it.
    package static func refusing(_ error: JobboardError) -> Command {
        var error = error
        error.stored = nil
        while error.textBytes > refusalBytes, !error.message.isEmpty { error.message.removeLast() }
        return .refuse(error)
    }

    package var isExchange: Bool { if case .exchange = self { true } else { false } }

    /// Whether it can be part of an exchange.
    package var isOperation: Bool {
        switch self {
        case .post, .claim, .claimNext, .extend, .abandon, .abandonUnstarted, .consume, .trash, .refuse: true
        case .workflow(.record), .workflow(.signal), .workflow(.continueWith), .workflow(.atMostOnce): true
        default: false
        }
    }
}

extension NewJob {
    /// Whether the board takes all its fields as they are, so that the poster knows the job from its position and time.
    package var isTakenVerbatim: Bool {
        guard var rest = options?.values else { return true }
        rest.book = nil
        rest.tags = []
        rest.traceparent = nil
        rest.leaseMilliseconds = nil
        rest.failureLimit = nil
        rest.lostClaimLimit = nil
        rest.isFailureLimitDefault = false
        return rest == PostOptions.Values()
    }

    fileprivate var verbatimFields: RareFields? {
        guard options != nil else { return nil }
        var values = RareFields.Values()
        values.book = book
        values.tags = tags
        values.traceparent = traceparent
        values.leaseMilliseconds = leaseMilliseconds
        values.maxFailures = failureLimit
        values.maxLostClaims = lostClaimLimit
        values.isMaxFailuresDefault = isMaxFailuresDefault
        return RareFields(values)
    }
}

extension [NewJob] {
    /// Whether one of them names other jobs to wait for.
    package var haveDependencies: Bool { indices.contains { self[$0].extras?.values.after.isEmpty == false } }
}

extension Outcome {
    /// The outcome that the operation would have had as a single command.
    package func expanded(for operation: Command) -> Outcome {
        guard case .created(let position, let time) = self, case .post(let board, let new) = operation else { return self }
        let jobs = new.indices.map {
            Job(
                id: new[$0].id, board: board, name: new[$0].name, details: new[$0].details, priority: new[$0].priority,
                createdOn: time, position: position &+ UInt64($0), lastModified: time, rare: new[$0].verbatimFields)
        }
        return .posted(jobs, duplicates: jobs.count == 1 ? Self.oneNew : Array(repeating: false, count: jobs.count))
    }

    private static let oneNew = [false]

    /// The jobs that it grants, also in the operations of an exchange.
    package var claimedJobs: [Job] {
        switch self {
        case .claimed(let jobs): jobs
        case .exchanged(let outcomes): outcomes.flatMap(\.claimedJobs)
        default: []
        }
    }
}

extension SessionCommand {
    /// An operation has no numbers of its own.
    package init(operation: Command, key: IdempotencyKey? = nil) {
        self.init(session: 0, sequence: 0, acknowledgedBelow: 0, key: key, command: operation)
    }
}
