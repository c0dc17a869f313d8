/// What the cluster keeps of one part of the archive. The leader logs it; see `Docs/Design/Archive.md`.
package struct ArchivePlan: Sendable, Equatable {
    /// A voter's limits. They are logged, so that they still count while the voter is down.
    package struct Limits: Sendable, Equatable {
        package var node: UInt64
        package var bytes: UInt64
        /// In milliseconds.
        package var age: UInt64

        package init(node: UInt64, bytes: UInt64, age: UInt64) {
            self.node = node
            self.bytes = bytes
            self.age = age
        }
    }

    package static let maxLimits = 64
    package static let maxLosses = 256
    package static let maxSkips = 64

    /// Retention has removed the positions before this one.
    package var first: UInt64 = 1
    /// The positions from `first` on that no member holds.
    package var lost = RangeSet<UInt64>()
    /// The positions that restores have jumped over. They have no events.
    package var skipped = RangeSet<UInt64>()
    package var limits: [Limits] = []
    /// The lost positions that an operator has acknowledged.
    package var acknowledged = RangeSet<UInt64>()
    /// Every member has erased the jobs that were purged before this position. For events: every member is to erase their texts.
    package var erased: UInt64 = 0

    package init() {}

    package var needsFormatFive: Bool { !acknowledged.isEmpty || erased > 0 }

    /// Whether any voter stores this part.
    package var isKept: Bool { limits.contains { $0.bytes > 0 } }

    /// The positions before `end` that some member holds.
    package func kept(before end: UInt64) -> RangeSet<UInt64> { wanted(before: end).subtracting(lost) }

    /// The positions before `end` that the archive should have, including the lost ones.
    package func wanted(before end: UInt64) -> RangeSet<UInt64> { RangeSet(min(first, end)..<end).subtracting(skipped) }

    package func keeps(_ position: UInt64) -> Bool {
        position >= first && !lost.contains(position) && !skipped.contains(position)
    }

    /// Drops what is before a position.
    package mutating func begin(at position: UInt64) {
        first = max(first, position)
        lost.remove(contentsOf: 0..<first)
        acknowledged.remove(contentsOf: 0..<first)
        // A skip stays whole, since its start tells which cursors belong to this history.
        skipped = RangeSet(skipped.ranges.filter { $0.upperBound > first })
    }

    /// A restore continues after these positions.
    package mutating func skip(_ positions: Range<UInt64>) {
        skipped.insert(contentsOf: positions)
        if skipped.ranges.count > Self.maxSkips, let oldest = skipped.ranges.first { begin(at: oldest.upperBound) }
    }

    /// Whether it fits a state whose next event has this position.
    package func isPossible(before end: UInt64) -> Bool {
        first >= 1 && first <= end && limits.count <= Self.maxLimits && lost.ranges.count <= Self.maxLosses
            && lost.ranges.allSatisfy { $0.lowerBound >= first && $0.upperBound <= end }
            && skipped.ranges.count <= Self.maxSkips && skipped.ranges.allSatisfy { $0.lowerBound >= 1 && $0.upperBound <= end }
            && acknowledged.ranges.count <= Self.maxLosses && acknowledged.isSubset(of: lost) && erased <= end
    }
}

extension RangeSet<UInt64> {
    /// The number of positions.
    package var size: UInt64 { ranges.reduce(0) { $0 + ($1.upperBound - $1.lowerBound) } }
}
