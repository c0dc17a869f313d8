import Primitives
import TestSupport
import Testing

@Suite struct ModelTests {
    @Test(arguments: FormatHistory.all) func `the machine does what the plain model does`(history: FormatHistory) {
        let (seeds, steps): (ClosedRange<UInt64>, Int) = runsAllTests ? (11...16, 3300) : (11...12, 1000)
        var reached: Set<Model.Rule> = []
        for seed in seeds {
            var run = ModelRun(seed: seed, format: history.first)
            for step in 0..<steps {
                run.raise(to: history.format(at: step, of: steps))
                do {
                    try run.step(step)
                } catch {
                    Issue.record("seed \(seed), step \(step): \(error)")
                    return
                }
            }
            #expect(run.accepted > steps * 46 / 100 && run.keys.repetitions > steps / 66)
            reached.formUnion(run.model.reached)
        }
        // The short runs have too few commands for the rarest rules.
        guard runsAllTests else { return }
        #expect(Model.Rule.all(in: history.last).subtracting(reached) == [], "the random commands miss these rules")
    }
}
