import BoardRules
import Jobboard
import Testing
import WireFormat

@Suite struct ClientSessionTests {
    private let expired = Response.failed(JobboardError(.sessionExpired, "gone"))
    private let posted = Response.outcome(.posted([], duplicates: []))

    @Test func `an idle session that expired is replaced without anybody noticing`() throws {
        let harness = ClientHarness()
        let first = try harness.open(1, .post("x"))
        harness.answer(first.number, posted)
        let second = try #require(harness.submit(2, .post("y")).sends.first)
        let opening = try #require(harness.answer(second.number, expired).sends.first)
        #expect(opening.opensSession == 2)
        let again = try #require(harness.answer(opening.number, .outcome(.sessionOpened(71))).sends.first)
        #expect(again.command.map { [$0.session, $0.sequence] } == [2, 1])
        #expect(harness.answer(again.number, posted).response(for: 2) == posted)
    }

    @Test func `a command whose earlier answer was lost with the session ends as unknown`() throws {
        let harness = ClientHarness()
        _ = try harness.open(1, .post("x"))
        harness.submit(2, .post("y"))
        harness.disconnect()
        let retries = harness.greet(leader: harness.node).sends
        #expect(retries.count == 2)
        let error = harness.answer(retries[0].number, .outcome(.refused(JobboardError(.sessionExpired, "gone")))).error(for: 1)
        #expect(error?.code == .sessionExpired)
        #expect(error?.outcome == .unknown)
        // The other command may have taken effect, too: it must not be sent under the new session.
        harness.submit(3, .post("z"))
        #expect(harness.answer(retries[1].number, expired).error(for: 2)?.code == .sessionExpired)
    }

    @Test(arguments: [JobboardError.Code.unauthorized, .forbidden])
    func `a retry that is denied access ends as unknown`(code: JobboardError.Code) throws {
        let harness = ClientHarness()
        let denied = Response.failed(JobboardError(code, "no"))
        _ = try harness.open(1, .post("x"))
        harness.disconnect()
        let retry = try #require(harness.greet(leader: harness.node).sends.first)
        #expect(harness.answer(retry.number, denied).error(for: 1)?.outcome == .unknown)
        let first = try #require(harness.submit(2, .post("y")).sends.first)
        #expect(harness.answer(first.number, denied).error(for: 2)?.outcome == .notApplied)
    }

    @Test func `a retry after a lost connection stays in its old session although there is a new one`() throws {
        let harness = ClientHarness()
        _ = try harness.open(1, .post("x"))
        let other = try #require(harness.submit(2, .post("y")).sends.first)
        // The second command learns that the session is gone. Then the connection breaks before the first one is answered.
        harness.answer(other.number, expired)
        harness.disconnect()
        let sends = harness.greet(leader: harness.node).sends
        #expect(sends.compactMap { $0.command?.session ?? $0.opensSession }.sorted() == [1, 2])
    }

    @Test func `after a lost connection each session is presented before anything is sent under it`() throws {
        let harness = ClientHarness()
        let post = try harness.open(1, .post("x"))
        let opening = try #require(harness.submit(2, .next(wait: 5000)).sends.first)
        #expect(opening.opensSession == 2 && harness.presented.isEmpty)
        harness.answer(opening.number, .outcome(.sessionOpened(71)))
        harness.disconnect()
        let again = harness.greet(leader: harness.node).sends
        #expect(again.first?.command == post.command && again.count == 2)
        let token = SessionToken(high: 5, low: 6)
        #expect(
            harness.presented.map(\.request)
                == [1, 2].map {
                    .session(local: $0, token, ttlMilliseconds: 60_000, resumed: true)
                })
        #expect(harness.presented.allSatisfy { $0.connection == harness.connection })
    }

    @Test func `a full table of sessions is waited for`() throws {
        let harness = ClientHarness()
        harness.submit(1, .post("x"))
        let opening = try #require(harness.greet(leader: harness.node).sends.first)
        let full = JobboardError(.overloaded, "full")
        #expect(harness.answer(opening.number, .outcome(.refused(full))).completions.isEmpty)
        let again = try #require(harness.waitUntilDue().sends.first)
        #expect(again.request == opening.request)
    }

    @Test func `numbers are acknowledged up to the first one that has no answer`() throws {
        let harness = ClientHarness()
        let first = try harness.open(1, .post("x"))
        let second = try #require(harness.submit(2, .post("x")).sends.first)
        harness.answer(second.number, posted)
        let third = try #require(harness.submit(3, .post("x")).sends.first)
        #expect(third.command.map { [$0.sequence, $0.acknowledgedBelow] } == [3, 1])
        harness.answer(first.number, posted)
        let fourth = try #require(harness.submit(4, .post("x")).sends.first)
        #expect(fourth.command.map { [$0.sequence, $0.acknowledgedBelow] } == [4, 3])
    }

    @Test func `a claim that waits does not hold up the numbers of other commands`() throws {
        let harness = ClientHarness()
        let claim = try harness.open(1, .next(wait: 30_000))
        #expect(claim.command?.session == 1)
        let opening = try #require(harness.submit(2, .post("x")).sends.first)
        let post = try #require(harness.answer(opening.number, .outcome(.sessionOpened(91))).sends.first)
        harness.answer(post.number, posted)
        let next = try #require(harness.submit(3, .post("x")).sends.first)
        #expect(next.command.map { [$0.session, $0.acknowledgedBelow] } == [2, 2])
    }

    @Test func `a full window parks commands until the first answer comes`() throws {
        let harness = ClientHarness {
            $0.maximumOnWire = 10_000
            $0.maximumCalls = 10_000
        }
        let first = try harness.open(0, .post("x"))
        var sent = 1
        for waiter in 1...5000 { sent += harness.submit(waiter, .post("x")).sends.count }
        #expect(sent == Int(SessionLane.window))
        #expect(harness.answer(first.number, posted).sends.map { $0.command?.sequence } == [SessionLane.window + 1])
    }

    @Test func `a refused session ends what waited for it`() throws {
        let harness = ClientHarness()
        harness.submit(1, .post("x"))
        harness.submit(2, .post("y"))
        let opening = try #require(harness.greet(leader: harness.node).sends.first)
        let refused = harness.answer(opening.number, .failed(JobboardError(.forbidden, "no")))
        #expect(refused.error(for: 1)?.code == .forbidden)
        #expect(refused.error(for: 2)?.code == .forbidden)
    }
}
