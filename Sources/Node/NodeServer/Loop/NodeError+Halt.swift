import Consensus

extension NodeError {
    /// Says which node is at fault, and what the operator can do.
    init(halt reason: String, of node: NodeID, isAlone: Bool) {
        let next =
            isAlone
            ? "restore a backup"
            : "if most nodes halt and name the same node, that node is at fault: stop it and restart the others. "
                + "Otherwise this node is at fault. Keep the faulty node's data folder for a bug report, and restart that "
                + "node on an empty folder with --rejoin"
        self.init(.failed, "node \(node) halted on an invariant violation: \(reason); \(next)")
    }
}
