/// The members' wall clocks, as a leader sees them. All times are in milliseconds, relative to the median of the voters' clocks.
package struct ClockStatus: Sendable, Equatable {
    package struct Offset: Sendable, Equatable {
        package var node: UInt64
        /// Negative if the clock is behind.
        package var milliseconds: Int64

        package init(node: UInt64, milliseconds: Int64) {
            self.node = node
            self.milliseconds = milliseconds
        }
    }

    /// The clock offsets of the members that have answered lately, sorted by node.
    package var offsets: [Offset]
    package var logTimeAhead: UInt64

    package init(offsets: [Offset], logTimeAhead: UInt64) {
        self.offsets = offsets
        self.logTimeAhead = logTimeAhead
    }

    /// Such as "the clock of node 2 is 9 hours ahead".
    package static func text(node: UInt64, offset: Int64) -> String {
        "the clock of node \(node) is \(length(offset.magnitude)) \(offset > 0 ? "ahead" : "behind")"
    }

    /// Rounded to the largest unit of which there are at least two.
    package static func length(_ milliseconds: UInt64) -> String {
        let units: [(size: UInt64, name: String)] = [(86_400_000, "days"), (3_600_000, "hours"), (60_000, "minutes")]
        guard let unit = units.first(where: { milliseconds >= 2 * $0.size }) else { return "\(milliseconds) ms" }
        return "\((milliseconds / (unit.size / 2) + 1) / 2) \(unit.name)"
    }
}
