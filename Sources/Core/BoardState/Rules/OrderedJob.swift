/// A job in an order by position: that in which jobs are claimed, or that in which they are listed.
struct OrderedJob: Sendable, Comparable {
    let position: UInt64
    let slot: Int32

    static func < (left: OrderedJob, right: OrderedJob) -> Bool { left.position < right.position }
    static func == (left: OrderedJob, right: OrderedJob) -> Bool { left.position == right.position }
}

typealias JobOrder = SortedPages<OrderedJob>

extension JobOrder {
    /// The location of the first job after a position.
    func location(after position: UInt64) -> Location { location(after: OrderedJob(position: position, slot: 0)) }
}
