import Primitives

/// Copies from peers the details that jobs refer to and the node's files lack. It works in rounds: an *audit* lists the missing
/// details, they are fetched in batches, and the files are synced.
struct DetailsRepair: Sendable {
    /// What the engine should do next for the repair.
    enum Step: Sendable, Equatable {
        /// List the missing details, then call `audited`.
        case audit
        /// Ask the peers for these details, then call `fetched`.
        case fetch([DetailsReference])
        /// Sync the files, then call `synced`.
        case sync
    }

    private enum Stage: Sendable, Equatable {
        case waiting(until: UInt64)
        case auditing
        case fetching
        case syncing
    }

    private static let batchesAtOnce = 4

    private let batchBytes: Int
    /// The least time between two rounds, in milliseconds.
    private let pause: UInt64
    /// The number of the current round. Answers that carry an earlier number are ignored.
    private(set) var round: UInt64 = 0
    private var stage = Stage.waiting(until: .max)
    /// The missing details that this round has not asked for yet.
    private var queue: ArraySlice<DetailsReference> = []
    /// The number of batches that are being fetched or stored.
    private var batches = 0
    /// The number of details that the last audit has listed, and that haven't been stored since.
    private var lacking = 0
    /// Details that `lacking` omits although they aren't safely on disk: those that are stored but not yet synced, and those that
    /// the node has given up since the last audit.
    private var uncounted: (unsynced: Int, givenUp: Int) = (0, 0)
    /// The disk has had no room for the last batch.
    private(set) var lacksRoom = false
    /// The keys of details that no reachable member had when asked. Usually their jobs have just ended, and the next audit drops
    /// them.
    private var doubted: Set<UInt64> = []
    /// The keys of details that no reachable member had in two rounds. They count as lost.
    private(set) var lost: Set<UInt64> = []
    /// The keys in `lost` for which every peer has answered that it lacks the details.
    private var deniedByAll: Set<UInt64> = []
    /// The files have changed since the last audit began.
    private var needsAudit = false
    /// The files have changed since the last round ended, so the counts may be out of date.
    private var isUnsure = false
    /// How many details the repair has fetched in all rounds.
    private(set) var foundCount: UInt64 = 0

    init(_ settings: EngineSettings) {
        batchBytes = settings.details.batchBytes
        pause = settings.archiveInterval
    }

    /// The number of details that the files lack and a peer may still have.
    var missing: Int { lacking - lost.count }

    /// `missing`, plus the details that are not yet synced or were given up.
    var absent: Int { missing + uncounted.unsynced + uncounted.givenUp }

    /// Whether the files durably have all details except the `lost` ones.
    var isSettled: Bool { !isUnsure && missing == 0 }

    /// Whether a peer that was silent in the last round may have some of the `lost` details.
    var mayRecoverLosses: Bool { deniedByAll.count < lost.count }

    /// Asks for a new audit, since the files may lack further details. A running round finishes first.
    mutating func suspect() {
        needsAudit = true
        isUnsure = true
    }

    /// Notes that the node will release its log without having written this many details, so it must fetch them later.
    mutating func giveUp(_ count: Int) {
        uncounted.givenUp += count
        suspect()
    }

    /// Drops the running round and starts a new one, since the node has a different state to audit.
    mutating func restart() {
        suspect()
        stage = .waiting(until: 0)
        queue = []
        batches = 0
        round += 1
    }

    /// The next step, if one is due. `mayFetch`: false while the node's own details must reach the disk first.
    mutating func next(now: UInt64, mayFetch: Bool) -> Step? {
        switch stage {
        case .waiting(let time) where needsAudit || now >= time:
            stage = .auditing
            needsAudit = false
            round += 1
            return .audit
        case .fetching where queue.isEmpty && batches == 0:
            stage = .syncing
            queue = []
            return .sync
        case .fetching where !queue.isEmpty && batches < Self.batchesAtOnce && mayFetch:
            var bytes = 0
            let batch = queue.prefix { exchange(&bytes, with: bytes + Int($0.length)) < batchBytes }
            queue = queue.dropFirst(batch.count)
            batches += 1
            return .fetch(Array(batch))
        case .waiting, .auditing, .fetching, .syncing: return nil
        }
    }

    mutating func audited(_ number: UInt64, lacking references: [DetailsReference]) {
        guard number == round else { return }
        stage = .fetching
        queue = references[...]
        lacking = references.count
        if !needsAudit { uncounted.givenUp = 0 }
        if lacking == 0 { lacksRoom = false }
        doubted.formIntersection(references.lazy.map(\.key))
        lost.formIntersection(references.lazy.map(\.key))
        deniedByAll.formIntersection(lost)
    }

    /// Takes the result of a `fetch` step. `lost`: the keys that no reachable member has; a silent member may have the rest of
    /// the batch. If any details were found, the batch stays open until `stored` is called.
    mutating func fetched(_ number: UInt64, found: [UInt64], lost keys: [UInt64], haveAllDenied: Bool) {
        guard number == round else { return }
        if found.isEmpty { batches -= 1 }
        foundCount += UInt64(found.count)
        if !found.isEmpty { isUnsure = true }
        lost.subtract(found)
        deniedByAll.subtract(found)
        for key in keys where !doubted.insert(key).inserted {
            lost.insert(key)
            if haveAllDenied { deniedByAll.insert(key) } else { deniedByAll.remove(key) }
        }
    }

    /// Notes that a fetched batch was written. `count` is 0 if the disk had no room, which ends the round.
    mutating func stored(_ number: UInt64, count: Int) {
        guard number == round else { return }
        batches -= 1
        lacking -= count
        uncounted.unsynced += count
        lacksRoom = count == 0
        if lacksRoom { queue = [] }
    }

    mutating func synced(now: UInt64) {
        guard stage == .syncing else { return }
        isUnsure = needsAudit
        uncounted.unsynced = 0
        // The more details are lacking, the longer the pause, since a round costs an audit and a question for each batch.
        stage = .waiting(
            until: lacking == 0 ? .max : now + (missing > 0 && !lacksRoom ? pause : 10 * pause) + UInt64(lacking / 8))
    }
}
