import BoardRules
import Jobboard
import Logging
import NIOCore
import WireFormat

/// The gateway's two clients of the cluster. Routes call them directly.
struct BoardClient: Sendable {
    /// How long a node may take to report its status.
    static let statusTimeout = Duration.seconds(2)

    /// Follows the leader: for writes, linearizable reads and claims that wait.
    private(set) var leading: JobboardClient
    /// Stays with one node: for stale reads, waits and events, which any node can serve.
    private(set) var near: JobboardClient
    /// Like `leading`, but always with the gateway's own credentials.
    let own: JobboardClient
    /// Writes are made under an idempotency key, so a caller that misses the response can repeat the request.
    private(set) var hasKey = false

    init(_ settings: GatewaySettings, on group: any EventLoopGroup, logger: Logger) throws(JobboardError) {
        var configuration = JobboardClient.Configuration(endpoints: try Self.endpoints(settings.nodes))
        configuration.cluster = settings.cluster.isEmpty ? nil : settings.cluster
        configuration.timeouts.call = settings.limits.answerTime
        configuration.limits.bufferedEvents = 256
        configuration.host = .gateway
        configuration.tls = settings.security.nodes
        configuration.token = settings.security.token
        if let connect = settings.local.connect {
            let own = try Self.endpoints([settings.own, settings.local.address].compactMap(\.self)).map(\.description)
            configuration.shortcut = { own.contains($0) ? connect() : nil }
        }
        var staying = configuration
        staying.followsLeader = false
        if let node = settings.local.address ?? settings.own {
            staying.endpoints = try Self.endpoints([node])
            staying.learnsNodes = false
        }
        let near = try JobboardClient(staying, logger: logger, eventLoopGroup: group)
        // On its own, the gateway goes by the client that is never idle.
        configuration.homeHistory = settings.local.history ?? { near.knownHistory?.history }
        own = try JobboardClient(configuration, logger: logger, eventLoopGroup: group)
        leading = JobboardClient(sharing: own, stepSupport: .checkpoint)
        self.near = near
    }

    /// Throws unless the gateway belongs to the cluster that a caller has used so far.
    func checkHistory(_ text: String) async throws(Problem) {
        guard text != own.knownHistory?.text, let expected = ClusterHistory(text) else { return }
        // A node names its history when the client connects.
        if own.knownHistory == nil { _ = try? await own.status(timeout: Self.statusTimeout) }
        guard let history = own.knownHistory?.history else {
            throw Problem("unavailable", "this node does not know its cluster's history yet")
        }
        guard !expected.admits(history) else { return }
        var problem = Problem("unavailable", "this node belongs to another cluster than the one in Jobboard-Cluster")
        problem.reason = "other_cluster"
        throw problem
    }

    private static func endpoints(_ addresses: [String]) throws(JobboardError) -> [JobboardClient.Endpoint] {
        var endpoints: [JobboardClient.Endpoint] = []
        for address in addresses { endpoints.append(try JobboardClient.Endpoint(parsing: address)) }
        return endpoints
    }

    func shutdown() async {
        await own.shutdown()
        await near.shutdown()
    }

    /// The same clients, with all calls made in the caller's name.
    func acting(for caller: Caller) -> BoardClient {
        var client = self
        client.leading = JobboardClient(sharing: leading, for: caller)
        client.near = JobboardClient(sharing: near, for: caller)
        return client
    }

    // MARK: Writes

    /// The same client, for a worker that knows steps. It must come before `withIdempotencyKey`.
    func withStepSupport(_ stepSupport: StepSupport) -> BoardClient {
        var client = self
        client.leading = JobboardClient(sharing: leading, stepSupport: stepSupport)
        return client
    }

    /// The same client, with all writes under an idempotency key. `onReplay`: called when a write gets the answer of an earlier
    /// one.
    func withIdempotencyKey(_ key: String, onReplay: @escaping @Sendable () -> Void) -> BoardClient {
        var client = self
        client.leading = JobboardClient(sharing: leading, idempotencyKey: key, onReplay: onReplay)
        client.hasKey = true
        return client
    }

    /// How long a claim lasts.
    enum ClaimLength: Sendable {
        /// As long as its owner extends it. Nil for the job's own lease, or else the board's.
        case lease(Duration?)
        /// As long as the session that owns it.
        case session(JobSession)
    }

    /// If the task is cancelled, jobs claimed meanwhile are abandoned, unless there is an idempotency key.
    func claimNext(_ want: ClaimNext, wait: Duration) async throws(JobboardError) -> [Job] {
        do throws(JobboardError) {
            return try await leading.claimNext(want, wait: wait)
        } catch {
            guard error.code == .cancelled, !hasKey else { throw error }
            // The library can't tell whether the claim was made, but abandons what it claimed: it is safe to claim again.
            throw JobboardError(.cancelled, error.message, outcome: .notApplied)
        }
    }

    /// Abandons jobs whose client has disconnected.
    func abandonAll(_ jobs: [Job]) async {
        // In a separate task, so that cancellation does not interrupt it.
        let abandoning = Task {
            for job in jobs {
                _ = try? await leading.abandon(job.id, worker: job.owner ?? "", fence: job.fence, board: job.board)
            }
        }
        await abandoning.value
    }

    // MARK: Reads

    /// The client that serves this kind of read.
    func reader(_ read: RouteResponse.Read) -> JobboardClient { read == .linearizable ? leading : near }

    /// `board`: nil to search all boards.
    func job(_ id: JobID, on board: String?, _ read: RouteResponse.Read) async throws(JobboardError) -> Job {
        guard let board else { return try await reader(read).findJob(id, consistency: read.consistency) }
        return try await reader(read).job(id, board: board, consistency: read.consistency)
    }
}
