import Consensus
import BoardState
import NodeEngine

extension FuzzTarget {
    /// The state in a snapshot, unchanged.
    static let state = FuzzTarget("snapshot-state") { checkState($0) }

    /// Corrects the totals and the fingerprint at the end, if the state before them can be restored.
    static let stateSealed = FuzzTarget("snapshot-state-sealed") { checkState(StateSealer.sealed($0)) }

    /// A state that is accepted must satisfy the invariants, have one encoding regardless of how it was split, and accept
    /// commands.
    private static func checkState(_ bytes: [UInt8]) {
        let read = decode(bytes, pieces: max(1, bytes.count))
        hold((read == nil) == (decode(bytes, pieces: 7) == nil), "the result depends on how the bytes were split")
        guard var state = read else { return }
        InvariantChecker(state.machine).checkOrStop()
        hold(SnapshotMaker.bytes(state) == bytes, "a state has two encodings")
        // Code outside the decoder checks that the index matches the snapshot's table.
        guard state.index < .max else { return }
        let time = UInt64(clamping: state.machine.now.milliseconds) + 1
        let calls = SnapshotMaker.calls
        let entry = Entry(
            kind: .commands, term: 1, index: state.index + 1, time: time, firstCommand: 0, commandCount: UInt32(calls.count),
            parent: .zero, digest: .zero, block: [])
        var outcomes = 0
        _ = state.apply(entry, count: calls.count, call: { calls[$0] }) { _, _ in outcomes += 1 }
        hold(outcomes == calls.count, "a command without an outcome")
        InvariantChecker(state.machine).checkOrStop()
    }

    private static func decode(_ bytes: [UInt8], pieces: Int) -> AppliedState? {
        var decoder = SnapshotDecoder(limits: BoardLimits(), rememberedEvents: SnapshotMaker.rememberedEvents)
        do throws(SnapshotError) {
            for start in stride(from: 0, to: bytes.count, by: pieces) {
                try decoder.take(Array(bytes[start..<min(start + pieces, bytes.count)]))
            }
            return try decoder.finish()
        } catch {
            hold(!error.description.isEmpty, "an error without a description")
            return nil
        }
    }
}
