import BoardRules
import Consensus
import Testing

@testable import NodeEngine

@Suite struct PendingWritesTests {
    private static func pending(_ change: (inout EngineSettings) -> Void = { _ in }) -> PendingWrites {
        var settings = EngineSettings(cluster: "test", clientAddresses: [:])
        change(&settings)
        return PendingWrites(settings)
    }

    private static func write(_ sequence: UInt64) -> Write {
        let call = SessionCommand(session: 1, sequence: sequence, acknowledgedBelow: 1, command: .closeSession)
        return Write(client: ClientReference(connection: 1, request: sequence), call: call, deadline: 0, waits: false)
    }

    private func add(_ sequences: [UInt64], to writes: inout PendingWrites) {
        for sequence in sequences {
            let isAdded = writes.add(Self.write(sequence), growth: 0)
            #expect(isAdded)
        }
    }

    private static func entry(_ index: LogIndex) -> Entry {
        Entry(
            kind: .commands, term: 1, index: index, time: 0, firstCommand: 0, commandCount: 2, parent: .zero, digest: .zero,
            block: [])
    }

    @Test func `writes are proposed in full batches, and leave when their entry is applied`() {
        var writes = Self.pending { $0.batchCommands = 2 }
        add([1, 2, 3], to: &writes)
        #expect(writes.hasFullBatch && writes.lastBatch == 2)
        #expect(writes.propose(as: 7, term: 1)?.writes.map(\.call.sequence) == [1, 2])
        #expect(!writes.hasFullBatch && !writes.isEmpty && writes.hasProposed)
        #expect(writes.committed(Self.entry(6)) == nil, "another leader's entry")
        #expect(writes.committed(Self.entry(7))?.writes.count == 2)
        #expect(!writes.hasProposed && writes.finishedBatches == 1)
        writes.recount()
    }

    @Test func `no more is proposed while too many bytes are uncommitted`() {
        var writes = Self.pending {
            $0.batchCommands = 1
            $0.waitingBytes = 1
        }
        add([1, 2], to: &writes)
        #expect(writes.propose(as: 1, term: 1) != nil)
        #expect(writes.propose(as: 2, term: 1) == nil)
        #expect(writes.committed(Self.entry(1)) != nil)
        #expect(writes.propose(as: 2, term: 1) != nil)
    }

    @Test func `a leader that is deposed tells writes that were proposed from those that were not`() {
        var writes = Self.pending { $0.batchCommands = 1 }
        add([1, 2], to: &writes)
        let isDeferred = writes.deferUntilTermStart(Self.write(3))
        #expect(isDeferred)
        #expect(writes.propose(as: 1, term: 1) != nil)
        let (unproposed, proposed) = writes.loseLeadership()
        #expect(unproposed.map(\.call.sequence) == [2, 3] && proposed.map(\.call.sequence) == [1])
        #expect(writes.finishedBatches == writes.lastBatch)
        writes.checkInvariants(leads: false, term: 2, applied: 0)
    }
}
