import BoardRules

/// The requests that record a run's pending steps. The last one ends the claim. All can be repeated.
struct SuspensionPlan: Sendable {
    /// A sleep, a wait for a signal, or the calls of one `callAll`.
    struct Wait: Sendable {
        /// The steps that are not settled.
        var names: [String] = []
        /// Those of them that are not recorded yet.
        var new: [NewStep] = []
        /// The board of the children.
        var board: String?
    }

    struct Request: Sendable {
        var steps: [NewStep] = []
        /// Nil while it has no children.
        var childBoard: String?
        fileprivate var bytes = 0
    }

    private(set) var requests = [Request()]
    let wait: StepWait
    private var waits: [Wait] = []

    /// For steps that are recorded already.
    init(_ wait: StepWait) { self.wait = wait }

    init(_ waits: [Wait]) {
        let limits = BoardLimits()
        // The next run waits for whatever is left out. Of several waits, each may be the first that can go on, and none can
        // before its last step is settled.
        let names: [String] = waits.count == 1 ? waits[0].names : waits.compactMap { $0.names.last }
        wait = StepWait(Array(names.suffix(limits.stepsAtOnce)), needsAll: waits.count == 1)
        self.waits = waits
        for wait in waits {
            for step in wait.new { add(step, on: wait.board, limits) }
        }
    }

    var children: [NewJob] { requests.flatMap { $0.steps.compactMap(\.child) } }

    /// The plan with the first half of its new children, so that a fan-out passes a smaller quota in parts. The next run calls
    /// the others. Nil if there is at most one.
    var halved: SuspensionPlan? {
        let names: [String] = waits.flatMap { wait in wait.new.filter { $0.child != nil }.map(\.name) }
        guard names.count > 1 else { return nil }
        let later = Set(names[(names.count / 2)...])
        let parts = waits.map { (wait: Wait) -> Wait in
            Wait(
                names: wait.names.filter { !later.contains($0) }, new: wait.new.filter { !later.contains($0.name) },
                board: wait.board)
        }
        return SuspensionPlan(parts.filter { !$0.names.isEmpty })
    }

    private mutating func add(_ step: NewStep, on board: String?, _ limits: BoardLimits) {
        let bytes: Int = step.child?.textBytes ?? 0
        var last = requests.count - 1
        let hasOtherBoard = board != nil && requests[last].childBoard != nil && requests[last].childBoard != board
        if hasOtherBoard || requests[last].steps.count == limits.stepsAtOnce || requests[last].bytes + bytes > limits.postBytes {
            requests.append(Request())
            last += 1
        }
        requests[last].steps.append(step)
        requests[last].bytes += bytes
        if let board { requests[last].childBoard = board }
    }
}
