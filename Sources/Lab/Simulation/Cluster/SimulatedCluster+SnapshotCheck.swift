import BoardState
import NodeEngine

extension SimulatedCluster {
    /// Reads each snapshot again when it is taken. Otherwise one that can't be loaded would be noticed only at a restart, when it
    /// is too late.
    ///
    /// The state itself is inspected too: a pause may end before the run does, and hide what was wrong with its indexes.
    func checkLoadable(_ state: AppliedState, at node: Int) throws {
        InvariantChecker(state.machine).checkOrStop()
        var decoder = SnapshotDecoder(limits: setup.settings.limits, rememberedEvents: setup.settings.rememberedEvents)
        do throws(SnapshotError) {
            try SnapshotEncoder.encode(state) { piece throws(SnapshotError) in try decoder.take(piece) }
            let loaded = try decoder.finish()
            guard Fingerprint.of(loaded.machine) == Fingerprint.of(state.machine) else {
                throw SnapshotError("its state differs")
            }
        } catch {
            throw Violation("node \(nodes[node].id) takes a snapshot at \(state.index) that can't be loaded: \(error)")
        }
    }
}
