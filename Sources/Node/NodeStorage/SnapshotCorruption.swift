import Consensus
package import NodeEngine

/// A snapshot of this node that was found corrupt.
package struct SnapshotCorruption: Sendable {
    /// The input that tells the engine.
    package let input: EngineInput
    /// What is corrupt, one line for each fault.
    package let faults: [String]

    init(_ index: LogIndex, _ snapshot: SnapshotReference?, faults: [String]) {
        input = .snapshotCorrupted(index, snapshot)
        self.faults = faults
    }
}
