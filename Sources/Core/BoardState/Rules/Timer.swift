/// A deadline of a job, a session or a board. All timers are in one list, ordered by log time. Each is removed together with
/// its deadline.
struct Timer: Sendable, Comparable {
    // The raw values are ranks; see `Owner.rank`.
    enum OfJob: UInt8, Sendable {
        case lease = 0
        case delay = 1
        case expiry = 2
        /// A claim has reached its job's `max_run`.
        case run = 9
        /// A sleep ends, or a wait for a signal times out.
        case step = 10
    }

    enum OfBoard: UInt8, Sendable {
        /// The end of a pause.
        case pause = 4
        /// The board forgets complete jobs.
        case memory = 5
        /// The board looks for jobs that have been in the trash for too long.
        case trash = 6
        /// A key is free again.
        case key = 7
        /// A shared rate allows claims again.
        case sharedRate = 11
    }

    enum Owner: Sendable, Equatable {
        case job(Slot, OfJob)
        case session(SessionSlot)
        case board(BoardIndex, OfBoard)
        /// A group may claim again, has paid for its claims, or has reached the end of its pause.
        case group(GroupIndex)

        /// Timers with the same deadline fire in this order.
        var rank: UInt8 {
            switch self {
            case .job(_, let kind): kind.rawValue
            case .session: 3
            case .board(_, let kind): kind.rawValue
            case .group: 8
            }
        }
    }

    /// In milliseconds of log time.
    let deadline: Int64
    /// Identifies the owner permanently: the job's posting position, the session's id, or the position of the event with which
    /// a pause, a shared limit or a board's policy began.
    let position: UInt64
    let owner: Owner

    static func < (left: Timer, right: Timer) -> Bool {
        if left.deadline != right.deadline { return left.deadline < right.deadline }
        return (left.owner.rank, left.position) < (right.owner.rank, right.position)
    }
}
