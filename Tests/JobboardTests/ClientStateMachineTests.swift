import BoardRules
import Jobboard
import Testing
import WireFormat

@Suite struct ClientStateMachineTests {
    @Test func `the first write opens a session and then goes out as its first command`() throws {
        let harness = ClientHarness()
        #expect(harness.submit(1, .post("x")).connect != nil)
        let opening = try #require(harness.greet(leader: harness.node).sends.first)
        #expect(
            opening.request
                == .session(local: 1, SessionToken(high: 5, low: 6), ttlMilliseconds: 60_000, resumed: false))
        let sent = try #require(harness.answer(opening.number, .outcome(.sessionOpened(70))).sends.first?.command)
        #expect((sent.session, sent.sequence, sent.acknowledgedBelow) == (1, 1, 1))
    }

    @Test func `a hello that names the leader moves the client there before anything is sent`() {
        let harness = ClientHarness()
        harness.submit(1, .post("x"))
        let moved = harness.greet(leader: "leader:9")
        #expect(moved.sends.isEmpty)
        #expect(moved.closes == [1])
        #expect(moved.connect?.node == "leader:9" && moved.connect?.connection == 2)
    }

    @Test func `a lost connection leads to a retry elsewhere under the same session and sequence`() throws {
        let harness = ClientHarness()
        let first = try harness.open(1, .post("x"))
        let old = harness.node
        #expect(harness.disconnect().connect != nil)
        #expect(harness.node != old)
        let second = try #require(harness.greet(leader: harness.node).sends.first)
        #expect(second.command == first.command)
        let outcome = Response.outcome(.posted([], duplicates: []))
        #expect(harness.answer(second.number, outcome).response(for: 1) == outcome)
    }

    @Test func `a client that was given one node goes on with all that it named`() throws {
        let harness = ClientHarness(nodes: ["a:1"])
        harness.submit(1, .post("x"))
        harness.greet(leader: "a:1", members: ["a:1", "b:1", "c:1"])
        var tried = [harness.node]
        for _ in 0..<2 {
            harness.disconnect()
            tried.append(harness.node)
        }
        #expect(tried.sorted() == ["a:1", "b:1", "c:1"])
    }

    @Test func `a client that is to keep to its node learns no others`() {
        let harness = ClientHarness(nodes: ["a:1"]) { $0.learnsNodes = false }
        harness.submit(1, .read(.status, fresh: false))
        harness.greet(leader: "a:1", members: ["a:1", "b:1"])
        #expect(harness.disconnect().connect?.node == "a:1")
        harness.disconnect()
        #expect(harness.waitUntilDue().connect?.node == "a:1")
    }

    @Test func `retries keep the order in which the calls were made`() throws {
        let harness = ClientHarness()
        _ = try harness.open(1, .post("x"))
        for waiter in 2...5 { harness.submit(waiter, .post("x")) }
        harness.disconnect()
        let sequences = harness.greet(leader: harness.node).sends.compactMap { $0.command?.sequence }
        #expect(sequences == [1, 2, 3, 4, 5])
    }

    @Test func `what a dead leader's follower says about that leader is not followed at once`() throws {
        let harness = ClientHarness(nodes: ["a:1", "b:1"])
        let sent = try harness.open(1, .post("x"))
        let dead = harness.node
        harness.disconnect()
        // The follower still names the dead leader.
        let retry = try #require(harness.greet(leader: dead).sends.first)
        let held = harness.answer(retry.number, .elsewhere(.notLeader(leader: dead)))
        #expect(held.connect == nil && held.sends.isEmpty)
        let again = try #require(harness.waitUntilDue().sends.first)
        #expect(again.command == sent.command)
        // Now the follower names the new leader.
        #expect(harness.answer(again.number, .elsewhere(.notLeader(leader: "new:1"))).connect?.node == "new:1")
    }

    @Test func `nodes that point at each other are not followed in circles without a pause`() throws {
        let harness = ClientHarness()
        var sent = try harness.open(1, .post("x"))
        var hops = 0
        func other() -> Response { .elsewhere(.notLeader(leader: harness.node == "a:1" ? "b:1" : "a:1")) }
        while let connect = harness.answer(sent.number, other()).connect {
            hops += 1
            try #require(hops < 10)
            #expect(connect.node != "c:1")
            sent = try #require(harness.greet(leader: nil).sends.first)
        }
        #expect(hops == 3)
        #expect(harness.machine.nextWakeup > harness.now)
        #expect(harness.waitUntilDue().connect != nil)
    }

    @Test func `a board that no node has ends as moved and not applied`() throws {
        let harness = ClientHarness()
        let sent = try harness.open(1, .post("x"), seconds: 1)
        let held = harness.answer(sent.number, .elsewhere(Elsewhere(.notHere, addresses: [])))
        #expect(held.connect == nil && held.sends.isEmpty)
        let error = harness.wait(milliseconds: 1000).error(for: 1)
        #expect(error?.code == .moved && error?.outcome == .notApplied)
    }

    @Test func `a board that is about to move is asked for again after the time that the node names`() throws {
        let harness = ClientHarness()
        let sent = try harness.open(1, .post("x"))
        let frozen = Elsewhere(.frozen, addresses: [harness.node], retryMilliseconds: 150)
        let held = harness.answer(sent.number, .elsewhere(frozen))
        #expect(held.sends.isEmpty && held.connect == nil)
        #expect(harness.machine.nextWakeup == harness.now.adding(.milliseconds(150)))
        #expect(harness.waitUntilDue().sends.first?.command == sent.command)
    }

    @Test func `an overloaded node gets time and then the same command under a new number`() throws {
        let harness = ClientHarness()
        let sent = try harness.open(1, .post("x"))
        let held = harness.answer(sent.number, .failed(JobboardError(.overloaded, "busy")))
        #expect(held.completions.isEmpty && held.sends.isEmpty && held.connect == nil)
        // During the pause, new calls wait, too.
        #expect(harness.submit(2, .read(.status, fresh: false)).sends.isEmpty)
        let again = harness.waitUntilDue().sends
        #expect(again.count == 2)
        let retried = try #require(again.first { $0.command != nil }?.command)
        #expect(retried.command == sent.command?.command && retried.sequence == 2 && retried.acknowledgedBelow == 2)
    }

    @Test func `a shed command keeps its number while a copy of it may be on its way`() throws {
        let harness = ClientHarness()
        let sent = try harness.open(1, .post("x"))
        harness.disconnect()
        let repeated = try #require(harness.greet(leader: harness.node).sends.first)
        #expect(repeated.command == sent.command && repeated.sending?.isRepeated == true)
        harness.answer(repeated.number, .failed(JobboardError(.overloaded, "busy")))
        #expect(harness.waitUntilDue().sends.first?.command == sent.command)
    }

    @Test func `a command goes to the term that the node leads, and again when it leads another`() throws {
        let harness = ClientHarness()
        harness.term = 7
        let sent = try harness.open(1, .post("x"))
        #expect(sent.sending == Sending(term: 7))
        let again = try #require(harness.answer(sent.number, .otherTerm(8)).sends.first)
        #expect(again.command == sent.command && again.sending == Sending(term: 8))
    }

    @Test func `several commands in flight when the term changes all go again at once`() throws {
        let harness = ClientHarness()
        harness.term = 7
        let first = try harness.open(1, .post("x"))
        let second = try #require(harness.submit(2, .post("y")).sends.first)
        for sent in [first, second] {
            let again = try #require(harness.answer(sent.number, .otherTerm(8)).sends.first)
            #expect(again.command == sent.command && again.sending == Sending(term: 8))
        }
    }

    @Test func `a node that sends a command back for the term that it was addressed to gets time`() throws {
        let harness = ClientHarness()
        harness.term = 7
        let sent = try harness.open(1, .post("x"))
        #expect(harness.answer(sent.number, .otherTerm(7)).sends.isEmpty)
        #expect(harness.machine.nextWakeup > harness.now)
        let again = try #require(harness.waitUntilDue().sends.first)
        #expect(again.command == sent.command && again.sending == Sending(term: 7))
    }

    @Test func `a command whose copy may be on its way to a later leader is not sent to an earlier one`() throws {
        let harness = ClientHarness()
        harness.term = 7
        let sent = try harness.open(1, .post("x"))
        harness.disconnect()
        harness.term = 6
        #expect(harness.greet(leader: harness.node).sends.isEmpty)
        // New commands can be sent to this leader, since no copy of them went to a later term.
        harness.submit(2, .post("y"))
        let other = try #require(harness.waitUntilDue().sends.first)
        #expect(other.sending == Sending(term: 6) && other.command?.sequence == 2)
        harness.term = 8
        harness.disconnect()
        let again = try #require(harness.greet(leader: harness.node).sends.first { $0.command?.sequence == 1 })
        #expect(again.command?.command == sent.command?.command && again.sending == Sending(term: 8, isRepeated: true))
    }

    @Test func `a node that stays without a quorum is left for the next one`() throws {
        let harness = ClientHarness()
        var sent = try harness.open(1, .post("x"))
        let first = harness.node
        for _ in 0..<100 where harness.node == first {
            let failure = Response.failed(JobboardError(.unavailable, "no quorum", outcome: .notApplied))
            harness.answer(sent.number, failure)
            if let next = harness.waitUntilDue().sends.first { sent = next }
        }
        #expect(harness.node != first)
        #expect(harness.now >= Moment(nanoseconds: .milliseconds(200)))
        #expect(harness.now < Moment(nanoseconds: .milliseconds(1000)))
    }

    @Test func `a node that owes an answer and says nothing is left`() throws {
        let harness = ClientHarness()
        _ = try harness.open(1, .post("x"))
        #expect(harness.wait(milliseconds: 1999).connect == nil)
        #expect(harness.wait(milliseconds: 1).connect != nil)
    }

    @Test func `a leader that can't be reached twice is asked for through another node`() {
        let harness = ClientHarness(nodes: ["a:1"])
        harness.submit(1, .post("x"))
        harness.term = 0
        #expect(harness.greet(leader: "b:1").connect?.node == "b:1")
        #expect(harness.disconnect().connect.map { $0.unreachable == nil } == true)
        _ = harness.wait(milliseconds: 300)
        #expect(harness.greet(leader: "b:1").connect?.node == "b:1")
        let third = harness.disconnect().connect
        #expect(third?.node == "a:1" && third?.unreachable == "b:1")
        _ = harness.wait(milliseconds: 300)
        harness.term = 3
        let relayed = harness.greet(leader: "b:1")
        #expect(relayed.connect == nil && !relayed.sends.isEmpty)
    }

    @Test func `a node that hangs is passed over while the others are tried`() throws {
        let harness = ClientHarness()
        _ = try harness.open(1, .post("x"))
        let hanging = harness.node
        #expect(harness.wait(milliseconds: 2000).connect != nil)
        for _ in 0..<5 {
            if harness.disconnect().connect == nil { _ = harness.waitUntilDue() }
            #expect(harness.node != hanging)
        }
    }

    @Test func `after a timeout at the leader, the node that named it is asked to relay`() {
        let harness = ClientHarness()
        harness.submit(1, .post("x"))
        let follower = harness.node
        harness.greet(leader: "d:1")
        _ = harness.wait(milliseconds: 1500)
        let next = harness.disconnect().connect
        #expect(next?.node == follower && next?.unreachable == "d:1")
    }

    @Test func `a node that does not greet is left`() {
        let harness = ClientHarness()
        harness.submit(1, .post("x"))
        let connection = harness.connection
        harness.play { machine, now, _ in _ = machine.connected(connection, now: now) }
        let left = harness.wait(milliseconds: 1000)
        #expect(left.closes == [connection] && left.connect != nil)
    }

    @Test func `only the leader makes a client forget the addresses that it has learned`() {
        var directory = NodeDirectory(nodes: ["given:1"], start: 0)
        for generation in 0..<50 {
            directory.learned(members: ["a:\(generation)", "b:\(generation)"], fromLeader: true)
            directory.learned(members: ["stale:1"])
        }
        #expect(Set((0..<directory.count).map { _ in directory.choose() }) == ["given:1", "a:49", "b:49", "stale:1"])
    }

    @Test func `a node that is slow to greet gets more time, unless another one leads`() {
        var directory = NodeDirectory(nodes: ["a:1", "b:1"], start: 0)
        func timeout(_ node: String) -> Int64 {
            directory.handshakeDeadline(at: node, timeout: 10, now: Moment(nanoseconds: 0)).nanoseconds
        }
        for expected: Int64 in [10, 20, 40, 80, 80] {
            #expect(timeout("a:1") == expected && timeout("b:1") == 10)
            directory.handshakeTimedOut(at: "a:1")
        }
        directory.handshakeSucceeded(at: "b:1", naming: "a:1")
        #expect(timeout("a:1") == 80)
        directory.handshakeSucceeded(at: "b:1", naming: "b:1")
        #expect(timeout("a:1") == 10)

        let harness = ClientHarness(nodes: ["a:1"])
        harness.submit(1, .post("x"))
        for milliseconds: Int64 in [1000, 2000] {
            let connection = harness.connection
            harness.play { machine, now, _ in _ = machine.connected(connection, now: now) }
            #expect(harness.wait(milliseconds: milliseconds - 1).closes.isEmpty)
            #expect(harness.wait(milliseconds: 1).closes == [connection])
        }
    }

    @Test func `after all nodes failed there is a pause before each attempt`() {
        let harness = ClientHarness(nodes: ["a:1", "b:1"])
        harness.submit(1, .post("x"))
        #expect(harness.disconnect().connect != nil)
        #expect(harness.disconnect().connect != nil)
        var pauses: [Int64] = []
        for _ in 0..<20 {
            #expect(harness.disconnect().connect == nil)
            let before = harness.now
            #expect(harness.waitUntilDue().connect != nil || harness.now >= Moment(nanoseconds: .milliseconds(10_000)))
            pauses.append(harness.now.nanoseconds - before.nanoseconds)
        }
        #expect(pauses[0] <= Backoff.Span().shortest)
        #expect(pauses.allSatisfy { $0 >= Backoff.Span().shortest / 2 && $0 <= Backoff.Span().longest })
    }

    @Test func `nodes of another cluster are refused`() {
        let harness = ClientHarness { $0.cluster = "mine" }
        harness.submit(1, .post("x"))
        let connection = harness.connection
        #expect(harness.greet(cluster: "theirs").closes == [connection])
    }

    @Test func `calls past the limit end as overloaded and the wire holds no more than its share`() throws {
        let harness = ClientHarness {
            $0.maximumOnWire = 3
            $0.maximumCalls = 6
        }
        _ = try harness.open(1, .post("x"))
        var sent = 1
        for waiter in 2...6 { sent += harness.submit(waiter, .post("x")).sends.count }
        #expect(sent == 3)
        #expect(harness.submit(7, .post("x")).error(for: 7)?.code == .overloaded)
    }

    @Test func `late news of an earlier connection changes nothing`() throws {
        let harness = ClientHarness()
        let sent = try harness.open(1, .post("x"))
        let old = harness.connection
        harness.disconnect()
        let late = harness.play {
            $0.received(.outcome(.posted([], duplicates: [])), number: sent.number, on: old, now: $1, actions: &$2)
        }
        #expect(late.completions.isEmpty)
        #expect(harness.play { $0.disconnected(old, because: .init(.other, "again"), now: $1, actions: &$2) }.connect == nil)
    }
}
