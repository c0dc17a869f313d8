import BoardState
import Testing

@testable import NodeEngine

@Suite struct ClaimsAwaitingIndexTests {
    private func client(_ request: UInt64) -> ClientReference { ClientReference(connection: 1, request: request) }

    @Test func `claims by name wait for the first one, and are then released once each and in order`() {
        var machine = BoardMachine()
        var events: [JobEvent] = []
        let open = Command.openSession(SessionKey(high: 1, low: 1), ttlMilliseconds: 60_000)
        let post = Command.post(board: "b", jobs: [NewJob(id: JobID(high: 7, low: 1), name: "n")])
        _ = machine.apply(SessionCommand(session: 0, sequence: 0, acknowledgedBelow: 0, command: open), events: &events)
        _ = machine.apply(SessionCommand(session: 1, sequence: 1, acknowledgedBelow: 1, command: post), events: &events)
        let want = ClaimNext(board: "b", who: "w", name: "n")
        var awaitingIndex = ClaimsAwaitingIndex()
        awaitingIndex.proposed(want, in: machine)
        for request: UInt64 in [4, 2, 4, 3] {
            let call = SessionCommand(session: 1, sequence: request, acknowledgedBelow: 1, command: .claimNext(want))
            awaitingIndex.add(Write(client: client(request), call: call, deadline: 0, waits: false))
        }
        _ = awaitingIndex.remove(client(2))
        let early = awaitingIndex.removeReleased(in: machine)
        let wasFirst = awaitingIndex.settled(want)
        let released = awaitingIndex.removeReleased(in: machine)
        #expect(early.isEmpty && wasFirst && awaitingIndex.isEmpty)
        #expect(released.map(\.client) == [client(4), client(3)])
    }
}
