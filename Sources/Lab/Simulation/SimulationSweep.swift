/// Runs many seeds and adds up their reports.
package struct SimulationSweep: Sendable {
    package let nodes: Int
    package let length: SimulatedCluster.Length
    package private(set) var runs: UInt64 = 0
    package private(set) var steps: UInt64 = 0
    package private(set) var simulatedMilliseconds: UInt64 = 0
    package private(set) var acknowledged = 0
    package private(set) var checkedOperations = 0
    package private(set) var slowestLeader: UInt64 = 0
    package private(set) var slowestHealing: UInt64 = 0
    package private(set) var coverage = Coverage()
    /// The number of runs that met each point.
    package private(set) var runsWith = Coverage()
    package private(set) var features = FeatureCoverage()
    /// A hash over the hashes of all runs, in order.
    package private(set) var hash: UInt64 = 0xcbf2_9ce4_8422_2325
    package private(set) var failures: [SimulationFailure] = []

    package init(nodes: Int, length: SimulatedCluster.Length) {
        self.nodes = nodes
        self.length = length
    }

    /// Runs one seed; nil if it passed.
    package mutating func run(seed: UInt64) -> SimulationFailure? {
        var cluster = SimulatedCluster(seed: seed, nodes: nodes)
        let violation = Self.violation(of: &cluster, length)
        count(cluster.report)
        guard let violation else { return nil }
        let failure = explain(seed, violation)
        failures.append(failure)
        return failure
    }

    private mutating func count(_ report: SimulationReport) {
        runs += 1
        steps += report.steps
        simulatedMilliseconds += report.simulatedMilliseconds
        acknowledged += report.acknowledged
        checkedOperations += report.checkedOperations
        slowestLeader = max(slowestLeader, report.leaderAfter)
        slowestHealing = max(slowestHealing, report.healedAfter)
        coverage.add(report.coverage)
        for point in CoveragePoint.allCases where report.coverage[point] > 0 { runsWith.add(point) }
        features.add(run: report.coverage)
        hash = (hash ^ report.hash) &* 0x0100_0000_01b3
    }

    /// Points that no run met, although clusters of this size can.
    package var neverMet: [CoveragePoint] {
        CoveragePoint.allCases.filter { $0.canBeMet(nodes: nodes) && runsWith[$0] == 0 }
    }

    static func violation(of cluster: inout SimulatedCluster, _ length: SimulatedCluster.Length) -> String? {
        do {
            _ = try cluster.run(length)
            return nil
        } catch {
            return "\(error)"
        }
    }

    /// Runs the seed again with a trace and with as few faults as possible that still cause a violation.
    private func explain(_ seed: UInt64, _ violation: String) -> SimulationFailure {
        var shrinking = Shrinking(seed: seed, nodes: nodes, length: length)
        shrinking.leaveOutKinds()
        shrinking.leaveOutSingleFaults()
        var cluster = shrinking.cluster
        cluster.keepTrace()
        let last = Self.violation(of: &cluster, length)
        let kept = cluster.faults.schedule.indices.filter { !cluster.faults.leftOut.contains($0) }
        return SimulationFailure(
            seed: seed, nodes: nodes,
            violation: last == violation ? violation : violation + " (with fewer faults: \(last ?? ""))",
            milliseconds: cluster.report.simulatedMilliseconds, steps: cluster.report.steps, lastEvents: cluster.lastEvents,
            neededFaults: shrinking.neededKinds, schedule: kept.map { cluster.faults.schedule[$0].description },
            history: cluster.history
        )
    }
}

/// Why a seed failed, and how to reproduce it.
package struct SimulationFailure: Sendable {
    package var seed: UInt64
    package var nodes: Int
    /// The violated property.
    package var violation: String
    /// Simulated milliseconds and steps until the violation.
    package var milliseconds: UInt64
    package var steps: UInt64
    package var lastEvents: [String]
    /// The kinds of faults without which the seed passes.
    package var neededFaults: [String]
    /// The single faults that remain after leaving out as many as possible.
    package var schedule: [String]
    /// The clients' operations until the violation.
    package var history: [Operation]
}
