/// What people have set for one board: its pauses and settings. Most boards have none, and are spared every look at it.
///
/// Immutable, like `RareFields`: `BoardMachine.changePolicy` makes a new instance.
final class BoardPolicy: Sendable {
    struct Values: Sendable {
        /// That of the whole board first, then the others by name.
        var pauses: [BoardPause] = []
        var settings = BoardSettings()
        var groups = GroupRules()
        /// The board remembers its complete jobs apart from those of other boards. It does so from the first settings for them
        /// on until it is dropped.
        var hasOwnMemory = false
        /// The position of the event with which the board got its policy. It identifies the board's timers.
        var position: UInt64

        /// Whether the board must stay although it has no jobs.
        var keepsBoard: Bool { !pauses.isEmpty || settings != BoardSettings() || !groups.isEmpty }
        var isEmpty: Bool { !keepsBoard && !hasOwnMemory }
    }

    let values: Values
    /// What a pause of the whole board stops.
    let stopped: BoardFlow
    /// The names whose jobs are not given out.
    let unclaimableNames: Set<String>

    init(_ values: Values) {
        self.values = values
        stopped = values.pauses.first { $0.name == nil }?.flow ?? []
        unclaimableNames = Set(values.pauses.filter { $0.flow.contains(.claims) }.compactMap(\.name))
    }

    var settings: BoardSettings { values.settings }

    /// Whether a claim for jobs of this name, or of any if it is nil, can't get one.
    func stopsClaims(of name: String?) -> Bool {
        stopped.contains(.claims) || name.map { unclaimableNames.contains($0) } ?? false
    }

    /// The pause that stops jobs of this name; nil if there is none.
    func pause(of flow: BoardFlow, _ name: String) -> BoardPause? {
        values.pauses.first { $0.flow.contains(flow) && ($0.name == nil || $0.name == name) }
    }

    /// The accounted size in bytes.
    var cost: Int { values.pauses.reduce(StateCost.policy + values.groups.count * StateCost.groupRule) { $0 + $1.cost } }
}

/// The sums over the policies of all boards.
struct PolicyTotals: Sendable, Equatable {
    /// How many boards have a policy.
    var boards = 0
    /// Their accounted size.
    var bytes = 0
    /// How many complete jobs the boards with a memory of their own may remember together, and of what size.
    var memory = CompletedLimits()

    /// `sign`: 1 for a policy that is added, -1 for one that is removed.
    mutating func count(_ policy: BoardPolicy, _ sign: Int, _ limits: BoardLimits) {
        boards += sign
        bytes += sign * policy.cost
        guard policy.values.hasOwnMemory else { return }
        let own = limits.memory(of: policy.settings)
        memory.jobs += sign * own.jobs
        memory.bytes += sign * own.bytes
    }
}

/// How many complete jobs are remembered, and of what size.
struct CompletedLimits: Sendable, Equatable {
    var jobs = 0
    var bytes = 0
}

extension BoardLimits {
    /// The limits of all boards without a memory of their own together.
    var sharedRetention: CompletedLimits { CompletedLimits(jobs: completedJobs, bytes: completedBytes) }

    /// The limits of a board that has a memory of its own.
    func memory(of settings: BoardSettings) -> CompletedLimits {
        let jobs = Int(settings.completeJobs ?? UInt32(clamping: completedJobs))
        // A few jobs are remembered whatever their size.
        let usual = settings.completeJobs == nil ? max(ownBytes, 1024 * jobs) : max(oldJSONBytes + 1024, 1024 * jobs)
        return CompletedLimits(jobs: jobs, bytes: settings.completeBytes.map { Int(clamping: $0) } ?? usual)
    }
}
