/// The state of a job. It starts as unclaimed and ends as complete or in the trash.
@nonexhaustive public enum JobState: UInt8, Sendable, CaseIterable {
    /// On the board without an owner. This includes delayed jobs, which can't be claimed before their `notBefore`.
    case unclaimed = 0
    /// One owner works on the job, until it is consumed or given back, or until its lease expires.
    case claimed = 1
    /// Consumed: the job has left the board for good.
    case complete = 2
    /// Removed from the board, and kept until it is restored or purged.
    case trashed = 3

    /// The state's name in the CLI, in JSON and in messages, such as `UNCLAIMED`.
    public var name: String {
        switch self {
        case .unclaimed: "UNCLAIMED"
        case .claimed: "CLAIMED"
        case .complete: "COMPLETE"
        case .trashed: "TRASHED"
        }
    }

    /// The state with this name; nil if there is none. Case-sensitive.
    public init?(name: some StringProtocol) {
        guard let state = Self.allCases.first(where: { $0.name == name }) else { return nil }
        self = state
    }
}
