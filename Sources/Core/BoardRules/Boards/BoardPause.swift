/// A pause of a board, or of the jobs of one name on it.
public struct BoardPause: Sendable, Equatable {
    /// The name of the jobs that are paused; nil for the whole board.
    public let name: String?
    /// What is stopped.
    public let flow: BoardFlow
    /// Why, for people.
    public let reason: String?
    /// When the board was paused last.
    public let since: JobTimestamp
    /// When the pause ends by itself; nil if it lasts until the board is resumed.
    public let until: JobTimestamp?
    /// The position of the PAUSED event, which identifies the pause's timer.
    package let position: UInt64

    package init(name: String?, flow: BoardFlow, reason: String?, since: JobTimestamp, until: JobTimestamp?, position: UInt64) {
        self.name = name
        self.flow = flow
        self.reason = reason
        self.since = since
        self.until = until
        self.position = position
    }

    /// The accounted size in bytes.
    package var cost: Int { StateCost.pause + (name?.utf8.count ?? 0) + (reason?.utf8.count ?? 0) }

    /// The pause of the whole board comes first, then the others by name.
    package static func areInOrder(_ left: BoardPause, _ right: BoardPause) -> Bool {
        guard let name = right.name, left.name != name else { return false }
        return left.name.map { $0 < name } ?? true
    }
}
