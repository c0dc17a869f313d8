import BoardRules

/// What a run has learned about its job's waits and children since the claim.
struct StepNews: Sendable {
    private(set) var steps: [[UInt8]: JobStep] = [:]
    /// The signals that the claim has shown, and that no wait is known to have taken.
    private(set) var inbox: [JobSignal]
    /// In format 5, all steps up to this order are known.
    var lastOrder: UInt32
    /// Before format 5, steps are read by offset. These are the offsets of the pending ones, and the first unread.
    private(set) var pending: Set<Int>?
    private(set) var end: Int

    init(_ values: JobWorkflow.Values) {
        inbox = values.inbox
        lastOrder = values.steps.lastOrder
        end = values.steps.count
    }

    /// The next range of offsets from `start` on that may have news. The last one has no end.
    mutating func range(from start: Int, claimed: StepList) -> Range<Int> {
        let offsets: Set<Int> =
            pending ?? Set(claimed.indices.filter { claimed[$0].state == .pending || claimed[$0].state == .reopened })
        pending = offsets
        guard let first = offsets.filter({ $0 >= start }).min() else { return max(start, end)..<Int.max }
        var last = first
        while offsets.contains(last + 1) { last += 1 }
        return first..<(last + 1 == end ? Int.max : last + 1)
    }

    /// Returns the signal that the step has taken from `inbox`, if that is news.
    @discardableResult
    mutating func learn(_ step: JobStep, at offset: Int? = nil) -> JobSignal? {
        if let offset {
            end = max(end, offset + 1)
            if step.state == .pending || step.state == .reopened { pending?.insert(offset) } else { pending?.remove(offset) }
        }
        let key = Array(step.name.utf8)
        // Answers may overtake each other.
        guard step.kind != .value, step.state != .reopened, steps[key]?.state ?? .pending == .pending else { return nil }
        steps[key] = step
        guard step.state == .done, let name = step.signal else { return nil }
        return inbox.firstIndex { $0.name.hasSameBytes(as: name) }.map { inbox.remove(at: $0) }
    }
}
