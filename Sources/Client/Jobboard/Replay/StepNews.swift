import BoardRules

/// What a run has learned about its job's waits and children since the claim.
struct StepNews: Sendable {
    private(set) var steps: [[UInt8]: JobStep] = [:]
    /// The signals that the claim has shown, and that no wait is known to have taken.
    private(set) var inbox: [JobSignal]
    /// All steps up to this order are known.
    var lastOrder: UInt32

    init(_ values: JobWorkflow.Values) {
        inbox = values.inbox
        lastOrder = values.steps.lastOrder
    }

    /// Returns the signal that the step has taken from `inbox`, if that is news.
    @discardableResult
    mutating func learn(_ step: JobStep) -> JobSignal? {
        let key = Array(step.name.utf8)
        // Answers may overtake each other.
        guard step.kind != .value, step.state != .reopened, steps[key]?.state ?? .pending == .pending else { return nil }
        steps[key] = step
        guard step.state == .done, let name = step.signal else { return nil }
        return inbox.firstIndex { $0.name.hasSameBytes(as: name) }.map { inbox.remove(at: $0) }
    }
}
