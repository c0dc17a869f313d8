import Jobboard
import BoardRules
import DequeModule
import NIOConcurrencyHelpers
import WireFormat

/// The last hour of the cluster in samples, as the near node saw it; in memory, for the console's charts. Longer ranges are a
/// matter for Prometheus.
final class RecentHour: Sendable {
    static let pause = Duration.seconds(5)
    private static let kept = 720
    /// Boards that are counted one by one; more would make a sample expensive.
    private static let maxBoards = 5000
    /// Schedules take a request for each board, so they are read less often.
    private static let schedulePause = Duration.seconds(30)

    /// The names of a sample's values. The first is the time, in milliseconds since 1970.
    static let series =
        ["at"] + events.map(\.name) + [
            "jobs_ready", "jobs_waiting", "jobs_claimed", "jobs_trashed", "oldest_ready_ms", "commit_p99_ms", "sync_p99_ms",
            "jobs_suspended",
        ]

    /// Events a second.
    private static let events: [(name: String, kinds: [JobEvent.Kind])] = [
        ("posted", [.posted]), ("claimed", [.claimed]), ("consumed", [.consumed]), ("failed", [.failed, .leaseExpired]),
        ("trashed", [.trashed]),
    ]

    private struct State {
        var samples: Deque<[Double?]> = []
        var boards: [BoardsPage.Board] = []
        var vanished = VanishedBoards()
        var commitP99: Double?
        var schedules = ScheduleMetrics()
    }

    private let state = NIOLockedValueBox(State())

    /// The rows of `BoardMetrics` at the last sample.
    var boards: [BoardsPage.Board] { state.withLockedValue { $0.boards } }

    var schedules: ScheduleMetrics { state.withLockedValue { $0.schedules } }

    /// The 99th percentile of commit times in the last seconds, in milliseconds; nil while nothing is committed.
    var commitP99: Double? { state.withLockedValue { $0.commitP99 } }

    /// The samples after a time, in milliseconds since 1970.
    func samples(after time: UInt64) -> [[Double?]] {
        state.withLockedValue { state in state.samples.filter { ($0[0] ?? 0) > Double(time) } }
    }

    /// Takes samples until the task is cancelled.
    func run(_ services: Services) async {
        var before = (counts: services.tail.counts, at: ContinuousClock.now)
        var leader: NodeStatus?
        var schedulesDue = ContinuousClock.now
        while !Task.isCancelled {
            try? await Task.sleep(for: Self.pause)
            let counts = services.tail.counts
            let now = ContinuousClock.now
            let seconds = (now - before.at) / .seconds(1)
            let rates = Self.events.map { event -> Double? in
                event.kinds.reduce(0) { $0 + Double(counts.total($1) - before.counts.total($1)) } / seconds
            }
            before = (counts, now)
            let present = await Self.leader(services)
            let commits = leader.flatMap { last in
                present.flatMap { $0.node == last.node ? $0.commitTimes.since(last.commitTimes) : nil }
            }
            leader = present
            let boards = await Self.boards(services.client)
            add(rates, boards, commits?.p99, services.facts.status)
            guard now >= schedulesDue else { continue }
            schedulesDue = now + Self.schedulePause
            let schedules = await ScheduleMetrics.read(boards ?? [], services.client) ?? ScheduleMetrics()
            state.withLockedValue { $0.schedules = schedules }
        }
    }

    /// The leader's status: only the leader knows how long commits take.
    private static func leader(_ services: Services) async -> NodeStatus? {
        guard let status = services.facts.status, status.role != .leader else { return services.facts.status }
        guard let leader = status.members.first(where: { $0.node == status.leader }) else { return nil }
        return try? await services.client.near.status(of: leader.clientAddress, timeout: .seconds(1))
    }

    private static func boards(_ client: BoardClient) async -> [BoardsPage.Board]? {
        var boards: [BoardsPage.Board] = []
        var next: String? = ""
        while let name = next, boards.count < maxBoards {
            guard let page = try? await client.near.boards(from: name, consistency: .stale) else { return nil }
            boards += page.boards
            next = page.next
        }
        return boards
    }

    /// - Parameters:
    ///   - boards: nil when the node did not answer.
    ///   - commitP99: in microseconds.
    func add(_ rates: [Double?], _ boards: [BoardsPage.Board]?, _ commitP99: UInt64?, _ status: NodeStatus?) {
        let now = Clock.now
        func sum(_ count: (BoardsPage.Board) -> UInt64) -> Double? {
            boards.map { boards in Double(boards.reduce(0) { $0 + count($1) }) }
        }
        let oldest = boards?.compactMap(\.readySince).min().map { Double(max(0, now.milliseconds - $0.milliseconds)) }
        // Jobs that their groups hold back count as waiting.
        func ready(_ board: BoardsPage.Board) -> UInt64 { board.ready - min(board.ready, board.flow.limited) }
        func waiting(_ board: BoardsPage.Board) -> UInt64 {
            let others = board.unclaimed - ready(board)
            return others - min(others, board.flow.suspended)
        }
        let gauges: [Double?] = [
            sum(ready), sum(waiting), sum(\.claimed), sum(\.trashed), oldest ?? boards.map { _ in 0 },
            commitP99.map { Double($0) / 1000 },
            status.map { Double($0.syncP99Microseconds) / 1000 }, sum(\.flow.suspended),
        ]
        let rows = BoardMetrics.rows(boards ?? [])
        state.withLockedValue { state in
            state.boards = rows
            // Only a complete list shows that a board is gone.
            if let boards, boards.count < Self.maxBoards { state.boards += state.vanished.sample(rows, of: boards) }
            state.commitP99 = commitP99.map { Double($0) / 1000 }
            state.samples.append([Double(now.milliseconds)] + rates + gauges)
            if state.samples.count > Self.kept { state.samples.removeFirst() }
        }
    }
}
