/// When a job's key can be used for another job.
@nonexhaustive public enum KeyEnd: Hashable, Sendable {
    /// As soon as the job is claimed. Work that is posted while it runs then makes a new job.
    case claimed
    /// When the job is off the board: consumed or trashed.
    case ended
    /// At a certain time, whatever becomes of the job until then.
    case time(JobTimestamp)
}

/// What a post does if another job holds its key.
@nonexhaustive public enum KeyConflict: UInt8, Sendable, CaseIterable {
    /// It posts nothing, and is answered with the other job, whatever its name.
    case same = 0
    /// It is refused with `duplicate`.
    case refuse = 1
    /// It gives the other job its details, priority, delay and expiry, and clears its failures and progress. The job keeps its
    /// id, its name and its place in the posting order. Refused with `duplicate` unless the job is unclaimed and has
    /// the same name.
    case replace = 2
    /// It makes the other job wait as long as the new one would have; refused like `replace`. That job keeps its details.
    case extendDelay = 3
    /// It cancels the other job, in any state. The new job starts when that job's run and its `onTrash` job have ended. Needs
    /// format 7.
    case supersede = 4

    /// Whether a new job is a newer version of the earlier ones with its key, which then never run after it.
    package var makesVersions: Bool { self != .same && self != .refuse }

    /// The name in the command line and in JSON.
    public var name: String {
        switch self {
        case .same: "same"
        case .refuse: "refuse"
        case .replace: "replace"
        case .extendDelay: "extend_delay"
        case .supersede: "supersede"
        }
    }

    /// The value with this name.
    public init?(name: some StringProtocol) {
        guard let value = Self.allCases.first(where: { $0.name == name }) else { return nil }
        self = value
    }
}
