import BoardRules

/// What a run knows about the handler's concurrent branches.
///
/// Two branches may both call `waitFor("paid")`, one after `step("order 1")` and one after `step("order 2")`. The digest of that
/// last step is recorded with each wait, so that a later run can tell the two apart. A later branch may get the ID of one that
/// has ended, so all this is only a hint.
struct Branches: Sendable {
    typealias ID = Int

    /// Who has asked for waits that look alike, and whether one of them got its step only by time or position.
    private struct Use: Sendable {
        let branch: ID
        var isShared = false
        var isGuessed = false
    }

    /// The branch that has called the handler.
    var root: ID = 0
    /// Whether another branch has asked for a step.
    private(set) var isConcurrent = false
    /// The offset of the last recorded result that the root has passed.
    private(set) var reached = -1
    /// The step that the root has run last, if that has thrown and no wait has followed.
    var failedStep: String?
    /// For each branch, the offsets of the claim's steps that it has asked for.
    private(set) var offsets: [ID: [Int]] = [:]
    /// The branches that have gone on from a halted wait in this run.
    private(set) var woken: Set<ID> = []
    /// For the other branches, the step that each has run since its last wait.
    private var lastSteps: [ID: String] = [:]
    private var uses: [Int: Use] = [:]

    mutating func note(_ branch: ID) { if branch != root { isConcurrent = true } }

    mutating func note(_ branch: ID, running step: String, recordedAt offset: Int?) {
        note(branch)
        if let offset { offsets[branch, default: []].append(offset) }
        if branch == root {
            reached = max(reached, offset ?? -1)
            failedStep = nil
        } else {
            lastSteps[branch] = step
        }
    }

    mutating func note(_ branch: ID, failing step: String) { if branch == root { failedStep = step } }

    mutating func note(_ branch: ID, waitingAt recorded: [Int]) { offsets[branch, default: []] += recorded }

    mutating func note(waking branch: ID) { woken.insert(branch) }

    /// Tells a branch's next wait from those of branches that share its code; 0 if nothing does.
    mutating func takeDigest(of branch: ID) -> UInt64 {
        note(branch)
        return lastSteps.removeValue(forKey: branch).map(Self.digest(after:)) ?? 0
    }

    static func digest(after step: String) -> UInt64 {
        var mixer = Mixer()
        mixer.combine(step)
        return mixer.value
    }

    /// Notes a wait, and returns whether it may have been swapped with another branch's.
    mutating func isAmbiguous(_ name: String, _ wanted: [NewStep], _ ground: WaitNames.Choice.Ground, in branch: ID) -> Bool {
        var hasher = Hasher()
        hasher.combine(name)
        for step in wanted { hasher.combine(step.signal) }
        let byPosition = use(hasher.finalize(), in: branch, isGuess: ground == .position)
        for step in wanted {
            if case .after(let length) = step.deadline { hasher.combine(length) }
            if case .at(let time) = step.deadline { hasher.combine(time) }
            hasher.combine(step.digest)
        }
        return use(hasher.finalize(), in: branch, isGuess: ground == .time) || byPosition
    }

    private mutating func use(_ key: Int, in branch: ID, isGuess: Bool) -> Bool {
        var use = uses[key] ?? Use(branch: branch)
        if use.branch != branch { use.isShared = true }
        if isGuess { use.isGuessed = true }
        uses[key] = use
        return use.isShared && use.isGuessed
    }
}
