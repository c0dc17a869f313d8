import TestSupport
import Testing

@testable import BoardRules
@testable import BoardState

@Suite struct EventChainTests {
    private struct Key: Hashable {
        var board: String
        var job: JobID
    }

    @Test func `a printed event shows its public fields`() {
        let time = JobTimestamp(milliseconds: 0)
        let event = JobEvent(position: 5, kind: .failed, time: time, board: "b", job: nil, name: "n", fence: 0, failure: "no ink")
        #expect("\(event)".contains(#"fence: Optional(0), failure: Optional("no ink"), previous: nil"#))
    }

    /// Also over claims that expire, jobs that are trashed by a timer, and jobs that are posted again once they are forgotten.
    @Test(arguments: FormatHistory.all, runsProofs ? [21, 22] : [21] as [UInt64])
    func `each event names the one before it of its job, and the board knows the last one`(history: FormatHistory, seed: UInt64)
        throws
    {
        let steps = history.isThorough ? 3000 : 800
        var maker = CommandMaker(seed: seed)
        var fixture = BoardFixture(format: history.first, limits: RandomCommandTests.limits)
        var last: [Key: UInt64] = [:]
        for step in 0..<steps {
            fixture.machine.raise(to: history.format(at: step, of: steps))
            var events: [JobEvent] = []
            if maker.random.chance(40) {
                fixture.wait(Int64(maker.random.below(400)))
                events += fixture.events
            }
            try maker.look(at: fixture.machine)
            _ = fixture.run(maker.command())
            events += fixture.events
            for event in events {
                guard let job = event.job else { continue }
                let key = Key(board: event.board, job: job)
                #expect(event.previous == (event.kind == .posted ? nil : last[key]), "\(event)")
                last[key] = event.position
            }
            for event in events {
                guard let job = event.job, let position = fixture.machine.lastEvent(of: job, on: event.board) else { continue }
                #expect(position == last[Key(board: event.board, job: job)])
            }
        }
        #expect(last.count > 100)
    }
}
