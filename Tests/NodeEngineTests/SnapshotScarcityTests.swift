import Consensus
import DiskSimulation
import EventLog
import NodeEngine
import NodeStorage
import PeerProtocol
import Testing
import WireFormat

/// Snapshots while descriptors are short: that there is none is never said of one that can't be opened now.
@Suite struct SnapshotScarcityTests {
    @Test func `a peer that asks for a snapshot is not told that there is none, and the scrubber finds no corruption`() throws {
        let lone = try LoneEngine()
        let state = lone.engine.state
        let last = try #require(lone.engine.replica.log.summaries.first { $0.index == state.index })
        let disk = SimulatedDisk()
        let snapshotService = SnapshotService(on: disk, settings: EngineSettings(cluster: "test", clientAddresses: [:]))
        guard case .snapshotTaken(let snapshot?, _) = try snapshotService.write(state, upTo: last) else {
            Issue.record("no snapshot was taken")
            return
        }
        let questions: [Transfer] = [.askContents(nil), .askContents(snapshot), .askContentsAt(state.index)]
        for asks in 0...1 {
            for question in questions {
                // A new desk has no file open.
                let server = SnapshotService(on: disk, settings: EngineSettings(cluster: "test", clientAddresses: [:]))
                disk.asksUntilScarce = asks
                let answer = server.answer(question)
                #expect(answer == nil || { if case .contents = answer?.answer { true } else { false } }(), "\(question)")
                #expect(answer?.corruption == nil)
                disk.asksUntilScarce = nil
                guard case .contents(snapshot, _)? = server.answer(question)?.answer else {
                    Issue.record("\(question) is not answered when descriptors are there again")
                    return
                }
            }
            disk.asksUntilScarce = asks
            #expect((try? snapshotService.scrub(maxBytes: 1 << 20)) == nil)
            disk.asksUntilScarce = nil
        }
    }
}
