import Consensus
import NodeEngine

/// One node: the real engine, with a disk that is a list of entries.
struct TestNode {
    /// The state that survives the end of the process.
    struct Disk {
        private(set) var hardState = HardState(term: 0, vote: nil)
        private(set) var entries: [Entry] = []
        private(set) var commit: LogIndex = 0

        mutating func apply(_ write: LogWrite) {
            if let new = write.hardState { hardState = new }
            if let first = write.truncateFrom { entries.removeLast(entries.count - Int(first - 1)) }
            entries += write.entries
            commit = max(commit, write.commit)
        }
    }

    let id: NodeID
    var disk = Disk()
    /// Requested writes that are not durable yet.
    var unwritten: [LogWrite] = []
    /// Nil while the process is not running.
    var engine: Engine?
    /// The number of starts. Events that an earlier run of the process scheduled are ignored.
    var incarnation = 0
    /// The engine has deferred work, and a turn for it is scheduled.
    var isTurnPlanned = false

    init(id: NodeID) {
        self.id = id
    }

    /// Starts the process with the contents of its disk.
    mutating func start(voters: [NodeID], settings: EngineSettings, seed: UInt64, now: Moment) {
        let disk = disk
        do {
            engine = try Engine.recover(
                id: id, voters: voters, settings: settings,
                log: RecoveredLog(
                    hardState: disk.hardState, commit: min(disk.commit, LogIndex(disk.entries.count)),
                    entries: disk.entries.map(\.summary)),
                blockEncoder: Self.blockEncoder, blockDecoder: BlockDecoder { $0.block }, seed: seed, now: now
            ) { from, through in Array(disk.entries[Int(from - 1)..<Int(through)]) }
        } catch {
            preconditionFailure("node \(id) failed to start: \(error)")
        }
        incarnation += 1
        isTurnPlanned = false
        unwritten = []
    }

    /// Blocks are not compressed. No digest is computed, since nothing gets corrupt here: term and index identify an entry,
    /// because a term's leader creates only one entry for each index.
    private static let blockEncoder = BlockEncoder { draft in
        Entry(
            kind: draft.kind, term: draft.term, index: draft.index, time: draft.time, firstCommand: draft.firstCommand,
            commandCount: draft.commandCount, parent: draft.parent, digest: Digest(high: draft.term, low: draft.index),
            block: draft.payload)
    }
}
