/// What a bulk operation does with each job that its filter selects. Only `cancel` touches jobs that are claimed.
@nonexhaustive public enum BulkAction: Sendable, Equatable {
    /// Puts jobs from the trash back on the board, like `restore` of a single job.
    case restore
    /// Lets jobs run again that have failed: those in the trash are restored, and those that wait after a failure or a lost claim
    /// can be claimed at once, even if they were given another delay since. Other delayed jobs keep waiting.
    case retry
    /// Moves unclaimed jobs to the trash.
    case trash
    /// Deletes jobs from the trash for good; complete ones only if the filter names that state.
    case purge
    /// Changes unclaimed jobs.
    case set(JobChanges)
    /// Cancels jobs, whether they wait or run.
    case cancel

    /// The actions that need no further words, in the order in which people are told of them.
    package static let plain: [BulkAction] = [.restore, .retry, .trash, .purge, .cancel]

    /// The action of this name, unless it needs to be told what to change.
    package init?(name: String) {
        guard let action = Self.plain.first(where: { $0.name == name }) else { return nil }
        self = action
    }

    /// The action's name in the CLI and in JSON.
    public var name: String {
        switch self {
        case .restore: "restore"
        case .retry: "retry"
        case .trash: "trash"
        case .purge: "purge"
        case .set: "set"
        case .cancel: "cancel"
        }
    }
}
