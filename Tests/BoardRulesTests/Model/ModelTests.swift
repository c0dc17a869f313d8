import Primitives
import TestSupport
import Testing

@Suite struct ModelTests {
    @Test(arguments: FormatHistory.all) func `the machine does what the plain model does`(history: FormatHistory) {
        let count: UInt64 = history.first == .newest ? 9 : history.last == .newest ? 4 : history.first == history.last ? 3 : 2
        let (seeds, steps): (Range<UInt64>, Int) =
            history.isThorough ? (11..<(11 + count), 3300) : (11..<(history.last == .newest ? 13 : 12), 1000)
        var reached: Set<Model.Rule> = []
        for seed in seeds {
            var run = ModelRun(seed: seed, history: history)
            for step in 0..<steps {
                run.raise(to: history.format(at: step, of: steps))
                do {
                    try run.step(step)
                } catch {
                    Issue.record("seed \(seed), step \(step): \(error)")
                    return
                }
            }
            #expect(run.accepted > steps * 42 / 100 && run.keys.repetitions > steps / 66)
            reached.formUnion(run.model.reached)
        }
        // The other runs have too few commands for the rarest rules.
        guard history.isThorough, history.first == .newest || history.last == .one else { return }
        #expect(Model.Rule.all(in: history.last).subtracting(reached) == [], "the random commands miss these rules")
    }

    @Test func `conversations go as in the plain model`() {
        var reached: Set<Model.Rule> = []
        for seed in 21...(runsProofs ? 32 : 24) as ClosedRange<UInt64> {
            var run = ModelRun(seed: seed, history: FormatHistory(first: .newest, last: .newest), conversations: 75)
            for step in 0..<1200 {
                do {
                    try run.step(step)
                } catch {
                    Issue.record("seed \(seed), step \(step): \(error)")
                    break
                }
            }
            reached.formUnion(run.model.reached)
        }
        #expect(Model.Rule.ofConversations.subtracting(reached) == [], "the random commands miss these rules")
    }
}
