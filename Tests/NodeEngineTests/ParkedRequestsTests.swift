import BoardRules
import Testing

@testable import NodeEngine

@Suite struct ParkedRequestsTests {
    private static func client(_ connection: UInt64, _ request: UInt64) -> ClientReference {
        ClientReference(connection: connection, request: request)
    }

    /// A wait and a watch on each of two connections.
    private static func parked() -> ParkedRequests {
        var parked = ParkedRequests()
        for connection in UInt64(1)...2 {
            parked.waits.park(.claimable("b"), client(connection, 1), deadline: 1000)
            parked.watches.start(client(connection, 2), board: "b", after: 0, isBehind: false)
        }
        return parked
    }

    @Test func `waits and watches count together, and each can be cancelled once`() {
        var parked = Self.parked()
        let byteCount = parked.byteCount
        #expect(parked.count == 4 && byteCount > 0)
        for request in UInt64(1)...2 {
            let first = parked.cancel(Self.client(1, request))
            let second = parked.cancel(Self.client(1, request))
            #expect(first && !second)
        }
        #expect(parked.count == 2 && parked.byteCount == byteCount / 2)
    }

    @Test func `requests of a closed connection are removed as far as the budget goes`() {
        var parked = Self.parked()
        #expect(!parked.hasAbandoned)
        parked.close(1)
        var left = 1
        parked.removeAbandoned(&left)
        #expect(left == 0 && parked.count == 3 && parked.hasAbandoned)
        left = 5
        parked.removeAbandoned(&left)
        #expect(left == 4 && parked.count == 2 && !parked.hasAbandoned)
    }
}
