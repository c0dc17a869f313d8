/// How urgent a job is. Listings and claims are ordered by priority, then by posting order.
@nonexhaustive public enum JobPriority: UInt8, Sendable, CaseIterable, Comparable {
    /// Claimed before all others.
    case veryHigh = 0
    /// Claimed before normal jobs.
    case high = 1
    /// The default.
    case normal = 2
    /// Claimed after normal jobs.
    case low = 3
    /// Claimed after all others.
    case veryLow = 4

    /// The priority's name in the CLI, in JSON and in messages, such as `VERY_HIGH`.
    public var name: String {
        switch self {
        case .veryHigh: "VERY_HIGH"
        case .high: "HIGH"
        case .normal: "NORMAL"
        case .low: "LOW"
        case .veryLow: "VERY_LOW"
        }
    }

    /// The priority with this name; nil if there is none. Case-sensitive.
    public init?(name: some StringProtocol) {
        guard let priority = Self.allCases.first(where: { $0.name == name }) else { return nil }
        self = priority
    }

    /// More urgent priorities are ordered first.
    public static func < (left: JobPriority, right: JobPriority) -> Bool {
        left.rawValue < right.rawValue
    }
}

/// A reference to the logbook of a job. The board stores the reference but doesn't open the logbook.
public struct JobBook: Hashable, Sendable {
    /// The logbook's identity.
    public var uuid: JobID
    /// The logbook's name, for display.
    public var name: String

    /// Creates a reference to a logbook.
    public init(uuid: JobID, name: String) {
        self.uuid = uuid
        self.name = name
    }
}
