/// Which jobs wait for which, and whose dependants have yet to be visited.
struct Dependencies: Sendable {
    /// A job that waits for a source. It stays while the job is in the trash, since the job may be restored.
    struct Edge: Sendable, Comparable {
        let source: DependencySource
        /// The posting position of the dependant.
        let position: UInt64
        var slot: Int32 = -1

        static func < (left: Edge, right: Edge) -> Bool {
            (left.source.rawValue, left.position) < (right.source.rawValue, right.position)
        }

        static func == (left: Edge, right: Edge) -> Bool { left.source == right.source && left.position == right.position }
    }

    /// These follow from the jobs.
    var edges = SortedPages<Edge>()
    /// At most one for each source.
    var endings = SortedPages<DependencyEnding>()
    /// The number of dependants that the current block has visited.
    var visited = 0

    func edge(of source: DependencySource, after position: UInt64) -> Edge? {
        var location = edges.location(after: Edge(source: source, position: position))
        return edges.element(from: &location).flatMap { $0.source == source ? $0 : nil }
    }

    func hasDependants(_ source: DependencySource) -> Bool { !edges.isEmpty && edge(of: source, after: 0) != nil }

    func ending(of source: DependencySource) -> DependencyEnding? {
        endings.element(before: endings.location(after: DependencyEnding(source, .check))).flatMap {
            $0.source == source ? $0 : nil
        }
    }

    /// Has the dependants after a position visited, in place of what was left to do for this source.
    mutating func ended(_ source: DependencySource, _ kind: DependencyEnding.Kind, after position: UInt64 = 0) {
        guard hasDependants(source) else { return }
        var ending = DependencyEnding(source, kind)
        ending.cursor = position
        _ = endings.removeIfPresent(ending)
        endings.insert(ending)
    }
}

/// What jobs can wait for: a job by its posting position, or a group by its serial.
package struct DependencySource: Sendable, Equatable {
    package let rawValue: UInt64

    package init(rawValue: UInt64) { self.rawValue = rawValue }

    static func job(_ position: UInt64) -> DependencySource { DependencySource(rawValue: position << 1) }
    static func group(_ serial: UInt64) -> DependencySource { DependencySource(rawValue: serial << 1 | 1) }

    var isGroup: Bool { rawValue & 1 == 1 }
    var position: UInt64 { rawValue >> 1 }
}

/// A visit to the dependants of one source, which may take several blocks. Ordered and compared by the source alone.
package struct DependencyEnding: Sendable, Comparable {
    package enum Kind: UInt8, Sendable {
        /// The job was consumed. It may be forgotten before all its dependants are visited.
        case complete = 0
        /// The job was trashed or purged, or the group was empty. What counts is how it stands at each visit.
        case check = 1
        /// The job, or one of the group, was restored with its dependants.
        case revive = 2
    }

    package let source: DependencySource
    package let kind: Kind
    /// The posting position of the last dependant that was visited.
    package var cursor: UInt64 = 0

    package init(_ source: DependencySource, _ kind: Kind) { (self.source, self.kind) = (source, kind) }

    package static func < (left: Self, right: Self) -> Bool { left.source.rawValue < right.source.rawValue }
    package static func == (left: Self, right: Self) -> Bool { left.source == right.source }
}
