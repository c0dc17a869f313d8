/// How many runs reached each feature, and each pair of features.
package struct FeatureCoverage: Sendable {
    package struct Pair: Sendable, Equatable, CustomStringConvertible {
        package let first: Feature
        package let second: Feature

        /// All pairs of different features that one run can reach.
        package static let possible = Feature.allCases.enumerated().flatMap { offset, first in
            Feature.allCases[(offset + 1)...].filter(first.canCombine).map { Pair(first: first, second: $0) }
        }

        package func isDrawn(by seed: UInt64) -> Bool { first.isDrawn(by: seed) && second.isDrawn(by: seed) }

        package var description: String { "\(first.rawValue)+\(second.rawValue)" }
    }

    /// The number of runs that reached exactly these features.
    private var counts: [Set<Feature>: UInt64] = [:]

    package init() {}

    package mutating func add(run: Coverage) {
        counts[Set(Feature.allCases.filter { $0.isReached(in: run) }), default: 0] += 1
    }

    package mutating func add(_ other: FeatureCoverage) { counts.merge(other.counts, uniquingKeysWith: +) }

    private func runs(reaching features: [Feature]) -> UInt64 {
        counts.reduce(0) { $0 + ($1.key.isSuperset(of: features) ? $1.value : 0) }
    }

    /// The share of the runs that reached all these features, from 0 to 1.
    package func share(_ features: Feature...) -> Double { Double(runs(reaching: features)) / Double(max(1, runs(reaching: []))) }

    package var neverReached: [Pair] { Pair.possible.filter { runs(reaching: [$0.first, $0.second]) == 0 } }
}
