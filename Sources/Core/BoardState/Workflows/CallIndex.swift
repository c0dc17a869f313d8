/// Finds the callers of a job, and its children. It follows from the jobs' records.
struct CallIndex: Sendable {
    /// From one job to another, by their posting positions.
    struct Edge: Sendable, Comparable {
        let from: UInt64
        var to: UInt64 = 0
        /// The offset of the caller's step, if the edge leads to a caller.
        var step = 0
        /// Of the job that it leads to.
        var slot = Slot.nowhere

        static func < (left: Edge, right: Edge) -> Bool {
            // Slots decide only in a damaged snapshot, which must be refused and not trap.
            (left.from, left.to, left.step, left.slot) < (right.from, right.to, right.step, right.slot)
        }
    }

    /// From a child to the steps that its end will settle.
    private var pending = SortedPages<Edge>()
    /// From a complete child to the steps that refer to its result.
    private var references = SortedPages<Edge>()
    /// From a child to the steps that a restore may call it by again.
    private var retries = SortedPages<Edge>()
    /// From a caller to its children on boards that are not detached.
    private var children = SortedPages<Edge>()

    var hasPending: Bool { !pending.isEmpty }

    func pendingCalls(of child: UInt64) -> some Sequence<Edge> { Self.edges(of: child, in: pending) }

    func isCalled(_ child: UInt64, by caller: UInt64) -> Edge? {
        Self.first(of: child, after: caller - 1, in: pending).flatMap { $0.to == caller ? $0 : nil }
    }

    /// One of the callers whose steps refer to a child's result.
    func referrer(to child: UInt64) -> Slot? { references.isEmpty ? nil : Self.first(of: child, after: 0, in: references)?.slot }

    /// One of the callers that have not got a child's result, and may ask for it again.
    func retrier(of child: UInt64) -> Slot? { retries.isEmpty ? nil : Self.first(of: child, after: 0, in: retries)?.slot }

    func child(of caller: UInt64, after position: UInt64) -> Edge? { Self.first(of: caller, after: position, in: children) }

    /// Adds the edge of a job's step, or removes it. Most steps have none.
    mutating func list(_ step: JobStep, at offset: Int, of job: JobRecord, in slot: Slot, _ isListed: Bool) {
        guard let child = step.child, step.state != .done || step.isReferenced else { return }
        let edge = Edge(from: child.position, to: job.position, step: offset, slot: slot)
        switch step.state {
        case .pending: Self.set(edge, isListed, in: &pending)
        case .done: Self.set(edge, isListed, in: &references)
        default: Self.set(edge, isListed, in: &retries)
        }
    }

    /// Adds the edge to a job from its caller, or removes it.
    mutating func list(child job: JobRecord, in slot: Slot, _ isListed: Bool) {
        guard let caller = job.workflow?.values.caller, !caller.isDetached else { return }
        Self.set(Edge(from: caller.link.position, to: job.position, slot: slot), isListed, in: &children)
    }

    func isEqual(to other: CallIndex) -> Bool {
        pending.all == other.pending.all && references.all == other.references.all && children.all == other.children.all
            && retries.all == other.retries.all
    }

    private static func set(_ edge: Edge, _ isListed: Bool, in edges: inout SortedPages<Edge>) {
        if isListed { edges.insert(edge) } else { edges.remove(edge) }
    }

    private static func first(of job: UInt64, after position: UInt64, in edges: SortedPages<Edge>) -> Edge? {
        var location = edges.location(after: Edge(from: job, to: position, step: .max))
        return edges.element(from: &location).flatMap { $0.from == job ? $0 : nil }
    }

    private static func edges(of job: UInt64, in edges: SortedPages<Edge>) -> some Sequence<Edge> {
        edges.elements(from: edges.location(after: Edge(from: job))).lazy.prefix { $0.from == job }
    }
}
