import Consensus
import PeerProtocol
import Testing
import WireFormat

@testable import NodeEngine

@Suite struct PeerRoutesTests {
    private static let peer = NodeID(2)
    private static let heartbeat = PeerFrame(
        from: peer, hearsDatagrams: true, message: .heartbeat(Heartbeat(term: 1, round: 1, commit: 0, oldestWriteAge: 0)))

    @Test func `datagrams count as lost only if what is sent as one arrives by the stream alone`() {
        var routes = PeerRoutes(peers: [Self.peer], openFor: 1000)
        // Followers send each other nothing.
        #expect(!routes.losesDatagrams(from: Self.peer))
        for time: UInt64 in 1...30 { routes.heard(Self.heartbeat, via: .stream, now: time) }
        #expect(routes.losesDatagrams(from: Self.peer))
        #expect(routes.notices().count == 1)
        routes.heard(Self.heartbeat, via: .datagram, now: 31)
        #expect(!routes.losesDatagrams(from: Self.peer))
    }
}
