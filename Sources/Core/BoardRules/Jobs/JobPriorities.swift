/// A set of priorities, such as `[.high, .low]`.
public struct JobPriorities: Sendable, Equatable, ExpressibleByArrayLiteral {
    /// A bit set, indexed by the raw values of the priorities.
    package let mask: UInt8

    /// Creates a set from a sequence.
    public init(_ priorities: some Sequence<JobPriority>) {
        mask = priorities.reduce(0) { $0 | 1 << $1.rawValue }
    }

    /// Creates a set from an array literal.
    public init(arrayLiteral priorities: JobPriority...) {
        self.init(priorities)
    }

    /// Nil if a bit does not correspond to a priority.
    package init?(mask: UInt8) {
        guard mask >> UInt8(JobPriority.allCases.count) == 0 else { return nil }
        self.mask = mask
    }

    /// Whether the set is empty.
    public var isEmpty: Bool { mask == 0 }

    /// Whether the set contains the priority.
    public func contains(_ priority: JobPriority) -> Bool {
        mask >> priority.rawValue & 1 == 1
    }
}
