/// A change to all jobs of a board that match a filter.
public struct BulkRequest: Sendable, Equatable {
    /// The board.
    public var board: String
    /// Selects the jobs. If it names no state, all jobs are meant that the action can change.
    public var filter: JobFilter
    /// What happens to them.
    public var action: BulkAction
    /// Who asks for it, for people.
    public var worker: String?
    /// Why; told with the operation, and kept as the `lastFailure` of jobs that it trashes.
    public var reason: String?
    /// For `restore` and `retry`: also restores the jobs that were trashed because of those that it restores.
    public var includesDependants = false
    package var maxJobs: UInt64?
    package var perSecond: UInt32?
    /// For the preview of restores that the client sends itself. No command carries it.
    package var reset: StepReset?

    /// Creates a request for all jobs that match, as fast as the cluster can beside its other work.
    public init(board: String, filter: JobFilter, action: BulkAction) {
        self.board = board
        self.filter = filter
        self.action = action
    }

    /// The maximum number of jobs that are changed, the oldest first; nil for all.
    public var limit: Int? {
        get { maxJobs.map { Int(clamping: $0) } }
        set { maxJobs = newValue.map { UInt64(clamping: $0) } }
    }

    /// The maximum number of jobs that are changed in a second, from 1 to 1,000,000; nil for no limit.
    public var rate: Int? {
        get { perSecond.map(Int.init) }
        set { perSecond = newValue.map { UInt32(clamping: $0) } }
    }
}

extension BulkRequest {
    /// The states that the filter may name.
    private var possibleStates: JobStates {
        switch action {
        case .restore: [.trashed]
        case .retry: [.trashed, .unclaimed]
        case .trash, .set: [.unclaimed]
        case .purge: [.trashed, .complete]
        case .cancel: [.unclaimed, .claimed]
        }
    }

    /// The states of the jobs that are looked at. Unless the filter says otherwise, claimed jobs that would be changed if they
    /// were unclaimed are among them, to be counted as skipped.
    package var states: JobStates {
        guard filter.states.isEmpty else { return filter.states }
        return switch action {
        case .trash, .set: [.unclaimed, .claimed]
        case .purge: [.trashed]
        case .restore, .retry, .cancel: possibleStates
        }
    }

    package var purgesComplete: Bool { action == .purge && states.contains(.complete) }

    /// Whether it also deletes the board's finished jobs from the nodes' disks in format 3, which can't apply a filter there.
    package var purgesDisks: Bool {
        purgesComplete && maxJobs == nil && filter.terms.allSatisfy { $0.field == .state || $0.field == .board }
    }

    /// Why the filter does not fit the board or the action; nil if it does.
    package var refusal: JobboardError? {
        if let refusal = filter.refusalForNodes { return refusal }
        if let named = filter.board, named != board {
            return JobboardError(.invalidArgument, "the filter names board \(named), but the operation is for board \(board)")
        }
        guard !includesDependants || action == .restore || action == .retry else {
            return JobboardError(.invalidArgument, "only 'restore' and 'retry' can include dependants")
        }
        let possible = possibleStates
        guard let wrong = JobState.allCases.first(where: { filter.states.contains($0) && !possible.contains($0) }) else {
            return nil
        }
        let words = JobState.allCases.filter(possible.contains).map(\.name).joined(separator: " or ")
        let hint = wrong == .claimed ? "; a bulk operation never touches claimed ones, which 'release' takes away one by one" : ""
        return JobboardError(
            .invalidArgument, "the filter asks for \(wrong.name) jobs, but '\(action.name)' takes only \(words) ones\(hint)")
    }

    /// The most that an operation, begun at `time`, adds to the size of each job that it changes, in bytes.
    package func growthPerJob(from time: JobTimestamp) -> Int {
        switch action {
        case .restore, .retry, .purge, .cancel: return 0
        case .trash: return reason.map { StateCost.rareFields + $0.utf8.count } ?? 0
        case .set(let changes):
            // A delay that is over takes no field.
            let isPlain = changes.tags == nil && changes.failureLimit == nil && changes.notBefore.map { $0 <= time } ?? true
            return isPlain ? 0 : StateCost.rareFields + tags.textBytes
        }
    }

    /// The tags that it gives to jobs.
    var tags: [String] { if case .set(let changes) = action { changes.tags ?? [] } else { [] } }

    /// The length of its texts in bytes, with 16 for each condition of the filter.
    package var textBytes: Int {
        var bytes = board.utf8.count + (worker?.utf8.count ?? 0) + (reason?.utf8.count ?? 0)
        for term in filter.terms { bytes += 16 + (term.value?.utf8.count ?? 0) }
        return bytes + tags.textBytes
    }
}
