/// A walk through one order, for merging several of them.
struct JobWalk {
    private let order: JobOrder
    private var location: JobOrder.Location
    private var next: OrderedJob?

    init(_ order: JobOrder, after position: UInt64, wanted: Bool) {
        self.order = order
        location = order.location(after: position)
        next = wanted ? order.element(from: &location) : nil
    }

    /// The position of the next job; `.max` at the end.
    var position: UInt64 { next?.position ?? .max }

    /// Returns the next job and moves past it.
    mutating func take() -> OrderedJob? {
        guard let job = next else { return nil }
        location.moveOn()
        next = order.element(from: &location)
        return job
    }
}
