import BoardRules

/// Checks that a job whose claim was made its last is never claimed again without a restore.
struct LastClaimCheck {
    private var marked: Set<UInt64> = []
    /// The fence of each job's latest claim since it was posted or restored.
    private var latest: [JobID: UInt64] = [:]

    mutating func take(_ command: Command, _ outcome: Outcome) {
        guard case .workflow(.atMostOnce) = command, case .changed(let job) = outcome, let fence = job.fence else { return }
        marked.insert(fence)
    }

    mutating func take(_ event: JobEvent) throws(Violation) {
        guard event.board == SimulatedWorkflows.board, let id = event.job else { return }
        if event.kind == .restored || event.kind == .posted { latest[id] = nil }
        guard event.kind == .claimed else { return }
        if let fence = latest[id], marked.contains(fence) {
            throw Violation("event \(event.position) claims job \(id) again, although fence \(fence) was its last claim")
        }
        latest[id] = event.fence
    }
}
