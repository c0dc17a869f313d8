import BoardRules

/// The requests that record a run's pending steps. The last one ends the claim. All can be repeated.
struct SuspensionPlan: Sendable {
    /// A sleep, a wait for a signal, a race, or the calls of one `callAll`.
    struct Wait: Sendable {
        /// The steps that are not settled.
        var names: [String] = []
        /// The steps among `names` that are not recorded yet.
        var new: [NewStep] = []
        /// The board of the children.
        var board: String?
        var isRace = false
        /// The errors that the handler had got before it asked for the new steps.
        var handled: [String] = []
        /// How many children the call has, the recorded ones included.
        var childCount = 0
        /// The step that says how many children a `callAll` has. It is recorded if they are called in parts.
        var partsMark: NewStep?
    }

    struct Request: Sendable {
        var steps: [NewStep] = []
        /// Nil while the request has no children.
        var childBoard: String?
        var isRace = false
        var handled: [String] = []
        fileprivate var bytes = 0
    }

    private(set) var requests = [Request()]
    let wait: StepWait
    private var waits: [Wait] = []
    private var marks: [NewStep] = []

    /// For steps that are recorded already.
    init(_ wait: StepWait) { self.wait = wait }

    /// - Parameter marks: what the job must record with the first new step, or before it.
    init(_ waits: [Wait], marks: [NewStep] = [], isPartial: Bool = false) {
        let limits = BoardLimits()
        // The next run waits for whatever is left out. Of several waits, each may be the first that can go on, and none but a
        // race can before its last step is settled.
        let needsAll = waits.count == 1 && !waits[0].isRace
        let names: [String] = waits.flatMap { needsAll || $0.isRace ? $0.names : Array($0.names.suffix(1)) }
        wait = StepWait(Array(names.suffix(limits.stepsAtOnce)), needsAll: needsAll)
        self.waits = waits
        self.marks = marks
        for wait in waits where !wait.new.isEmpty {
            if wait.isRace {
                if requests[0].steps.isEmpty { requests = [] }
                let hasChildren = wait.new.contains { $0.child != nil }
                requests.append(Request(steps: wait.new, childBoard: hasChildren ? wait.board : nil, isRace: true))
            } else {
                for step in wait.new { add(step, on: wait.board, limits) }
            }
        }
        let new = waits.filter { !$0.new.isEmpty }
        let parts: [NewStep] = isPartial || requests.count > 1 ? new.compactMap(\.partsMark) : []
        let bytes: Int = marks.reduce(requests[0].bytes) { $0 + $1.value.count }
        if parts.isEmpty, !requests[0].isRace, requests[0].steps.count + marks.count <= limits.stepsAtOnce,
            bytes <= limits.postBytes
        {
            // A restore from one of the children then drops their fingerprints too.
            let isOfCalls = { (mark: NewStep) -> Bool in Replay.Mark.calls.begins(mark.name) }
            requests[0].steps = marks.filter { !isOfCalls($0) } + requests[0].steps + marks.filter(isOfCalls)
        } else if !(parts + marks).isEmpty {
            requests.insert(Request(steps: parts + marks), at: 0)
        }
        requests[0].handled = Array(Set(new.flatMap(\.handled)).sorted().prefix(limits.stepsAtOnce))
    }

    /// The name of a list's `partsMark`. Every release takes it for an internal step.
    static func mark(ofParts list: String) -> String { "$retry#parts:\(JobStep.digest(ofName: list))" }

    var children: [NewJob] { requests.flatMap { $0.steps.compactMap(\.child) } }

    /// The plan with the first half of its new children, so that a fan-out passes a smaller quota in parts. The next run calls
    /// the others. Nil if there is at most one. A race can't be divided.
    var halved: SuspensionPlan? {
        let names: [String] = waits.filter { !$0.isRace }.flatMap { wait in wait.new.filter { $0.child != nil }.map(\.name) }
        guard names.count > 1 else { return nil }
        let later = Set(names[(names.count / 2)...])
        let parts = waits.map { (wait: Wait) -> Wait in
            var part = wait
            part.names.removeAll(where: later.contains)
            part.new.removeAll { later.contains($0.name) }
            return part
        }
        return SuspensionPlan(parts.filter { !$0.names.isEmpty }, marks: marks, isPartial: true)
    }

    private mutating func add(_ step: NewStep, on board: String?, _ limits: BoardLimits) {
        let bytes: Int = step.child?.textBytes ?? 0
        var last = requests.count - 1
        let hasOtherBoard = board != nil && requests[last].childBoard != nil && requests[last].childBoard != board
        let isFull = requests[last].steps.count == limits.stepsAtOnce || requests[last].bytes + bytes > limits.postBytes
        if hasOtherBoard || isFull || requests[last].isRace {
            requests.append(Request())
            last += 1
        }
        requests[last].steps.append(step)
        requests[last].bytes += bytes
        if let board { requests[last].childBoard = board }
    }
}
