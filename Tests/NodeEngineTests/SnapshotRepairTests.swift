import Consensus
import Testing

@testable import NodeEngine

@Suite struct SnapshotRepairTests {
    private static func snapshot(_ index: LogIndex) -> SnapshotReference {
        let last = EntrySummary(
            kind: .snapshotMark, term: 1, index: index, time: 0, nextCommand: 0, digest: .zero, byteCount: 0)
        return SnapshotReference(last: last, digest: .zero)
    }

    @Test func `a failed repair pauses, and the snapshot counts as unrecoverable if no peer has it`() {
        var repair = SnapshotRepair()
        for isLost in [false, true] {
            repair.start(Self.snapshot(10))
            #expect(repair.isRepairing(Self.snapshot(10)))
            #expect(repair.fail(isLost: isLost, now: 100) == (isLost ? Self.snapshot(10) : nil))
            #expect(!repair.mayStart(now: 5099) && repair.mayStart(now: 5100))
        }
        #expect(repair.unrecoverable == Self.snapshot(10))
        repair.start(Self.snapshot(10))
        repair.finish(Self.snapshot(10))
        #expect(repair.unrecoverable == nil && repair.repaired == 1)
    }

    @Test func `an unreadable identity is asked of the peers until they agree or the snapshot is released`() {
        var repair = SnapshotRepair()
        let peers = [NodeID(2), NodeID(3)]
        let all = Configuration(voters: [NodeID(1)] + peers)
        repair.identify(10)
        #expect(repair.nextQuestion(now: 0) == 10 && repair.nextQuestion(now: 999) == nil && repair.nextQuestion(now: 1000) == 10)
        #expect(repair.answered(Self.snapshot(10), by: NodeID(2), among: peers, in: all) == nil)
        #expect(repair.answered(Self.snapshot(10), by: NodeID(3), among: peers, in: all)?.0 == Self.snapshot(10))
        repair.released(before: 10)
        #expect(repair.unidentifiedIndex == 10)
        repair.released(before: 11)
        #expect(repair.unidentifiedIndex == nil && repair.nextQuestion(now: 9000) == nil)
    }
}
