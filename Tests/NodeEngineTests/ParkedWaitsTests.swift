import Testing

@testable import NodeEngine

@Suite struct ParkedWaitsTests {
    private func client(_ request: UInt64) -> ClientReference { ClientReference(connection: 1, request: request) }

    @Test func `only the waits for a condition are woken, in the order of their arrival`() {
        var waits = ParkedWaits()
        waits.park(.claimable("a"), client(3), deadline: 30)
        waits.park(.claimable("b"), client(2), deadline: 20)
        waits.park(.claimable("a"), client(1), deadline: 10)
        waits.wake(.claimable("a"))
        let woken = [waits.popFirstDue(), waits.popFirstDue(), waits.popFirstDue()]
        #expect(woken == [client(3), client(1), nil])
        #expect(waits.count == 1 && !waits.hasDue)
        waits.checkInvariants()
    }

    @Test func `a wait with the same number replaces the earlier one and its deadline`() {
        var waits = ParkedWaits()
        waits.park(.claimable("a"), client(1), deadline: 10)
        waits.park(.claimable("b"), client(1), deadline: 20)
        #expect(!waits.hasExpired(at: 19))
        let expired = waits.popExpired(at: 21)
        #expect(expired?.kind == ParkedWaits.Kind.claimable("b"))
        #expect(waits.isEmpty && waits.byteCount == 0)
    }
}
