import BoardState

/// When a parked request has waited long enough, in monotonic milliseconds.
struct ParkedDeadline: Comparable, Sendable {
    var deadline: UInt64
    var ticket: UInt64

    static func < (left: ParkedDeadline, right: ParkedDeadline) -> Bool {
        (left.deadline, left.ticket) < (right.deadline, right.ticket)
    }
}

extension SortedPages<ParkedDeadline> {
    func hasDue(at now: UInt64) -> Bool { first.map { $0.deadline <= now } ?? false }
}
