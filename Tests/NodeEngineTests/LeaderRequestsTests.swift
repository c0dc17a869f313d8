import BoardState
import Testing

@testable import NodeEngine

@Suite struct LeaderRequestsTests {
    private static let want = ClaimNext(board: "b", who: "w")

    private static func write(_ sequence: UInt64, request: UInt64? = nil, _ command: Command = .closeSession) -> Write {
        let call = SessionCommand(session: 1, sequence: sequence, acknowledgedBelow: 1, command: command)
        return Write(
            client: ClientReference(connection: 1, request: request ?? sequence), call: call, deadline: 1000, waits: true,
            isIdentified: true)
    }

    @Test func `a deposed leader tells what the next one can take from what it may have to commit`() {
        var settings = EngineSettings(cluster: "test", clientAddresses: [:])
        settings.batchCommands = 2
        var leader = LeaderRequests(settings)
        leader.lead(3)
        let machine = BoardMachine()
        let claim = Self.write(2, .claimNext(Self.want))
        for write in [Self.write(1), claim, Self.write(3)] {
            let isAdded = leader.writes.add(write, growth: 0)
            #expect(isAdded)
        }
        leader.claims.queued(claim, Self.want, in: machine)
        // A copy of the claim waits for its outcome, and another claim for a job.
        guard case .wait? = leader.claims.joinCopy(Self.write(2, request: 20, .claimNext(Self.want))) else {
            Issue.record("the copy does not wait")
            return
        }
        leader.claims.parked.park(Self.write(4, .claimNext(Self.want)), Self.want, overtaken: true)
        leader.noOpAnswers.add(Self.write(5).call, .claimed([]), limit: 10)
        #expect(leader.writes.propose(as: 7, term: 3) != nil)
        leader.checkInvariants(leads: 3, applied: 6)

        let ended = leader.loseLeadership()
        #expect(ended.proposed.map(\.request) == [1, 2, 20])
        #expect(ended.unproposed.map(\.request) == [3])
        #expect(ended.waiting.map(\.request) == [4])
        leader.checkInvariants(leads: 0, applied: 6)
    }
}
