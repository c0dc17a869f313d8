public import BoardRules
import WireFormat

// What is set for whole boards. Each change is durable on a majority of the cluster's disks before the call returns.
extension JobboardClient {
    /// A board with its counters, its pauses and its settings.
    /// - Parameter board: nil for the client's board.
    /// - Throws: `not_found`.
    public func boardStatus(
        _ board: String? = nil, consistency: ReadConsistency = .linearizable, timeout: Duration? = nil
    ) async throws(JobboardError) -> BoardStatus {
        guard case .board(let status) = try await read(.board(board ?? self.board), consistency, timeout) else {
            throw .unexpectedResponse
        }
        return status
    }

    /// Stops claims, posts or both on a board until it is resumed. Jobs that are claimed already go on, claims that wait for a
    /// job keep waiting, and follow-up jobs of a consume are let through.
    ///
    /// What an earlier pause of the same board or name stops stays stopped; the later end wins.
    /// - Parameters:
    ///   - flow: what to stop.
    ///   - name: only jobs of this name; nil for the whole board. At most 64 names can be paused on a board.
    ///   - reason: shown to people, and in the errors of refused posts and claims; at most 1 KiB.
    ///   - until: when the pause ends by itself.
    ///   - length: the same as a duration; not together with `until`.
    ///   - board: nil for the client's board.
    /// - Throws: `not_found`, `invalid_argument`, `too_large`, `overloaded`.
    public func pause(
        _ flow: BoardFlow = .claims, name: String? = nil, reason: String? = nil, until: JobTimestamp? = nil,
        for length: Duration? = nil, board: String? = nil, timeout: Duration? = nil
    ) async throws(JobboardError) {
        try await carryOut(
            .pause(
                PauseRequest(
                    board: board ?? self.board, flow: flow, name: name, reason: reason, until: until,
                    milliseconds: length?.clampedMilliseconds)),
            timeout: timeout)
    }

    /// Ends a pause. Claims that waited meanwhile get their jobs at once. Nothing happens if nothing was paused.
    /// - Parameters:
    ///   - flow: what can go on.
    ///   - name: the name that was paused; nil for the pause of the whole board.
    ///   - board: nil for the client's board.
    /// - Throws: `not_found`.
    public func resume(
        _ flow: BoardFlow = [.posts, .claims], name: String? = nil, board: String? = nil, timeout: Duration? = nil
    ) async throws(JobboardError) {
        try await carryOut(.resume(board: board ?? self.board, name: name, flow), timeout: timeout)
    }

    /// Changes the settings of a board, which is created if it does not exist, and stays while it has settings.
    /// - Parameters:
    ///   - settings: what is nil stays as it is.
    ///   - resets: true if what is nil goes back to the cluster's default.
    ///   - board: nil for the client's board.
    /// - Throws: `invalid_argument`; `overloaded` if the cluster can't remember as much for all boards, or too many have
    /// settings.
    public func configure(
        _ settings: BoardSettings, resets: Bool = false, board: String? = nil, timeout: Duration? = nil
    ) async throws(JobboardError) {
        try await carryOut(.configure(board: board ?? self.board, settings, resets: resets), timeout: timeout)
    }

    private func carryOut(_ command: Command, timeout: Duration?) async throws(JobboardError) {
        guard case .done = try await outcome(of: command, timeout: timeout) else { throw .unexpectedResponse }
    }

    /// The status of a board, or an empty one: a board without jobs goes away with its last pause or setting.
    package func boardStatusOrEmpty(_ board: String? = nil) async throws(JobboardError) -> BoardStatus {
        do {
            return try await boardStatus(board)
        } catch {
            guard error.code == .notFound else { throw error }
            return BoardStatus(summary: BoardsPage.Board(name: board ?? self.board), pauses: [], settings: BoardSettings())
        }
    }
}
