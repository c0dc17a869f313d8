import CommandSupport
import ProcessHarness

/// A real cluster, and how its nodes are started. Nodes are numbered from 1.
protocol LabHarness: Sendable {
    var cluster: TemporaryCluster { get }
    var voters: [Int] { get }
    func startNode(_ node: Int) throws(CommandFailure)
}

extension LabHarness {
    var machines: ClosedRange<Int> { 1...cluster.nodeCount }
}
