import Consensus
import PeerProtocol
import Testing
import WireFormat

@testable import NodeServer

@Suite struct PeerMeetingsTests {
    private static let peer = NodeID(2)

    /// What the peer's hello says in its run `epoch`, after the folder was opened with these numbers.
    private static func facts(epoch: UInt64, openings: [UInt16]) -> PeerFacts {
        var history = OpeningHistory(after: 0)
        for chance in openings { history.open(chance: chance) }
        return PeerFacts(membership: Digest(high: 1, low: 1), members: [1, 2], epoch: epoch, openings: history)
    }

    @Test func `a handshake waits until the peer's new opening is noted on disk`() throws {
        let known = KnownOpenings()
        var meetings = PeerMeetings(known)
        var continued = 0
        let opening = try #require(meetings.meet(Self.peer, Self.facts(epoch: 7, openings: [5, 6])) { continued += 1 })
        #expect(opening == OpeningMark(number: 2, chance: 6))
        #expect(meetings.epochs.isEmpty)

        #expect(meetings.noted(NodeID(3), opening).isEmpty)
        for go in meetings.noted(Self.peer, opening) { go() }
        #expect(continued == 1)
        #expect(meetings.epochs == [Self.peer: 7])
        #expect(meetings.noted(Self.peer, opening).isEmpty)
    }

    @Test func `a handshake continues at once if the opening was noted before`() throws {
        let known = KnownOpenings()
        known.noted(Self.peer, OpeningMark(number: 1, chance: 5))
        var meetings = PeerMeetings(known)
        #expect(meetings.meet(Self.peer, Self.facts(epoch: 8, openings: [5])) {} == nil)
        #expect(meetings.epochs == [Self.peer: 8])
        #expect(meetings.meet(Self.peer, Self.facts(epoch: 9, openings: [5, 6])) {} != nil)
    }

    @Test func `handshakes that wait when the node stops never continue`() throws {
        var meetings = PeerMeetings(KnownOpenings())
        let opening = try #require(meetings.meet(Self.peer, Self.facts(epoch: 7, openings: [5])) {})
        meetings.stop()
        #expect(meetings.noted(Self.peer, opening).isEmpty)
    }
}
