import FuzzTargets
import Testing

/// Fuzzing starts from the golden bytes, so every new kind of message is fuzzed from the beginning. Set `UPDATE_FUZZ_SEEDS=1`
/// to write the missing seeds.
struct FuzzSeedTests {
    @Test func `every golden sample is a fuzz seed`() throws {
        for sample in GoldenSamples.commands + GoldenSamples.sessionCommands + GoldenSamples.flow.commands {
            #expect(try Corpus.holds([1] + sample.bytes, as: sample.testDescription, of: "commands"))
        }
        let bodies = [
            ("requests", GoldenSamples.requests), ("responses", GoldenSamples.responses), ("peers", GoldenSamples.peers),
            ("transfers", GoldenSamples.transfers), ("greetings", GoldenSamples.handshakes),
            ("requests", GoldenSamples.flow.requests), ("responses", GoldenSamples.flow.responses),
        ]
        for (target, samples) in bodies {
            for sample in samples {
                #expect(try Corpus.holds(body(of: sample.bytes), as: sample.testDescription, of: target))
            }
        }
    }
}
