import BoardRules
import Consensus
import FuzzTargets
import PeerProtocol
import Testing
import WireFormat

/// Fuzzing starts from the golden bytes, so every new kind of message is fuzzed from the beginning. Set `UPDATE_FUZZ_SEEDS=1`
/// to write the missing seeds.
struct FuzzSeedTests {
    @Test func `every golden sample is a fuzz seed`() throws {
        let commands = [
            GoldenSamples.commands, GoldenSamples.sessionCommands, GoldenSamples.flow.commands, GoldenSamples.results.commands,
            GoldenSamples.exchangeCommands, GoldenSamples.workflowCommands,
        ]
        for sample in commands.joined() {
            #expect(try Corpus.holds([1] + sample.bytes, as: sample.testDescription, of: "commands"))
        }
        let bodies = [
            ("requests", GoldenSamples.requests), ("responses", GoldenSamples.responses), ("peers", GoldenSamples.peers),
            ("transfers", GoldenSamples.transfers), ("greetings", GoldenSamples.handshakes),
            ("requests", GoldenSamples.flow.requests), ("responses", GoldenSamples.flow.responses),
            ("requests", GoldenSamples.results.requests), ("responses", GoldenSamples.results.responses),
            ("requests", GoldenSamples.exchangeRequests), ("responses", GoldenSamples.exchangeResponses),
            ("requests", GoldenSamples.workflowRequests), ("responses", GoldenSamples.workflowResponses),
        ]
        for (target, samples) in bodies {
            for sample in samples {
                #expect(try Corpus.holds(body(of: sample.bytes), as: sample.testDescription, of: target))
            }
        }
    }

    @Test func `answers with the fields of format 5 are fuzz seeds`() throws {
        var step = JobStep("a", .sleep, startedOn: GoldenSamples.moment)
        step.withdraw(at: GoldenSamples.moment)
        step.order = 1
        step.digest = 2
        step.race = 1
        var job = GoldenSamples.bareJob
        job.changeRare { rare in
            rare.extras = JobExtras.changing(nil) { extras in
                extras.workflow = JobWorkflow.changing(nil) { values in
                    values.steps = StepList([step])
                    values.undone = [step]
                    values.rank = 1
                    values.lostSignals = 2
                    values.countsAtLastStep = FailureCounts(failures: 3, lostClaims: 4)
                    values.cancelledRun = CancelledRun(owner: "w", fence: 5, until: GoldenSamples.moment)
                }
            }
        }
        var page = JobsPage(jobs: [job], cursor: nil, position: 9)
        page.lostRanges = [LostRange(6..<8)]
        var status = GoldenSamples.status
        status.health = HealthStatus(sick: [.init(node: 2, sickness: .slowDisk)])
        status.archive[.finished].diagnostics = ArchiveStatus.Diagnostics()
        for (name, response) in [("jobs-with-races", Response.jobs(page)), ("status-with-health", .status(status))] {
            let bytes = body(of: response, number: 1)
            #expect(try bytes.withUnsafeBytes { try ClientCodec.decodeResponse($0) } == (1, response))
            #expect(try Corpus.holds(bytes, as: name, of: "responses"))
        }
    }

    @Test func `a hello with every fact is a fuzz seed`() throws {
        var facts = PeerFacts(
            membership: Digest(high: 1, low: 2), members: [1, 2, 3], epoch: 4, openings: OpeningHistory(last: 2, stamps: [5, 6]),
            met: OpeningMark(number: 7, stamp: 8), isCheck: true)
        let history = ClusterHistory(cluster: "c", began: 1, mark: 2, generation: 3, configuration: 4, voters: 3)
        facts.nodeHistory = NodeHistory(history: history, latest: 4, voters: [NodeID(1), NodeID(2), NodeID(3)])
        facts.generation = 3
        facts.datagramKey = Array(0..<32)
        facts.isEmpty = true
        facts.isReceiverRemoved = true
        facts.knowsFounders = true
        facts.receiverEntry.isMissing = true
        facts.receiverEntry.hasMoved = true
        facts.retired = [2]
        let hello = PeerHello(
            formats: FormatRange(1, 3), cluster: "c", from: NodeID(1), to: NodeID(2), nonce: Array(0..<32),
            extensions: facts.extensions)
        #expect(try PeerFacts(hello.extensions) == facts)
        #expect(try Corpus.holds(body(of: PeerCodec.encode(hello)), as: "all", of: "peer-facts"))
    }
}
