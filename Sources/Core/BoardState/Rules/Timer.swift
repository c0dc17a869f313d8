/// A deadline of a job, a session or a board. All timers are in one list, ordered by log time. Each is removed together with
/// its deadline.
struct Timer: Sendable, Comparable {
    /// Timers with the same deadline fire in this order.
    enum Kind: UInt8, Sendable {
        case lease = 0
        case delay = 1
        case expiry = 2
        case session = 3
        /// The end of a board's pause.
        case pause = 4
        /// A board forgets complete jobs.
        case memory = 5
        /// A board looks for jobs that have been in the trash for too long.
        case trash = 6
        /// A key is free again.
        case key = 7
        /// A group may claim again, or has paid for its claims.
        case group = 8
        /// A claim has reached its job's `max_run`.
        case run = 9
    }

    /// In milliseconds of log time.
    let deadline: Int64
    /// Identifies the owner permanently: the job's posting position, the session's id, or the position of the event with which
    /// a pause or a board's policy began.
    let position: UInt64
    /// The slot of the owner, or the index of the board.
    let slot: Int32
    let kind: Kind

    static func < (left: Timer, right: Timer) -> Bool {
        if left.deadline != right.deadline { return left.deadline < right.deadline }
        return (left.kind.rawValue, left.position) < (right.kind.rawValue, right.position)
    }
}
