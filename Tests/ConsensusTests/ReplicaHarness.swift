@testable import Consensus

/// A few replicas without a network and disks: every message and every write waits until the script lets it through.
struct ReplicaHarness {
    struct Envelope {
        var from: NodeID
        var to: NodeID
        var message: Message
    }

    /// A node's disk: what is durable, and the writes that are not done yet.
    struct Shelf {
        var hardState = HardState(term: 0, vote: nil)
        /// The last entry that was compacted.
        var base = EntrySummary.beforeFirst
        var entries: [Entry] = []
        var ordered: [LogWrite] = []
    }

    private(set) var nodes: [NodeID: Replica] = [:]
    private(set) var shelves: [NodeID: Shelf] = [:]
    private(set) var letters: [Envelope] = []
    private(set) var cut: Set<NodeID> = []
    private(set) var halted: [String] = []
    /// The snapshots that nodes are fetching.
    private var wanted: [NodeID: SnapshotReference] = [:]
    private var clocks: [NodeID: UInt64] = [:]
    private var ids: [NodeID] = []
    private var founders = 0
    var transcript = Transcript()
    /// How far wall clocks are ahead, in milliseconds.
    var ahead: [NodeID: UInt64] = [:]

    /// `founders`: how many of the nodes are voters at first; nil for all.
    mutating func build(_ count: Int, founders: Int? = nil) {
        self.founders = founders ?? count
        ids = (1...UInt64(count)).map { NodeID($0) }
        for id in ids {
            shelves[id] = Shelf()
            clocks[id] = 0
            start(id)
        }
    }

    mutating func start(_ id: NodeID) {
        let shelf = shelves[id]!
        var settings = ReplicaSettings()
        settings.appendBytes = 1  // one entry per AppendEntries, so that scripts can tell them apart
        nodes[id] = Replica(
            id: id, configuration: Configuration(voters: Array(ids[..<founders])), settings: settings, blockEncoder: .toy,
            hardState: shelf.hardState,
            log: ReplicaLog(base: shelf.base, summaries: shelf.entries.map(\.summary), tail: shelf.entries),
            commit: shelf.base.index, snapshot: shelf.base.index > 0 ? .toy(shelf.base) : nil, seed: id.rawValue,
            now: moment(at: id))
    }

    private func moment(at id: NodeID) -> Moment {
        Moment(monotonic: clocks[id]!, wall: 1000 + clocks[id]! + ahead[id, default: 0])
    }

    /// Stops a node. Its pending writes are lost, and so are the messages in transit to and from it.
    mutating func crash(_ id: NodeID) {
        nodes[id] = nil
        shelves[id]!.ordered = []
        letters.removeAll { $0.from == id || $0.to == id }
    }

    mutating func setCut(_ id: NodeID, _ isCut: Bool) {
        if isCut { cut.insert(id) } else { cut.remove(id) }
    }

    mutating func step(_ id: NodeID, _ input: ReplicaInput) {
        guard var replica = nodes[id] else { return }
        var outputs: [ReplicaOutput] = []
        replica.step(input, at: moment(at: id), into: &outputs)
        replica.checkInvariants()
        nodes[id] = replica
        for output in outputs { take(output, from: id) }
    }

    private mutating func take(_ output: ReplicaOutput, from id: NodeID) {
        transcript.note(output, by: nodes[id]!)
        switch output {
        case .persist(let write): shelves[id]!.ordered.append(write)
        case .send(let to, let message): letters.append(Envelope(from: id, to: to, message: message))
        case .halt(let reason): halted.append(reason)
        case .committed(let index): step(id, .applied(index))
        case .load(let peer, let from, _):
            let entries = shelves[id]!.entries.filter { $0.index >= from }
            step(id, .loaded(for: peer, entries: entries))
        case .fetchSnapshot(let snapshot, _): wanted[id] = snapshot
        case .readReady, .readFailed, .leader, .install, .reconfigured: break
        }
    }

    mutating func elapse(_ milliseconds: UInt64, only: NodeID? = nil) {
        for id in ids where only == nil || only == id {
            clocks[id]! += milliseconds
            step(id, .tick)
        }
    }

    /// Begins a change to these voters, of which the new ones become learners. The node must lead and have no change in progress.
    mutating func change(at id: NodeID, to wanted: [NodeID]) {
        var current = nodes[id]!.configuration
        current.format = .newest
        let learners = wanted.filter { !current.isVoter($0) }.map { Configuration.Learner(id: $0, nonce: 7) }
        step(id, .reconfigure(current.changing(to: wanted, learners: learners)))
    }

    /// Takes a snapshot of everything applied, and compacts the log up to there.
    mutating func compact(_ id: NodeID, keepsLog: Bool = false) {
        let last = nodes[id]!.log.summary(at: nodes[id]!.applied)!
        step(id, .snapshotTaken(.toy(last)))
        guard !keepsLog else { return }
        step(id, .released(last.index))
        shelves[id]!.entries.removeAll { $0.index <= last.index }
        shelves[id]!.base = last
    }

    /// Completes the fetch of a snapshot.
    mutating func fetch(_ id: NodeID) {
        guard let snapshot = wanted.removeValue(forKey: id) else { return transcript.add("\(id) wants no snapshot") }
        step(id, .snapshotFetched(snapshot))
    }

    /// Lets time pass at one node until its election timeout has just expired.
    mutating func timeOut(_ id: NodeID) {
        clocks[id] = max(clocks[id]!, nodes[id]!.election.deadline)
        step(id, .tick)
    }

    mutating func sync(_ id: NodeID) {
        guard let last = shelves[id]?.ordered.last else { return }
        for write in shelves[id]!.ordered {
            if let state = write.hardState { shelves[id]!.hardState = state }
            if let from = write.truncateFrom { shelves[id]!.entries.removeAll { $0.index >= from } }
            if let base = write.reset {
                shelves[id]!.base = base
                shelves[id]!.entries = []
            }
            shelves[id]!.entries += write.entries
        }
        shelves[id]!.ordered = []
        step(id, .persisted(upTo: last.number))
    }

    /// Delivers the messages that are waiting now, but not the replies to them.
    mutating func deliver(where wanted: (Envelope) -> Bool) {
        let chosen = letters.filter(wanted)
        letters.removeAll(where: wanted)
        for envelope in chosen where !cut.contains(envelope.from) && !cut.contains(envelope.to) {
            step(envelope.to, .message(from: envelope.from, envelope.message))
        }
    }

    mutating func drop(where wanted: (Envelope) -> Bool) {
        letters.removeAll(where: wanted)
    }

    /// Completes writes and delivers messages until none is left.
    mutating func run() {
        for _ in 0..<1000 {
            let busy = ids.filter { nodes[$0] != nil && !shelves[$0]!.ordered.isEmpty }
            if busy.isEmpty && letters.isEmpty { return }
            for id in busy { sync(id) }
            deliver { _ in true }
        }
        preconditionFailure("the cluster never came to rest")
    }
}

extension SnapshotReference {
    static func toy(_ last: EntrySummary) -> SnapshotReference {
        SnapshotReference(last: last, digest: Digest(high: 9, low: last.digest.low))
    }
}

extension BlockEncoder {
    /// Does not compress, and uses a simple hash as the digest.
    static let toy = BlockEncoder { draft in
        var hash: UInt64 = 0xcbf2_9ce4_8422_2325
        for value in [draft.term, draft.index, draft.parent.low, draft.time, UInt64(draft.kind.rawValue)]
            + draft.payload.map(UInt64.init)
        {
            hash = (hash ^ value) &* 0x0100_0000_01b3
        }
        return Entry(
            kind: draft.kind, term: draft.term, index: draft.index, time: draft.time, firstCommand: draft.firstCommand,
            commandCount: draft.commandCount, parent: draft.parent, digest: Digest(high: 7, low: hash),
            block: [draft.kind.rawValue] + draft.payload)
    }
}
