import BoardRules
import Jobboard
import Testing
import WireFormat

@Suite struct ClientDeadlineTests {
    @Test func `a node that hangs is left although each call gives up earlier`() {
        let harness = ClientHarness()
        harness.submit(1, .read(.status, fresh: false), seconds: 1)
        _ = harness.greet()
        #expect(harness.wait(milliseconds: 1500).error(for: 1)?.code == .unavailable)
        harness.submit(2, .read(.status, fresh: false), seconds: 1)
        #expect(harness.wait(milliseconds: 500).connect != nil)
    }

    @Test func `a node that is silent for the timeout of a heartbeat is left`() {
        let harness = ClientHarness()
        harness.submit(1, .heartbeat(SessionToken(high: 1, low: 1)), seconds: 1)
        _ = harness.greet()
        let connection = harness.connection
        #expect(harness.wait(milliseconds: 999).closes.isEmpty)
        #expect(harness.wait(milliseconds: 1).closes == [connection])
    }

    @Test func `a write that was never sent ends as unavailable and not applied`() {
        let harness = ClientHarness()
        harness.submit(1, .post("x"))
        let error = harness.wait(milliseconds: 10_000).error(for: 1)
        #expect(error?.code == .unavailable)
        #expect(error?.outcome == .notApplied)
    }

    @Test func `a write that was sent ends as unavailable and unknown`() throws {
        let harness = ClientHarness()
        _ = try harness.open(1, .post("x"), seconds: 1)
        let error = harness.wait(milliseconds: 1000).error(for: 1)
        #expect(error?.code == .unavailable)
        #expect(error?.outcome == .unknown)
    }

    @Test func `a write that only lost connections know of ends as unknown`() throws {
        let harness = ClientHarness()
        _ = try harness.open(1, .post("x"), seconds: 1)
        harness.disconnect()
        #expect(harness.wait(milliseconds: 1000).error(for: 1)?.outcome == .unknown)
    }

    @Test func `a write that every node refused to take ends as not applied`() throws {
        let harness = ClientHarness()
        let sent = try harness.open(1, .post("x"), seconds: 1)
        harness.answer(sent.number, .elsewhere(.notLeader(leader: nil)))
        #expect(harness.wait(milliseconds: 1000).error(for: 1)?.outcome == .notApplied)
    }

    @Test func `a write with an unknown outcome stays unknown after a refusal of its retry`() throws {
        let harness = ClientHarness()
        let sent = try harness.open(1, .post("x"), seconds: 1)
        harness.answer(sent.number, .failed(JobboardError(.unavailable, "quorum lost", outcome: .unknown)))
        let again = try #require(harness.waitUntilDue().sends.first)
        harness.answer(again.number, .elsewhere(.notLeader(leader: nil)))
        #expect(harness.wait(milliseconds: 1000).error(for: 1)?.outcome == .unknown)
    }

    @Test func `a read ends as not applied whatever happened`() {
        let harness = ClientHarness()
        harness.submit(1, .read(.status, fresh: true), seconds: 1)
        #expect(harness.greet(leader: harness.node).sends.count == 1)
        #expect(harness.wait(milliseconds: 1000).error(for: 1)?.outcome == .notApplied)
    }

    @Test func `only what is overdue ends`() {
        let harness = ClientHarness()
        harness.submit(1, .post("x"), seconds: 2)
        harness.submit(2, .post("x"), seconds: 1)
        #expect(harness.machine.nextWakeup == Moment(nanoseconds: .milliseconds(1000)))
        #expect(harness.wait(milliseconds: 1000).completions.map(\.waiter) == [2])
        #expect(harness.wait(milliseconds: 1000).completions.map(\.waiter) == [1])
    }

    @Test func `an answer that comes after the deadline finds no caller`() throws {
        let harness = ClientHarness()
        let sent = try harness.open(1, .post("x"), seconds: 1)
        harness.wait(milliseconds: 1000)
        harness.submit(2, .post("y"))
        #expect(harness.answer(sent.number, .outcome(.posted([], duplicates: []))).completions.isEmpty)
    }

    @Test func `closing tells the open calls whether they may have had their effect`() throws {
        let harness = ClientHarness { $0.maximumOnWire = 1 }
        _ = try harness.open(1, .post("x"))
        harness.submit(2, .post("y"))
        let closed = harness.play { $0.close(now: $1, actions: &$2) }
        #expect(closed.error(for: 1) == JobboardError(.closed, "the client was shut down", outcome: .unknown))
        #expect(closed.error(for: 2)?.outcome == .notApplied)
        #expect(closed.finished)
        #expect(closed.sends.last?.command?.command == .closeSession)
        #expect(harness.submit(3, .post("z")).error(for: 3)?.code == .closed)
    }
}
