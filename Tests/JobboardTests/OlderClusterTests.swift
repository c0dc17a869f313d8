import BoardRules
import Jobboard
import TestSupport
import Testing
import WireFormat

/// A cluster that is too old gets one line, and no other form of the request.
@Suite(.alone, .timeLimit(.minutes(5))) struct OlderClusterTests {
    private static let line =
        "this cluster is older than format 6; upgrade its nodes to 0.6.0 and run 'jobboard upgrade finalize'"

    @Test func `an older node gets no request, and a later call tries again`() {
        let client = ClientHarness()
        client.knowsAttempts = false
        client.submit(1, .post("a"))
        let greeted = client.greet(leader: client.node)
        let error = greeted.error(for: 1)
        #expect(error?.code == .unsupported && error?.message == Self.line && error?.outcome == .notApplied)
        #expect(greeted.sends.isEmpty && greeted.connect == nil)
        client.knowsAttempts = true
        client.submit(2, .read(.status, fresh: false))
        #expect(client.greet(leader: client.node).sends.count == 1)
    }

    @Test(arguments: [false, true]) func `only a node that can decode it gets an explicit same`(isNew: Bool) throws {
        let client = ClientHarness()
        client.knowsFormatSeven = isNew
        var job = NewJob(id: JobID(high: 1, low: 2), name: "erase")
        job.key = "k"
        job.onConflict = .same
        let sent = try client.open(1, .write(.post(board: "b", jobs: [job])))
        #expect(sent.command?.command.facts.newJobs.map(\.chosenConflict) == [isNew ? .same : nil])
    }

    @Test func `an older node can still be asked about itself`() {
        let client = ClientHarness { $0.followsLeader = false }
        client.knowsAttempts = false
        client.submit(1, .read(.status, fresh: false))
        #expect(client.greet(leader: client.node).sends.count == 1)
    }

    @Test func `a node that tells nothing of itself is not taken for an older one`() {
        let client = ClientHarness()
        client.knowsAttempts = false
        client.submit(1, .read(.status, fresh: false))
        #expect(client.greet().sends.count == 1)
    }

    @Test func `a worker gives back a claim without attempts and stops, unless that claim has ended`() async throws {
        let node = try await FakeNode.start()
        let client = try JobboardClient(nodes: [node.address])
        let worker = JobboardWorker(board: client, name: "w", clock: SteppedClock())
        let notes = Notes()
        worker.register { (_: JobboardWorker.Context) in
            notes.add("started")
            return .consume()
        }
        let running = Task { try await worker.run() }
        var requests = node.requests.makeAsyncIterator()
        var job = claimedJob()
        job.ownerKnowsAttempts = false
        let claim = ClaimCredential(board: "b", job: job.id, who: "w", fence: 5)
        for outcome in [Outcome.refused(JobboardError(.notClaimed, "it was released")), .changed(job)] {
            try #require(await requests.next()).answer(.outcome(.claimed([job])))
            let back = try #require(await requests.next())
            #expect(back.command?.command == .abandonUnstarted(claim, delayMilliseconds: nil))
            back.answer(.outcome(outcome))
        }
        let error = await #expect(throws: JobboardError.self) { try await running.value }
        #expect(error?.code == .unsupported && error?.message == Self.line && notes.all.isEmpty)
        await client.shutdown()
    }
}
