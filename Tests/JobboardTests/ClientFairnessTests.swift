import BoardRules
import Jobboard
import Testing
import WireFormat

/// One call's wait or refusal delays no other.
@Suite struct ClientFairnessTests {
    private let gateway = ClientHarness { $0.hasManyCallers = true }

    @Test func `a gateway pauses only the call that was refused`() throws {
        let refused = try gateway.open(1, .post("x"))
        #expect(gateway.answer(refused.number, .failed(JobboardError(.overloaded, "busy"))).sends.isEmpty)
        #expect(gateway.submit(2, .post("y")).sends.count == 1)
        #expect(gateway.wait(milliseconds: 200).sends.map(\.number) == [refused.number])
    }

    @Test func `output that is refused pauses no other call, also of a single caller`() throws {
        let client = ClientHarness()
        let claim = ClaimCredential(board: "b", job: JobID(high: 1, low: 2), who: "w")
        let refused = try client.open(1, .write(.workflow(.emit(EmitRequest(claim, first: 0, values: [])))))
        #expect(client.answer(refused.number, .failed(JobboardError(.overloaded, "busy"))).error(for: 1)?.code == .overloaded)
        #expect(client.submit(2, .post("y")).sends.count == 1)
    }

    @Test func `exchanges that wait for the archive leave a gateway's window open`() throws {
        var job = NewJob(id: JobID(high: 1, low: 2), name: "n")
        job.after = [JobID(high: 3, low: 4)]
        let slow = Work.write(.exchange(Array(repeating: .post(board: "b", jobs: [job]), count: 1024)))
        _ = try gateway.open(1, slow)
        for waiter in 2...4 { #expect(gateway.submit(waiter, slow).sends.count == 1) }
        let quick = Work.write(.post(board: "b", jobs: [NewJob(id: job.id, name: "x")]))
        let opening = try #require(gateway.submit(5, quick).sends.first)
        var sent = try #require(gateway.answer(opening.number, .outcome(.sessionOpened(71))).sends.first)
        for waiter in 6..<5000 {
            gateway.answer(sent.number, .outcome(.posted([], duplicates: [])))
            sent = try #require(gateway.submit(waiter, quick).sends.first)
        }
    }

    @Test func `a parked claim doesn't stop other claims when the window has gone round`() throws {
        let harness = ClientHarness()
        let parked = try harness.open(1, .next(wait: 30_000))
        var renewals = 0
        for waiter in 2..<10_000 {
            let sends = harness.submit(waiter, .next(wait: 1000)).sends
            harness.answer(try #require(sends.first { $0.command != nil }).number, .outcome(.claimed([claimedJob()])))
            guard sends.contains(where: { $0.request == .cancel(parked.number) }) else { continue }
            #expect(harness.answer(parked.number, .outcome(.claimed([]))).sends.map(\.number) == [parked.number])
            renewals += 1
        }
        #expect(renewals == 3)
    }
}
