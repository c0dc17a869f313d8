import BoardRules
import Jobboard
import Testing
import WireFormat

/// A client that suspects its node to hang asks the others who leads.
@Suite struct ClientInquiryTests {
    private func hear(_ harness: ClientHarness, leader: String?, term: UInt64, cluster: String = "test") -> Actions<Int> {
        let connection = harness.connection
        let hello = ClientHello(cluster: cluster, node: 2, leader: leader, term: term, members: [])
        return harness.play { $0.heard(hello, about: connection, now: $1, actions: &$2) }
    }

    @Test(arguments: [false, true]) func `after a caller has given up, a silent leader is left for its successor`(cancels: Bool)
        throws
    {
        let harness = ClientHarness { $0.cluster = "test" }
        _ = try harness.open(1, .post("x"), seconds: 1, ticket: 1)
        let silent = harness.node
        #expect(harness.wait(milliseconds: 999).inquiry == nil)
        if cancels { harness.play { $0.cancel(tickets: [1], now: $1, actions: &$2) } } else { harness.wait(milliseconds: 1) }
        harness.submit(2, .post("y"), seconds: 1)
        let others = try #require(harness.wait(milliseconds: 100).inquiry).nodes
        #expect(others.count == 2 && !others.contains(silent))
        #expect(hear(harness, leader: silent, term: 0).connect == nil)
        #expect(hear(harness, leader: nil, term: 0).connect == nil)
        #expect(hear(harness, leader: others[1], term: 0).connect == nil, "a follower may be out of date")
        #expect(hear(harness, leader: others[1], term: 2, cluster: "other").connect == nil)
        #expect(harness.wait(milliseconds: 200).inquiry != nil)
        #expect(hear(harness, leader: others[1], term: 2).connect?.node == others[1])
        harness.term = 2
        #expect(harness.greet(leader: others[1]).sends.count == 1)
    }

    @Test func `a node that answers after all is kept`() throws {
        let harness = ClientHarness()
        let sent = try harness.open(1, .post("x"), seconds: 1)
        harness.wait(milliseconds: 1000)
        harness.submit(2, .post("y"))
        harness.answer(sent.number, .outcome(.posted([], duplicates: [])))
        #expect(harness.wait(milliseconds: 100).inquiry == nil)
        #expect(hear(harness, leader: "d:1", term: 2).connect == nil)
    }

    @Test(arguments: [false, true]) func `a gateway asks about a slow answer before its caller has given up`(isEarly: Bool) throws
    {
        let harness = ClientHarness { $0.inquiresEarly = isEarly }
        let sent = try harness.open(1, .post("x"), seconds: 10)
        #expect(harness.wait(milliseconds: 150).inquiry == nil)
        harness.submit(2, .post("y"))
        harness.answer(sent.number, .outcome(.posted([], duplicates: [])))
        #expect(harness.wait(milliseconds: 199).inquiry == nil, "each answer starts the time again")
        #expect((harness.wait(milliseconds: 1).inquiry != nil) == isEarly)
        #expect((hear(harness, leader: "d:1", term: 2).connect?.node == "d:1") == isEarly)
    }

    @Test(arguments: [false, true]) func `only a command asks about a slow handshake before a caller has given up`(isEarly: Bool)
    {
        let harness = ClientHarness { $0.inquiresEarly = isEarly }
        harness.submit(1, .post("x"))
        #expect((harness.wait(milliseconds: 200).inquiry != nil) == isEarly)
        #expect((hear(harness, leader: "d:1", term: 0).connect?.node == "d:1") == isEarly)
    }
}
