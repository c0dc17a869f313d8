package import Consensus

/// Acknowledged data that can't be read any more.
package struct LogDamage: Sendable, Equatable, CustomStringConvertible {
    /// A run of frames that can't be read.
    package struct Location: Sendable, Equatable {
        package var file: String
        /// Where the last readable frame before them ends.
        package var offset: UInt64
        /// The number of frames that can't be read.
        package var frames: UInt64
    }

    /// The first unreadable location, if it is known.
    package var location: Location?
    /// The missing entries, in ascending order.
    package var entries: [ClosedRange<LogIndex>]
    /// Entries from this index on were acknowledged and are lost; it is unknown how many.
    package var lostFrom: LogIndex?
    package var isHardStateLost: Bool

    /// The first lost entry; nil if only votes are lost.
    package var from: LogIndex? { entries.first?.lowerBound ?? lostFrom }

    package var description: String {
        let lost = whatIsLost.joined(separator: ", ")
        guard let location else { return "acknowledged data is missing from the log (\(lost))" }
        return
            "\(location.file) is damaged after offset \(location.offset) (\(lost)); refusing to truncate acknowledged data"
    }

    private var whatIsLost: [String] {
        var lost = entries.map { $0.count == 1 ? "entry \($0.lowerBound)" : "entries \($0.lowerBound) to \($0.upperBound)" }
        if let lostFrom { lost.append("entries from \(lostFrom) onward") }
        if isHardStateLost { lost.append("votes") }
        return lost
    }
}
