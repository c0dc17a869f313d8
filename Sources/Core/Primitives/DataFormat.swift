/// The format of a cluster's log, snapshots and rules. It only ever rises, by a configuration entry, so every entry is applied
/// under the rules of its own time.
package enum DataFormat: UInt16, Sendable, Comparable, CustomStringConvertible {
    /// Written by 0.1.0.
    case one = 1
    /// Allows board names that start with `_`, `.` or `-`, and complete jobs without an owner.
    case two = 2
    /// Gives the cluster's history a mark, which tells it from other clusters of the same name.
    case three = 3
    /// Replicates finished jobs and old events.
    case four = 4
    /// Remembers purges until every member has erased them, and which losses an operator has acknowledged. Adds `max_bytes`,
    /// and races, ranks and cancelled runs for workflows.
    case five = 5
    /// Lets results that the archive has leave a memory that is nearly full.
    case six = 6
    /// Erases the texts in the events of purged jobs.
    case seven = 7

    package static let newest = DataFormat.seven
    /// Nodes serve clients in this format and the newest, which is what a rolling upgrade needs. They only replay older ones.
    package static let oldestServed = DataFormat.six

    /// What an operator can do about a cluster whose format is not served.
    package static let waysOn =
        "either run 0.6.0 on all nodes and then 'jobboard upgrade finalize', or stop all nodes and start each with "
        + "'jobboard serve --upgrade'"

    /// Spelled out, since other modules can't inline a synthesised one, and the rules ask for it dozens of times for each job.
    @inlinable package var rawValue: UInt16 {
        switch self {
        case .one: 1
        case .two: 2
        case .three: 3
        case .four: 4
        case .five: 5
        case .six: 6
        case .seven: 7
        }
    }

    @inlinable package static func < (left: DataFormat, right: DataFormat) -> Bool { left.rawValue < right.rawValue }

    package var description: String { "\(rawValue)" }
}
