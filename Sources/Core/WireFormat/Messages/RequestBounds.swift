package import BoardRules

/// The limits for decoding requests. The board's own limits are lower or the same. A request above the board's limits gets an
/// error as its answer; a request above these limits can't be decoded, and the connection is closed.
enum RequestBounds {
    private static let limits = BoardLimits()

    /// The maximum length of a board's, job's or logbook's name, of a key and of a `who`, in bytes. Close to the board's limit,
    /// since the time to hash or compare a text of combining marks grows with the square of its length.
    static let nameBytes = 2 * limits.nameBytes
    static let failureBytes = 2 * limits.failureBytes
    static let tags = 4 * limits.tags
    static let dependencies = 2 * limits.dependencies
    static let rates = 16
    static let emittedValues = 2 * limits.emitValues
    static let claimNames = limits.claimNames
    static let steps = 2 * limits.stepsAtOnce
    static let unreadSteps = 2 * limits.steps
    /// The maximum length of the cursor of a listing, and of that of a watch, which may follow many parts of a cluster one day.
    static let cursorBytes = 255
    static let watchCursorBytes = 4096
    /// The maximum number of conditions in a filter.
    static let filterTerms = 2 * limits.filterTerms
    /// The maximum number of jobs in one post, and of follow-up jobs in one consume.
    static let newJobs = 2 * limits.postJobs
    static let operations = limits.exchangeOperations
    /// The maximum number of commands in one block, which is more than a leader puts into one.
    static let commands = 1 << 15
}

/// The limits for decoding responses, snapshots and messages between nodes.
package enum AnswerBounds {
    private static let limits = BoardLimits()

    package static let jobs = max(Int(limits.pageJobs), limits.postJobs, Int(limits.claimCount))
    package static let operations = limits.exchangeOperations
    static let steps = limits.steps
    /// Also the maximum number of groups, schedules and times in an answer.
    static let boards = Int(limits.pageBoards)
    static let groupRules = limits.groupRules + limits.sharedGroupLimits
    /// The maximum number of pauses of one board.
    package static let pauses = 1 + limits.pausedNames
    /// The maximum number of reasons in an explanation.
    static let reasons = 64
    /// An answer may join the losses of two plans.
    static let lostRanges = 2 * ArchivePlan.maxLosses
    /// The maximum number of events in one frame. Nodes begin a new frame before it gets large enough for more.
    static let events = 1 << 14
    /// The entries of a page of output, and of one job.
    static let outputEntries = limits.jobOutputBytes / StateCost.outputEntry
    /// The maximum number of nodes in a cluster.
    package static let members = 64
    /// The maximum number of budgets in a status.
    static let budgets = 256
    static let bulkOperations = limits.bulkOperations + limits.endedBulkOperations
    /// Leaves room for new kinds.
    static let bulkNotices = 32 * BulkNotice.maxOfKind
    static let sessionClaims = limits.sessionClaims
    static let sessions = Int(limits.pageSessions)
    /// A page ends with the last entity of a session.
    static let entities = Int(limits.pageSessions) + limits.sessionEntities
    /// The maximum number of blocks in one AppendEntries.
    package static let entries = 1 << 15
}

extension ByteReader {
    /// Reads a name in a request, which has at most `RequestBounds.nameBytes`.
    mutating func name() throws(WireError) -> String {
        try string(maximum: RequestBounds.nameBytes)
    }
}

extension Request {
    /// The error for a request that no node would decode; otherwise nil. Clients check it before they send the request, since a
    /// node would close the connection.
    package var refusal: JobboardError? {
        if cursorBytes > cursorLimit { return JobboardError(.invalidArgument, "invalid cursor; use one that a node returned") }
        if let refusal = filter?.refusalForNodes { return refusal }
        if let filter, filter.terms.count > RequestBounds.filterTerms {
            return JobboardError(
                .invalidArgument, "a filter can have at most \(BoardLimits().filterTerms) conditions, not \(filter.terms.count)")
        }
        guard case .write(let call, _) = self else { return Self.refusal(ofNameOf: longestName) }
        return call.command.refusal
    }
}

extension Command {
    /// The error for a command that no node would decode; otherwise nil.
    package var refusal: JobboardError? {
        if case .exchange(let operations) = self { return Self.refusal(of: operations) }
        if case .startBulk(let want) = self, let refusal = want.filter.refusalForNodes { return refusal }
        if case .refuse(let error) = self, error.textBytes > Self.refusalBytes { return error }
        let facts = facts
        if let refusal = Request.refusal(ofNameOf: facts.longestName) { return refusal }
        if facts.newJobs.count > RequestBounds.newJobs {
            return JobboardError(.tooLarge, "a post can have at most \(BoardLimits().postJobs) jobs, not \(facts.newJobs.count)")
        }
        if case .workflow(let command) = self, command.longestList > RequestBounds.steps {
            return JobboardError(
                .invalidArgument, "one request can record or wait for at most \(BoardLimits().stepsAtOnce) steps")
        }
        if case .workflow(let command) = self, command.unreadCount > RequestBounds.unreadSteps {
            return JobboardError(.invalidArgument, "unread can name at most \(BoardLimits().steps) steps")
        }
        if case .workflow(.emit(let want)) = self, want.values.count > RequestBounds.emittedValues {
            return JobboardError(.tooLarge, "one request can emit at most \(BoardLimits().emitValues) values")
        }
        var tags = facts.tags.count
        var dependencies = 0
        for job in facts.newJobs where job.options != nil {
            if let hook = job.onTrash {
                guard hook.workflow == nil else {
                    return JobboardError(.invalidArgument, "on_trash can't have an on_trash of its own")
                }
                if let refusal = Command.post(board: "", jobs: [hook]).refusal { return refusal }
            }
            tags = max(tags, job.tags.count)
            dependencies = max(dependencies, job.extras?.values.after.count ?? 0)
        }
        if tags > RequestBounds.tags {
            return JobboardError(.invalidArgument, "a job can have at most \(BoardLimits().tags) tags")
        }
        if dependencies > RequestBounds.dependencies {
            return JobboardError(.invalidArgument, "after: at most \(BoardLimits().dependencies) jobs; use after_group for more")
        }
        if case .flow(_, .setGroup(_, let policy, _)) = self, policy.rates.count > RequestBounds.rates {
            return JobboardError(.invalidArgument, "rate: a policy can have at most 3 rates")
        }
        guard facts.textBytes > RequestBounds.failureBytes else { return nil }
        return JobboardError(.tooLarge, "a failure message or reason must be at most \(BoardLimits().failureBytes) bytes")
    }

    private static func refusal(of operations: [Command]) -> JobboardError? {
        guard operations.count <= RequestBounds.operations else {
            return JobboardError(.tooLarge, "an exchange can have at most \(RequestBounds.operations) operations")
        }
        var newJobs = 0
        for offset in operations.indices {
            if let refusal = operations[offset].refusal { return refusal }
            newJobs += operations[offset].newJobCount
        }
        guard newJobs > RequestBounds.newJobs else { return nil }
        return JobboardError(.tooLarge, "an exchange can post at most \(RequestBounds.newJobs) jobs, not \(newJobs)")
    }
}

extension Request {
    fileprivate static func refusal(ofNameOf bytes: Int) -> JobboardError? {
        guard bytes > RequestBounds.nameBytes else { return nil }
        return JobboardError(.invalidArgument, "a name must be at most \(BoardLimits().nameBytes) bytes, not \(bytes)")
    }

    private var cursorBytes: Int {
        switch self {
        case .read(.jobs(let query), _): query.cursor?.text.utf8.count ?? 0
        case .watch(_, let cursor, _): cursor?.text.utf8.count ?? 0
        default: 0
        }
    }

    private var cursorLimit: Int {
        if case .watch = self { RequestBounds.watchCursorBytes } else { RequestBounds.cursorBytes }
    }

    private var filter: JobFilter? {
        switch self {
        case .read(.jobs(let query), _): query.filter
        case .watch(_, _, let filter): filter
        case .read(.bulkPreview(let want, _), _): want.filter
        case .write(let call, _): if case .startBulk(let want) = call.command { want.filter } else { nil }
        default: nil
        }
    }

    private var longestName: Int {
        switch self {
        case .read(.jobs(let query), _): max(query.board.utf8.count, query.filter.longestValueBytes)
        case .watch(let board, _, let filter): max(board?.utf8.count ?? 0, filter.longestValueBytes)
        case .read(.explainClaim(let want), _): Command.claimNext(want).facts.longestName
        case .read(.job(let board?, _), _), .read(.owner(let board, _), _), .read(.count(let board, _), _),
            .read(.boards(let board, _), _), .read(.board(let board), _), .read(.entities(let board?, _, _), _),
            .read(.explain(let board, _), _),
            .waitForClaimable(let board, _), .waitForEnd(let board, _, _):
            board.utf8.count
        case .read(.flow(let board, let query), _): max(board.utf8.count, query.longestName)
        case .read(.history(let query), _): query.board.utf8.count
        case .follow(let query, _): max(query.board.utf8.count, query.topic?.utf8.count ?? 0)
        case .waitForAnswer(let board, let request, _): max(board.utf8.count, request.utf8.count)
        case .read(.bulkPreview(let want, _), _):
            max(Command.startBulk(want).facts.longestName, want.reset?.step?.utf8.count ?? 0)
        case .write, .session, .read, .heartbeat, .transferLeadership, .raiseFormat, .changeMembers, .cancel: 0
        }
    }
}

extension WorkflowCommand {
    fileprivate var longestList: Int {
        switch self {
        case .record(let want):
            max(want.steps.count, want.wait?.names.count ?? 0, want.unhandled.count, want.handled.count)
        case .windUp(_, let steps, _, _): steps.count
        case .signal, .restore, .continueWith, .atMostOnce, .send, .emit: 0
        }
    }

    fileprivate var unreadCount: Int {
        switch self {
        case .record(let want): want.unread.count
        case .continueWith(_, _, let unread, _): unread.count
        default: 0
        }
    }
}

extension JobFilter {
    /// The length of the longest text in a condition, in bytes.
    fileprivate var longestValueBytes: Int { longestValue?.utf8.count ?? 0 }
}
