import BoardRules
import Consensus
import Testing

@testable import NodeEngine

@Suite struct PendingReadsTests {
    private func client(_ request: UInt64) -> ClientReference { ClientReference(connection: 1, request: request) }

    private func add(_ request: UInt64, to reads: inout PendingReads) -> Budget? {
        let limits = PendingReads.Limits(count: 2, bytes: 1 << 20, largePerConnection: 1)
        return reads.add(Read(client: client(request), kind: .settled(.done)), fresh: true, limits)
    }

    @Test func `a read that arrives during a round waits for the next one, and both count`() {
        var reads = PendingReads()
        _ = add(1, to: &reads)
        let round = reads.startRound() ?? 0
        let second = add(2, to: &reads)
        let third = add(3, to: &reads)
        #expect(second == nil && third == Budget.pendingReads)
        let confirmed = reads.endRound(round) ?? []
        reads.waitForState(at: 5, confirmed)
        reads.checkInvariants(applied: 4)
        let early = reads.caughtUp(with: 4)
        let ready = reads.caughtUp(with: 5)
        #expect(early.isEmpty && reads.hasUnstarted)
        #expect(ready.map(\.client) == [client(1)])
    }

    @Test func `a cancelled read does not answer a later one with its number`() {
        var reads = PendingReads()
        _ = add(1, to: &reads)
        reads.cancel(client(1))
        _ = add(1, to: &reads)
        let round = reads.startRound() ?? 0
        let confirmed = reads.endRound(round) ?? []
        let answered = confirmed.map { reads.finish($0) }
        #expect(answered == [false, true])
        #expect(reads.count == 0 && reads.byteCount == 0)
    }
}
