/// What takes the memory of a cluster's state, in accounted bytes.
package struct MemoryUse: Sendable, Equatable {
    package enum Part: String, Sendable, CaseIterable {
        /// Unclaimed and claimed jobs.
        case unfinished
        case trashed
        /// Without the pinned ones.
        case complete
        case pinned
        /// Sessions, idempotency keys, boards, groups and schedules.
        case other
    }

    /// Never iterated.
    private var bytes: [Part: UInt64] = Dictionary(uniqueKeysWithValues: Part.allCases.map { ($0, 0) })
    /// The board with the most of the largest part; nil if no board has any.
    package var largestBoard: String?
    /// The results that have moved to the archive, and so take no memory.
    package var movedResultBytes: UInt64 = 0

    package init() {}

    package subscript(part: Part) -> UInt64 {
        get { bytes[part] ?? 0 }
        set { bytes[part] = newValue }
    }

    package var total: UInt64 { Part.allCases.reduce(0) { $0 &+ self[$1] } }
    package var largest: Part { Part.allCases.max { self[$0] < self[$1] } ?? .other }
}
