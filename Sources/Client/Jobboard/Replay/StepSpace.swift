import BoardRules

/// What counts towards the limits of a job's steps. Space is reserved before a step runs, so that its work is not done in vain.
struct StepSpace: Sendable {
    private(set) var count: Int
    private(set) var bytes: Int

    /// The size of a step without a value, such as the mark of a result that can't be stored.
    static func bytes(ofMark name: String) -> Int { StateCost.step + name.utf8.count }

    func check(count more: Int, bytes moreBytes: Int, for step: String) throws(Replay.Refusal) {
        guard count + more <= Replay.limits.steps, bytes + moreBytes <= Replay.limits.stepBytes else { throw .full(step: step) }
    }

    mutating func reserve(count: Int, bytes: Int, for step: String) throws(Replay.Refusal) {
        try check(count: count, bytes: bytes, for: step)
        add(count: count, bytes: bytes)
    }

    /// Negative numbers free space.
    mutating func add(count: Int, bytes: Int) {
        self.count += count
        self.bytes += bytes
    }
}
