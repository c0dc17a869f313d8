/// Which jobs wait for which. It follows from the jobs.
struct Dependencies: Sendable {
    /// A job that waits for a source. It stays while the job is in the trash, since the job may be restored.
    struct Edge: Sendable, Comparable {
        let source: DependencySource
        /// The posting position of the dependant.
        let position: UInt64
        var slot = Slot.nowhere

        static func < (left: Edge, right: Edge) -> Bool {
            (left.source.rawValue, left.position) < (right.source.rawValue, right.position)
        }

        static func == (left: Edge, right: Edge) -> Bool { left.source == right.source && left.position == right.position }
    }

    private var edges = SortedPages<Edge>()
    /// For each awaited group, the number of dependants on which its failure would have an effect; never 0.
    private var exposed: [DependencySource: Int] = [:]

    var isEmpty: Bool { edges.isEmpty }

    func edge(of source: DependencySource, after position: UInt64) -> Edge? {
        var location = edges.location(after: Edge(source: source, position: position))
        return edges.element(from: &location).flatMap { $0.source == source ? $0 : nil }
    }

    func hasDependants(_ source: DependencySource) -> Bool { !edges.isEmpty && edge(of: source, after: 0) != nil }

    /// Whether the failure of this group would have an effect on any dependant.
    func hasExposed(_ source: DependencySource) -> Bool { exposed[source] != nil }

    mutating func insert(_ edge: Edge) { edges.insert(edge) }

    mutating func remove(_ edge: Edge) { edges.remove(edge) }

    mutating func countExposed(to source: DependencySource, _ step: Int) {
        let count = exposed[source, default: 0] + step
        exposed[source] = count == 0 ? nil : count
    }

    /// Compares with what the jobs say. `exposed`: the group of each exposed dependant.
    func check(edges expected: [Edge], exposed sources: [DependencySource]) throws(BrokenInvariant) {
        try require(edges.all == expected.sorted(), "the dependencies differ from what the jobs wait for")
        let counts = Dictionary(sources.map { ($0, 1) }, uniquingKeysWith: +)
        try require(exposed == counts, "the exposed dependants differ from a recount")
    }
}

/// What jobs can wait for: a job by its posting position, or a group by its serial.
package struct DependencySource: Sendable, Hashable {
    package let rawValue: UInt64

    package init(rawValue: UInt64) { self.rawValue = rawValue }

    static func job(_ position: UInt64) -> DependencySource { DependencySource(rawValue: position << 1) }
    static func group(_ serial: UInt64) -> DependencySource { DependencySource(rawValue: serial << 1 | 1) }

    /// For work that concerns a whole board.
    static var whole: DependencySource { DependencySource(rawValue: 0) }

    var isGroup: Bool { rawValue & 1 == 1 }
    var position: UInt64 { rawValue >> 1 }
}
