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

    /// For steps that are recorded already.
    init(_ wait: StepWait) { self.wait = wait }

    init(_ waits: [Wait]) {
        let limits = BoardLimits()
        // The next run waits for whatever is left out. Of several waits, each may be the first that can go on, and none can
        // before its last step is settled.
        let names: [String] = waits.count == 1 ? waits[0].names : waits.compactMap { $0.names.last }
        wait = StepWait(Array(names.suffix(limits.stepsAtOnce)), needsAll: waits.count == 1)
        for wait in waits {
            for step in wait.new { add(step, on: wait.board, limits) }
        }
    }

    var children: [NewJob] { requests.flatMap { $0.steps.compactMap(\.child) } }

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
