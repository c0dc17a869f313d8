import NIOConcurrencyHelpers
import NIOCore

/// Paces the writes that keep all nodes busy for a long time. While callers write to other boards, such requests run one at a
/// time, and each is followed by a pause as long as it took. Otherwise every small request would queue behind several.
final class CostlyRequests: Sendable {
    private struct Activity {
        /// Nil for a request whose path names none, which always counts as a different board.
        var board: String?
        var at: NIODeadline
    }

    /// More than the largest single job, so that only batches are paced.
    private static let costlyBytes = 5 << 18
    /// They may build an index of all names on a board.
    private static let costlyOperations = ["pauseBoard", "resumeBoard"]
    /// How long a small request counts, a costly one waits, and its pause lasts at most.
    private static let longestWait = TimeAmount.seconds(1)

    private let turns = Semaphore(limit: 1, maxWaiting: .max)
    /// The last small request, and the last one before it on another board.
    private let recent = NIOLockedValueBox<(last: Activity?, other: Activity?)>((nil, nil))

    /// Whether a write must wait for its turn.
    func mustWait(_ operation: String, on board: String?, bodyBytes: Int, now: NIODeadline) -> Bool {
        let isCostly = bodyBytes > Self.costlyBytes || Self.costlyOperations.contains(operation)
        return recent.withLockedValue { recent in
            guard isCostly else {
                if recent.last?.board != board { recent.other = recent.last }
                recent.last = Activity(board: board, at: now)
                return false
            }
            return [recent.last, recent.other].contains { small in
                small.map { now - $0.at < Self.longestWait && (board == nil || $0.board != board) } ?? false
            }
        }
    }

    /// Returns when the turn began, for `endTurn`; nil if the wait was too long, and the request proceeds without one.
    func awaitTurn() async -> NIODeadline? {
        await turns.acquire(until: .now + Duration(Self.longestWait)) ? .now() : nil
    }

    func endTurn(begunAt start: NIODeadline) {
        let pause = Duration(min(.now() - start, Self.longestWait))
        Task {
            try? await Task.sleep(for: pause)
            turns.release()
        }
    }
}
