/// A job in an order by position: that in which jobs are claimed, or that in which they are listed.
struct OrderedJob: Sendable, Comparable {
    /// In halves, so that an entry takes 12 bytes instead of 16.
    private let high, low: UInt32
    let slot: Slot

    init(position: UInt64, slot: Slot) {
        high = UInt32(truncatingIfNeeded: position >> 32)
        low = UInt32(truncatingIfNeeded: position)
        self.slot = slot
    }

    var position: UInt64 { UInt64(high) << 32 | UInt64(low) }

    static func < (left: OrderedJob, right: OrderedJob) -> Bool { left.position < right.position }
    static func == (left: OrderedJob, right: OrderedJob) -> Bool { left.position == right.position }
}

typealias JobOrder = SortedPages<OrderedJob>

extension JobOrder {
    /// The location of the first job after a position.
    func location(after position: UInt64) -> Location { location(after: OrderedJob(position: position, slot: .nowhere)) }
}
