import BoardRules
import Jobboard
import Logging
import NIOCore
import WireFormat

/// What the gateway asks of the cluster: the one place that uses the client library.
///
/// One client follows the leader, for writes, fresh reads and claims that wait. The other keeps to one node, for what any node
/// can answer: stale reads, waits and events.
struct BoardClient: Sendable {
    private(set) var leading: JobboardClient
    private let near: JobboardClient
    /// Writes are made under an idempotency key, so their callers can make them again to get what they missed.
    private(set) var hasKey = false

    init(_ settings: GatewaySettings, on group: any EventLoopGroup, logger: Logger) throws(JobboardError) {
        var configuration = JobboardClient.Configuration(endpoints: try Self.endpoints(settings.nodes))
        configuration.cluster = settings.cluster.isEmpty ? nil : settings.cluster
        configuration.timeouts.call = settings.limits.answerTime
        configuration.limits.bufferedEvents = 256
        leading = try JobboardClient(configuration, logger: logger, eventLoopGroup: group)
        configuration.followsLeader = false
        if let own = settings.own {
            configuration.endpoints = try Self.endpoints([own])
            configuration.learnsNodes = false
        }
        near = try JobboardClient(configuration, logger: logger, eventLoopGroup: group)
    }

    private static func endpoints(_ addresses: [String]) throws(JobboardError) -> [JobboardClient.Endpoint] {
        var endpoints: [JobboardClient.Endpoint] = []
        for address in addresses { endpoints.append(try JobboardClient.Endpoint(parsing: address)) }
        return endpoints
    }

    func shutdown() async {
        await leading.shutdown()
        await near.shutdown()
    }

    // MARK: Writes

    /// The same client, with all writes under an idempotency key. `onReplay`: called when a write gets the answer of an earlier
    /// one.
    func withIdempotencyKey(_ key: String, onReplay: @escaping @Sendable () -> Void) -> BoardClient {
        var client = self
        client.leading = JobboardClient(sharing: leading, idempotencyKey: key, onReplay: onReplay)
        client.hasKey = true
        return client
    }

    func post(_ jobs: [NewJob], on board: String) async throws(Problem) -> [(job: Job, duplicate: Bool)] {
        try await Self.ask { try await leading.post(jobs, board: board).map { ($0.job, $0.duplicate) } }
    }

    /// How long a claim lasts.
    enum ClaimLength: Sendable {
        /// As long as its owner extends it. Nil for the job's own lease, or else the board's.
        case lease(Duration?)
        /// As long as the session that owns it.
        case session(SessionToken)
    }

    func claim(_ id: JobID, on board: String, who: String, _ length: ClaimLength) async throws(Problem) -> Job {
        try await Self.ask {
            switch length {
            case .lease(let lease): return try await leading.claim(id, worker: who, lease: lease, board: board)
            case .session(let token):
                return try await leading.claim(id, worker: who, session: Self.session(token), board: board)
            }
        }
    }

    /// When the task is cancelled, what was claimed meanwhile is given back, unless there is an idempotency key.
    func claimNext(
        on board: String, who: String, count: Int, wait: Duration, _ length: ClaimLength, priorities: JobPriorities,
        name: String?
    ) async throws(Problem) -> [Job] {
        try await Self.ask {
            do {
                switch length {
                case .lease(let lease):
                    return try await leading.claimNext(
                        worker: who, count: count, wait: wait, lease: lease, priorities: priorities, name: name, board: board)
                case .session(let token):
                    return try await leading.claimNext(
                        worker: who, count: count, wait: wait, session: Self.session(token), priorities: priorities, name: name,
                        board: board)
                }
            } catch let error as JobboardError where error.code == .cancelled && !hasKey {
                // The library can't say whether the claim was made, but gives back what it claimed: it is safe to claim again.
                throw JobboardError(.cancelled, error.message, outcome: .notApplied)
            }
        }
    }

    /// Gives back jobs whose client is gone.
    func giveBack(_ jobs: [Job], who: String) async {
        // In a separate task, which a cancellation does not reach.
        let giving = Task {
            for job in jobs { _ = try? await abandon(job.id, on: job.board, Credential(who: who, fence: job.fence)) }
        }
        await giving.value
    }

    func extend(
        _ id: JobID, on board: String, _ credential: Credential, lease: Duration?, progress: [UInt8]?
    ) async throws(Problem) -> Job {
        try await Self.ask {
            try await leading.extend(
                id, worker: credential.who, fence: credential.fence, lease: lease, progressJSON: progress, board: board)
        }
    }

    func abandon(
        _ id: JobID, on board: String, _ credential: Credential, delay: Duration? = nil, failure: String? = nil
    ) async throws(Problem) -> Job {
        try await Self.ask {
            try await leading.abandon(
                id, worker: credential.who, fence: credential.fence, delay: delay, failure: failure, board: board)
        }
    }

    func consume(
        _ id: JobID, on board: String, _ credential: Credential, result: [UInt8]?, followUps: [NewJob]
    ) async throws(Problem) -> Job {
        try await Self.ask {
            try await leading.consume(
                id, worker: credential.who, fence: credential.fence, resultJSON: result, followUps: followUps, board: board)
        }
    }

    func trash(_ id: JobID, on board: String, _ credential: Credential, reason: String?) async throws(Problem) -> Job {
        try await Self.ask {
            try await leading.trash(id, worker: credential.who, fence: credential.fence, reason: reason, board: board)
        }
    }

    func restore(_ id: JobID, on board: String) async throws(Problem) -> Job {
        try await Self.ask { try await leading.restore(id, board: board) }
    }

    func purge(_ id: JobID, on board: String) async throws(Problem) -> Job {
        try await Self.ask { try await leading.purge(id, board: board) }
    }

    func set(_ id: JobID, on board: String, _ changes: JobChanges) async throws(Problem) -> Job {
        try await Self.ask { try await leading.set(id, changes, board: board) }
    }

    func release(_ id: JobID, on board: String, reason: String, toTrash: Bool) async throws(Problem) -> Job {
        try await Self.ask { try await leading.release(id, reason: reason, toTrash: toTrash, board: board) }
    }

    func pause(_ board: String, _ want: PauseRequest) async throws(Problem) -> BoardStatus {
        try await Self.ask {
            try await leading.pause(
                want.flow, name: want.name, reason: want.reason, until: want.until,
                for: want.milliseconds.map { .milliseconds($0) }, board: board)
            return try await leading.boardStatus(board)
        }
    }

    func resume(_ board: String, name: String?, _ flow: BoardFlow) async throws(Problem) -> BoardStatus {
        try await Self.ask {
            try await leading.resume(flow, name: name, board: board)
            return try await leading.boardStatus(board)
        }
    }

    func configure(_ board: String, _ settings: BoardSettings, resets: Bool) async throws(Problem) -> BoardStatus {
        try await Self.ask {
            try await leading.configure(settings, resets: resets, board: board)
            return try await leading.boardStatus(board)
        }
    }

    func startBulk(_ want: BulkRequest) async throws(Problem) -> BulkOperation {
        try await Self.ask { try await leading.startBulk(want) }
    }

    func cancelBulk(_ id: UInt64) async throws(Problem) -> BulkOperation {
        try await Self.ask { try await leading.cancelBulk(id) }
    }

    /// The name that a caller claims under, and the fence of the claim where it gives one.
    struct Credential: Sendable {
        var who: String
        var fence: UInt64?
    }

    // MARK: Reads

    /// `board`: nil for any. A job on another board is not found.
    func job(_ id: JobID, on board: String?, fresh: Bool) async throws(Problem) -> Job {
        try await Self.ask {
            let (client, consistency) = (reader(fresh), Self.consistency(fresh))
            guard let board else { return try await client.findJob(id, consistency: consistency) }
            return try await client.job(id, board: board, consistency: consistency)
        }
    }

    func history(of id: JobID, on board: String, limit: Int, fresh: Bool) async throws(Problem) -> JobHistory {
        try await Self.ask {
            try await reader(fresh).history(
                of: id, limit: limit, textBytes: 1 << 20, board: board, consistency: Self.consistency(fresh), timeout: nil)
        }
    }

    func explain(_ id: JobID, on board: String) async throws(Problem) -> JobExplanation {
        try await Self.ask { try await leading.explain(id, board: board) }
    }

    func explainClaim(
        on board: String, who: String, priorities: JobPriorities, name: String?
    ) async throws(Problem) -> ClaimExplanation {
        try await Self.ask {
            try await leading.explainClaim(worker: who, priorities: priorities, name: name, board: board)
        }
    }

    func jobs(_ query: JobsQuery, fresh: Bool) async throws(Problem) -> JobsPage {
        try await Self.ask { try await reader(fresh).page(of: query, consistency: Self.consistency(fresh)) }
    }

    func count(on board: String, state: JobState?, fresh: Bool) async throws(Problem) -> Int {
        try await Self.ask {
            try await reader(fresh).count(board: board, state: state, consistency: Self.consistency(fresh))
        }
    }

    func bulkOperations(fresh: Bool) async throws(Problem) -> (operations: [BulkOperation], position: UInt64) {
        try await Self.ask { try await reader(fresh).bulkPage(Self.consistency(fresh)) }
    }

    func bulkOperation(_ id: UInt64, fresh: Bool) async throws(Problem) -> BulkOperation {
        try await Self.ask { try await reader(fresh).bulkOperation(id, consistency: Self.consistency(fresh)) }
    }

    func previewBulk(_ want: BulkRequest, from cursor: BulkPreview.Cursor?) async throws(Problem) -> BulkPreview {
        try await Self.ask { try await leading.previewBulk(want, from: cursor) }
    }

    /// Waits until the job is COMPLETE or TRASHED, or the time is up. Returns the job as it stands then.
    func end(of job: Job, upTo limit: Duration) async throws(Problem) -> Job {
        try await Self.ask {
            if let ended = try await near.finishedJob(job.id, board: job.board, within: limit) { return ended }
            return try await near.job(job.id, board: job.board, consistency: .stale)
        }
    }

    /// - Parameter name: the first board wanted, and the first of the next page in `next`.
    func boards(from name: String, limit: UInt32 = 1000, fresh: Bool) async throws(Problem) -> BoardsPage {
        try await Self.ask { try await reader(fresh).boards(from: name, limit: limit, consistency: Self.consistency(fresh)) }
    }

    func board(_ name: String, fresh: Bool) async throws(Problem) -> BoardStatus {
        try await Self.ask { try await reader(fresh).boardStatus(name, consistency: Self.consistency(fresh)) }
    }

    /// - Parameter address: of the node to ask; nil for the one that the second client keeps to.
    func status(of address: String? = nil, timeout: Duration = .seconds(2)) async throws(Problem) -> NodeStatus {
        try await Self.ask { try await near.status(of: address, timeout: timeout) }
    }

    /// Every event of all boards from a position on; 0 for the oldest event that the node keeps.
    func events(from position: UInt64) -> Events {
        Events(iterator: near.watchAllBoards(from: position).makeAsyncIterator())
    }

    struct Events {
        fileprivate var iterator: JobEventSequence.AsyncIterator

        /// Nil when the task is cancelled.
        mutating func next() async throws(Problem) -> JobEvent? {
            do {
                return try await iterator.next()
            } catch {
                throw Problem(error)
            }
        }
    }

    // MARK: Details

    func reader(_ fresh: Bool) -> JobboardClient { fresh ? leading : near }

    static func consistency(_ fresh: Bool) -> ReadConsistency { fresh ? .linearizable : .stale }

    static func ask<Answer>(_ question: () async throws -> Answer) async throws(Problem) -> Answer {
        do {
            return try await question()
        } catch {
            // The library throws nothing else, but the compiler does not infer a closure's type of error.
            throw Problem(error as? JobboardError ?? JobboardError(.internal, "\(error)"))
        }
    }
}

extension Problem {
    init(_ error: JobboardError) {
        if error.code == .cancelled || error.code == .closed {
            // The client is gone, or the node ends.
            self = .shuttingDown
        } else {
            let code = error.code.rawValue
            self.init(ErrorCode.find(code) == nil ? "internal" : code, error.message)
        }
        outcome = error.outcome.name
        (owner, fence, leaseUntil) = (error.owner, error.fence, error.leaseUntil)
        (reason, oldest) = (error.reason?.rawValue, error.oldest)
    }
}
