/// A set of job states, such as `[.claimed, .trashed]`.
public struct JobStates: Sendable, Equatable, ExpressibleByArrayLiteral {
    /// A bit set, indexed by the raw values of the states.
    package let mask: UInt8

    /// All states.
    public static let all = JobStates(JobState.allCases)

    /// Creates a set from a sequence.
    public init(_ states: some Sequence<JobState>) {
        mask = states.reduce(0) { $0 | 1 << $1.rawValue }
    }

    /// Creates a set from an array literal.
    public init(arrayLiteral states: JobState...) {
        self.init(states)
    }

    /// Nil if a bit does not correspond to a state.
    package init?(mask: UInt8) {
        guard mask >> UInt8(JobState.allCases.count) == 0 else { return nil }
        self.mask = mask
    }

    /// Whether the set is empty.
    public var isEmpty: Bool { mask == 0 }

    /// Whether the set contains the state.
    public func contains(_ state: JobState) -> Bool {
        mask >> state.rawValue & 1 == 1
    }
}
