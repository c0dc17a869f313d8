import BoardRules
import Jobboard
import Testing
import WireFormat

/// A client tells a node that hangs from one that is slow.
@Suite struct ClientPingTests {
    private let harness = ClientHarness { $0.pings = true }

    private func hear(_ harness: ClientHarness, leader: String, term: UInt64) -> Actions<Int> {
        let connection = harness.connection
        let hello = ClientHello(cluster: "test", node: 2, leader: leader, term: term)
        return harness.play { $0.heard(hello, about: connection, now: $1, actions: &$2) }
    }

    @Test func `an idle worker leaves a frozen leader within a second`() throws {
        _ = try harness.open(1, .next(wait: 30_000))
        #expect(harness.wait(milliseconds: 599).sends.isEmpty)
        #expect(harness.wait(milliseconds: 1).sends.map(\.request) == [.read(.caller, fresh: false)])
        let other = try #require(harness.wait(milliseconds: 200).inquiry?.nodes.first)
        #expect(hear(harness, leader: other, term: 2).connect?.node == other)
    }

    @Test func `a slow node that answers pings causes no inquiry, and is left after eight seconds`() throws {
        _ = try harness.open(1, .post("x"), seconds: 60)
        while case let actions = harness.waitUntilDue(), actions.connect == nil {
            try #require(actions.inquiry == nil)
            for ping in actions.sends { harness.answer(ping.number, .caller(.unrestricted)) }
        }
        #expect(harness.now == Moment(nanoseconds: .milliseconds(8000)))
    }

    @Test func `pings don't extend the time for a heartbeat`() throws {
        harness.submit(1, .heartbeat(SessionToken(high: 1, low: 1)), seconds: 1)
        harness.greet(leader: harness.node)
        while case let actions = harness.waitUntilDue(), actions.closes.isEmpty {
            try #require(harness.now < Moment(nanoseconds: .milliseconds(1000)))
            for ping in actions.sends { harness.answer(ping.number, .caller(.unrestricted)) }
        }
    }

    @Test func `nothing is sent again while a request or an answer flows`() throws {
        _ = try harness.open(1, .post("x"), seconds: 60)
        let connection = harness.connection
        for step in 0..<200 {
            let actions = harness.wait(milliseconds: 200)
            try #require(actions.connect == nil && actions.sends.isEmpty)
            if step < 100 {
                harness.answer(0, .ready(true))
            } else {
                harness.machine.answerFlows(on: connection, now: harness.now)
            }
        }
    }

    @Test func `behind one address, the client asks there again and keeps to it`() throws {
        let harness = ClientHarness(nodes: ["door:1"]) { $0.pings = true }
        let members = ["a:1", "b:1", "c:1"]
        harness.submit(1, .post("x"))
        harness.term = 0
        #expect(harness.greet(leader: "a:1", members: members).connect?.node == "a:1")
        harness.wait(milliseconds: 1500)
        let relayed = try #require(harness.disconnect().connect)
        #expect(relayed.node == "door:1" && relayed.unreachable == "a:1")
        harness.term = 1
        #expect(harness.greet(leader: "a:1", members: members).sends.count == 1)
        harness.wait(milliseconds: 250)
        #expect(harness.wait(milliseconds: 200).inquiry?.nodes == ["door:1", "door:1", "door:1"])
        #expect(hear(harness, leader: "a:1", term: 0).connect == nil, "the leader may be the silent one")
        let next = hear(harness, leader: "b:1", term: 0).connect
        #expect(next?.node == "door:1" && next?.unreachable == "b:1")
    }
}
