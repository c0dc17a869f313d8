import Testing

@testable import Consensus

@Suite struct ElectionTimerTests {
    private let settings = ReplicaSettings()

    private func timer(seed: UInt64) -> ElectionTimer { ElectionTimer(SplitMix64(seed: seed), deadline: 0) }

    @Test func `a node with little disk headroom waits until all others have tried`() {
        for seed in 1...100 as ClosedRange<UInt64> {
            var ample = timer(seed: seed)
            var short = timer(seed: seed + 1000)
            ample.reset(now: 1000, settings, headroom: .ample)
            short.reset(now: 1000, settings, headroom: .exhausted)
            #expect(ample.deadline >= 1000 + settings.electionTimeout)
            #expect(ample.deadline < short.deadline)
        }
    }

    @Test func `each failed attempt makes the next one later, until a leader is found`() {
        var timer = timer(seed: 1)
        var longest: [UInt64] = []
        for _ in 0..<4 {
            timer.retry(now: 0, settings)
            longest.append(timer.deadline)
        }
        #expect(longest[0] < settings.electionTimeout / 2 && longest[3] >= settings.electionTimeout)
        timer.leaderFound()
        timer.retry(now: 0, settings)
        #expect(timer.deadline < settings.electionTimeout / 2)
    }

    @Test func `when the leader's process has ended the nodes try one after another`() {
        for seed in 1...100 as ClosedRange<UInt64> {
            let deadlines = (0..<3).map { turn in
                var timer = timer(seed: seed + 1000 * UInt64(turn))
                timer.reset(now: 0, settings, headroom: .ample)
                timer.hurry(turn: turn, now: 0, settings)
                return timer.deadline
            }
            #expect(deadlines == deadlines.sorted() && Set(deadlines).count == 3)
        }
    }
}
