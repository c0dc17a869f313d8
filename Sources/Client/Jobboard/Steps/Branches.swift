import BoardRules

/// What a run can tell about its concurrent tasks. A task is known by its address, which a later one may reuse, so all this is
/// only a hint.
struct Branches: Sendable {
    private struct Use: Sendable {
        let task: Int
        var isShared = false
        var isGuessed = false
    }

    static var current: Int { withUnsafeCurrentTask { $0?.hashValue ?? 0 } }

    /// The task that has called the handler.
    var root = 0
    /// Whether another task has asked for a step.
    private(set) var isConcurrent = false
    /// The offset of the last recorded result that the root has passed.
    private(set) var reached = -1
    /// The step that the root has run last, if that has thrown and no wait has followed.
    var failedStep: String?
    /// For each task, the offsets of the claim's steps that it has asked for.
    private(set) var offsets: [Int: [Int]] = [:]
    /// For the other tasks, the step that each has run since its last wait.
    private var lastSteps: [Int: String] = [:]
    private var uses: [Int: Use] = [:]

    mutating func note(_ task: Int) { if task != root { isConcurrent = true } }

    mutating func note(_ task: Int, running step: String, recordedAt offset: Int?) {
        note(task)
        if let offset { offsets[task, default: []].append(offset) }
        if task == root { (reached, failedStep) = (max(reached, offset ?? -1), nil) } else { lastSteps[task] = step }
    }

    mutating func note(_ task: Int, failing step: String) { if task == root { failedStep = step } }

    mutating func note(_ task: Int, waitingAt recorded: [Int]) { offsets[task, default: []] += recorded }

    /// Tells a task's next wait from those of branches that share its code; 0 if nothing does.
    mutating func takeDigest(of task: Int) -> UInt64 {
        note(task)
        return lastSteps.removeValue(forKey: task).map(Self.digest(after:)) ?? 0
    }

    static func digest(after step: String) -> UInt64 {
        var mixer = Mixer()
        mixer.combine(step)
        return mixer.value
    }

    /// Notes a wait, and returns whether it may have been swapped with another task's.
    mutating func isAmbiguous(_ name: String, _ wanted: [NewStep], _ ground: WaitNames.Choice.Ground, in task: Int) -> Bool {
        var hasher = Hasher()
        hasher.combine(name)
        for step in wanted { hasher.combine(step.signal) }
        let byPosition = use(hasher.finalize(), in: task, isGuess: ground == .position)
        for step in wanted {
            if case .after(let length) = step.deadline { hasher.combine(length) }
            if case .at(let time) = step.deadline { hasher.combine(time) }
            hasher.combine(step.digest)
        }
        return use(hasher.finalize(), in: task, isGuess: ground == .time) || byPosition
    }

    private mutating func use(_ key: Int, in task: Int, isGuess: Bool) -> Bool {
        var use = uses[key] ?? Use(task: task)
        (use.isShared, use.isGuessed) = (use.isShared || use.task != task, use.isGuessed || isGuess)
        uses[key] = use
        return use.isShared && use.isGuessed
    }
}
