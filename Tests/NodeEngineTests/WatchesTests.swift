import BoardRules
import Testing

@testable import NodeEngine

@Suite struct WatchesTests {
    private func client(_ request: UInt64) -> ClientReference { ClientReference(connection: 1, request: request) }

    @Test func `the watch of a blocked client continues at the first event that it missed`() {
        var watches = Watches()
        watches.start(client(1), board: "b", after: 4, isBehind: false)
        let told = watches.clientsToNotify(on: "b", of: 7...8, isBlocked: { _ in true }, mayBeSent: { true })
        #expect(told.isEmpty && !watches.hasCaughtUp(on: "b"))
        let slice = watches.nextLagging { _ in false }
        #expect(slice?.from == 7 && slice?.known == 4)
        watches.sent(client(1), through: 8, next: nil)
        #expect(watches.hasCaughtUp(on: "b") && !watches.hasLagging)
    }

    @Test func `the watches of a closed connection are removed over several turns`() {
        var watches = Watches()
        for request: UInt64 in 1...3 { watches.start(client(request), board: "b", after: 0, isBehind: false) }
        watches.close(1)
        for expected in [1, 0] {
            var left = 2
            watches.removeAbandoned(&left)
            #expect(watches.count == expected)
        }
        #expect(watches.byteCount == 0)
    }
}
