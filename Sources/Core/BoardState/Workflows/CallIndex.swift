import Primitives

/// Who waits for whom among the jobs of workflows.
///
/// A job *calls* a child in one of its steps, and only that step records the call. When the child ends, the rules must find the
/// steps that wait for it without a search through all jobs. So this index has the calls in the other direction, and also the
/// children that each job has posted. It follows from the jobs' records, so snapshots leave it out.
struct CallIndex: Sendable {
    /// From one job to another, by their posting positions.
    private struct Edge: Sendable, Comparable {
        let from: UInt64
        var to: UInt64 = 0
        /// The offset of the caller's step, if the edge leads to a caller.
        var step = 0
        /// The slot of the job at `to`.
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

    // MARK: The callers of a job

    var hasPending: Bool { !pending.isEmpty }

    /// The steps that wait for the child, in the order in which their jobs were posted.
    func pendingCalls(of child: JobRecord) -> [(caller: Slot, step: Int)] { pendingEdges(of: child).map { ($0.slot, $0.step) } }

    func pendingCount(of child: JobRecord) -> Int { pendingEdges(of: child).count { _ in true } }

    /// Whether any step waits for the child, even a step of a trashed job.
    func isAwaited(_ child: JobRecord) -> Bool { pendingEdges(of: child).contains { _ in true } }

    func isAwaited(_ child: JobRecord, by caller: Slot) -> Bool { pendingEdges(of: child).contains { $0.slot == caller } }

    /// Whether an unclaimed or claimed job waits for the child.
    func isAwaitedOnBoard(_ child: Slot, in slots: JobSlots) -> Bool {
        pendingEdges(of: slots[child]).contains { slots[$0.slot].isOnBoard }
    }

    /// Whether a child goes on although its poster was trashed: the poster has been restored since, or another job waits for the
    /// child. `poster`: a posting position.
    func outlives(_ child: Slot, poster: UInt64, in slots: JobSlots, format: DataFormat) -> Bool {
        pendingEdges(of: slots[child]).contains { slots[$0.slot].isOnBoard && ($0.to == poster || format.has(.sharedChildren)) }
    }

    /// Whether a cancel of the caller would reach the child: the caller has posted it, has not detached it, and shares it with no
    /// job on a board.
    func isOnlyCalled(_ child: Slot, by caller: Slot, in slots: JobSlots) -> Bool {
        guard let own = slots[child].workflow?.values.caller, own.link.position == slots[caller].position, !own.isDetached
        else { return false }
        return !pendingEdges(of: slots[child]).contains { $0.slot != caller && slots[$0.slot].isOnBoard }
    }

    /// A caller for which a complete child stays in memory: the caller has no copy of the result, or would run the child again
    /// after a restore. `child`: a posting position.
    func caller(thatNeeds child: UInt64, format: DataFormat) -> Slot? {
        if !references.isEmpty, let edge = Self.first(of: child, after: 0, in: references) { return edge.slot }
        guard format.has(.sharedChildren), !retries.isEmpty else { return nil }
        return Self.first(of: child, after: 0, in: retries)?.slot
    }

    // MARK: The children of a job

    /// The first child on a board that the caller has posted after a position, and has not detached.
    func child(of caller: UInt64, after position: UInt64) -> Slot? { Self.first(of: caller, after: position, in: children)?.slot }

    // MARK: Changes

    /// Follows a job's change of state. `old` is nil for a new job, `new` for one that is purged. The steps of a job that is
    /// consumed or purged stay until `forget`.
    mutating func move(_ job: JobRecord, in slot: Slot, from old: JobState?, to new: JobState?) {
        let wasLive = old == .unclaimed || old == .claimed
        let isLive = new == .unclaimed || new == .claimed
        if wasLive != isLive { list(child: job, in: slot, isLive) }
        guard old == nil else { return }
        for (offset, step) in job.steps.enumerated() { add(step, at: offset, of: job, in: slot) }
    }

    mutating func add(_ step: JobStep, at offset: Int, of job: JobRecord, in slot: Slot) {
        list(step, at: offset, of: job, in: slot, true)
    }

    mutating func replace(_ old: JobStep, with new: JobStep, at offset: Int, of job: JobRecord, in slot: Slot) {
        list(old, at: offset, of: job, in: slot, false)
        list(new, at: offset, of: job, in: slot, true)
    }

    /// Removes a step. Returns its child if the step may have kept that child in memory; see `caller(thatNeeds:)`.
    mutating func forget(_ step: JobStep, at offset: Int, of job: JobRecord, in slot: Slot, format: DataFormat) -> JobLink? {
        list(step, at: offset, of: job, in: slot, false)
        return step.isReferenced || step.isLate || step.state != .done && format.has(.sharedChildren) ? step.child : nil
    }

    /// Compares the index with the jobs' records. `jobs`: at least those with a workflow.
    func check(against jobs: [Slot], in slots: JobSlots) throws(BrokenInvariant) {
        var expected = CallIndex()
        for slot in jobs where slots[slot].workflow != nil {
            expected.move(slots[slot], in: slot, from: nil, to: slots[slot].state)
        }
        let isEqual =
            pending.all == expected.pending.all && references.all == expected.references.all
            && children.all == expected.children.all && retries.all == expected.retries.all
        try require(isEqual, "the calls differ from a recount")
    }

    // MARK: Edges

    /// Adds the edge of a job's step, or removes it. Most steps have none.
    private mutating func list(_ step: JobStep, at offset: Int, of job: JobRecord, in slot: Slot, _ isListed: Bool) {
        guard let child = step.child, step.state != .done || step.isReferenced || step.isLate else { return }
        let edge = Edge(from: child.position, to: job.position, step: offset, slot: slot)
        switch step.state {
        case .pending: Self.set(edge, isListed, in: &pending)
        case .done where !step.isLate: Self.set(edge, isListed, in: &references)
        default: Self.set(edge, isListed, in: &retries)
        }
    }

    /// Adds the edge to a job from its caller, or removes it.
    private mutating func list(child job: JobRecord, in slot: Slot, _ isListed: Bool) {
        guard let caller = job.workflow?.values.caller, !caller.isDetached else { return }
        Self.set(Edge(from: caller.link.position, to: job.position, slot: slot), isListed, in: &children)
    }

    private static func set(_ edge: Edge, _ isListed: Bool, in edges: inout SortedPages<Edge>) {
        if isListed { edges.insert(edge) } else { edges.remove(edge) }
    }

    private static func first(of job: UInt64, after position: UInt64, in edges: SortedPages<Edge>) -> Edge? {
        var location = edges.location(after: Edge(from: job, to: position, step: .max))
        return edges.element(from: &location).flatMap { $0.from == job ? $0 : nil }
    }

    private func pendingEdges(of child: JobRecord) -> some Sequence<Edge> {
        let position = child.position
        return pending.elements(from: pending.location(after: Edge(from: position))).lazy.prefix { $0.from == position }
    }
}
