import BoardRules
import Jobboard
import Testing
import WireFormat

@Suite struct ClientWaitingTests {
    private let nothing = Response.outcome(.claimed([]))

    @Test func `a long wait is asked for in slices, each a command of its own`() throws {
        let harness = ClientHarness()
        let first = try harness.open(1, .next(wait: 25_000))
        #expect(first.waitMilliseconds == 10_000)
        harness.now = harness.now.adding(.milliseconds(10_000))
        let second = try #require(harness.answer(first.number, nothing).sends.first)
        #expect(second.command?.sequence == 2)
        harness.now = harness.now.adding(.milliseconds(10_000))
        let third = try #require(harness.answer(second.number, nothing).sends.first)
        #expect(third.waitMilliseconds == 5000)
        harness.now = harness.now.adding(.milliseconds(5000))
        #expect(harness.answer(third.number, nothing).response(for: 1) == nothing)
    }

    @Test func `a node that gives up a wait early is not asked again at once`() throws {
        let harness = ClientHarness()
        let first = try harness.open(1, .next(wait: 25_000))
        #expect(harness.answer(first.number, nothing).sends.isEmpty)
        #expect(harness.waitUntilDue().sends.count == 1)
    }

    @Test func `a wait keeps the connection for its slice and no longer`() throws {
        let harness = ClientHarness()
        _ = try harness.open(1, .next(wait: 25_000))
        #expect(harness.wait(milliseconds: 11_999).connect == nil)
        #expect(harness.wait(milliseconds: 1).connect != nil)
    }

    @Test func `a cancelled wait is called off at the node`() throws {
        let harness = ClientHarness()
        harness.submit(1, .waitForClaimable(board: "b", wait: .milliseconds(5000)), ticket: 9)
        let sent = try #require(harness.greet(leader: harness.node).sends.first)
        let cancelled = harness.play { $0.cancel(tickets: [9], now: $1, actions: &$2) }
        #expect(cancelled.sends.map(\.request) == [.cancel(sent.number)])
        #expect(cancelled.error(for: 1) == JobboardError.cancelled(outcome: .notApplied))
        #expect(harness.answer(sent.number, .ready(true)).completions.isEmpty)
    }

    @Test func `a claim that was granted while it was cancelled is given back`() throws {
        let harness = ClientHarness()
        let claim = try harness.open(1, .next(wait: 5000), ticket: 9)
        let cancelled = harness.play { $0.cancel(tickets: [9], now: $1, actions: &$2) }
        #expect(cancelled.sends.map(\.request) == [.cancel(claim.number)])
        let opening = try #require(harness.answer(claim.number, .outcome(.claimed([claimedJob(2, fence: 5)]))).sends.first)
        let back = try #require(harness.answer(opening.number, .outcome(.sessionOpened(91))).sends.first)
        let credential = ClaimCredential(board: "b", job: JobID(high: 1, low: 2), who: "w", fence: 5)
        #expect(back.command?.command == .abandonUnstarted(credential, delayMilliseconds: nil))
    }

    @Test func `a cancelled claim whose connection broke is asked for once more, to give back what it got`() throws {
        let harness = ClientHarness()
        let claim = try harness.open(1, .next(wait: 5000), ticket: 9)
        harness.play { $0.cancel(tickets: [9], now: $1, actions: &$2) }
        harness.disconnect()
        let again = try #require(harness.greet(leader: harness.node).sends.first)
        #expect(again.command == claim.command)
        #expect(again.waitMilliseconds == 0)
        #expect(harness.answer(again.number, nothing).sends.isEmpty)
    }

    @Test func `a cancelled write that was sent may have had its effect`() throws {
        let harness = ClientHarness()
        let command = Command.post(board: "b", jobs: [NewJob(name: "n")])
        let post = try harness.open(1, .write(command), ticket: 9)
        #expect(harness.play { $0.cancel(tickets: [9], now: $1, actions: &$2) }.error(for: 1)?.outcome == .unknown)
        #expect(harness.answer(post.number, .outcome(.posted([claimedJob()], duplicates: [false]))).completions.isEmpty)
    }

    @Test func `a cancelled claim of one job is given back, too`() throws {
        let harness = ClientHarness()
        let command = Command.claim(board: "default", job: JobID(high: 1, low: 2), who: "w", leaseMilliseconds: nil)
        let claim = try harness.open(1, .write(command), ticket: 9)
        harness.play { $0.cancel(tickets: [9], now: $1, actions: &$2) }
        let back = try #require(harness.answer(claim.number, .outcome(.claimed([claimedJob(2, fence: 5)]))).sends.first)
        let credential = ClaimCredential(board: "b", job: JobID(high: 1, low: 2), who: "w", fence: 5)
        #expect(back.command?.command == .abandonUnstarted(credential, delayMilliseconds: nil))
    }

    @Test func `a claim that timed out is given back when it arrives after all`() throws {
        let harness = ClientHarness()
        let claim = try harness.open(1, .next(wait: 0), seconds: 1)
        #expect(harness.wait(milliseconds: 1000).error(for: 1)?.outcome == .unknown)
        let late = harness.answer(claim.number, .outcome(.claimed([claimedJob()])))
        #expect(late.completions.isEmpty)
        guard case .abandonUnstarted = late.sends.first?.command?.command else { return #expect(Bool(false), "kept the job") }
    }

    @Test func `closing waits for a claim to be given back, but not forever`() throws {
        let harness = ClientHarness()
        let claim = try harness.open(1, .next(wait: 0))
        #expect(!harness.play { $0.close(now: $1, actions: &$2) }.finished)
        let back = harness.answer(claim.number, .outcome(.claimed([claimedJob()])))
        #expect(!back.finished && back.sends.count == 1)
        #expect(harness.wait(milliseconds: 1000).finished)
    }

    @Test func `a call cancelled before it was sent leaves nothing behind`() {
        let harness = ClientHarness()
        harness.submit(1, .next(wait: 5000), ticket: 9)
        #expect(harness.play { $0.cancel(tickets: [9], now: $1, actions: &$2) }.completions.count == 1)
        #expect(harness.greet(leader: harness.node).sends.isEmpty)
        #expect(harness.play { $0.cancel(tickets: [9], now: $1, actions: &$2) }.completions.isEmpty)
    }
}
