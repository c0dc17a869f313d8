/// Which board to pause, and how.
package struct PauseRequest: Sendable, Equatable {
    package var board: String
    /// What to stop. What is stopped already stays so.
    package var flow: BoardFlow
    /// Only jobs of this name; nil for the whole board.
    package var name: String?
    package var reason: String?
    /// When the pause ends by itself.
    package var until: JobTimestamp?
    /// How long the pause lasts. A request has at most one of this and an end time.
    package var milliseconds: UInt64?

    package init(
        board: String, flow: BoardFlow, name: String? = nil, reason: String? = nil, until: JobTimestamp? = nil,
        milliseconds: UInt64? = nil
    ) {
        self.board = board
        self.flow = flow
        self.name = name
        self.reason = reason
        self.until = until
        self.milliseconds = milliseconds
    }
}
