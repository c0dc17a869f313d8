import Primitives

/// Copies from the peers the details that a state names and the node's files lack. It works in rounds: an audit lists them, they
/// are fetched in batches, and the files are synced.
struct DetailsRepair: Sendable {
    enum Step: Sendable, Equatable {
        /// `audited` answers.
        case audit
        /// `fetched` answers.
        case fetch([DetailsReference])
        /// `synced` answers.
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
    /// Answers to the steps of earlier rounds are ignored.
    private(set) var round: UInt64 = 0
    private var stage = Stage.waiting(until: .max)
    private var queue: ArraySlice<DetailsReference> = []
    private var batches = 0
    /// The number of details that the last audit has listed, and that haven't been stored since.
    private var lacking = 0
    /// Those that this round has stored and not yet synced, and those that the node has given up since the last audit.
    private var uncounted: (unsynced: Int, givenUp: Int) = (0, 0)
    /// The disk has had no room for the last batch.
    private(set) var lacksRoom = false
    /// No reachable member had these in one round. Mostly their jobs have ended meanwhile, which the next audit shows.
    private var doubted: Set<UInt64> = []
    /// The same in two rounds.
    private(set) var lost: Set<UInt64> = []
    /// Those of `lost` that every peer has denied having.
    private var deniedByAll: Set<UInt64> = []
    /// The files have changed since the last audit began.
    private var needsAudit = false
    /// They have changed since the last round ended.
    private var isUnsure = false
    /// How many details it has found so far.
    private(set) var foundCount: UInt64 = 0

    init(_ settings: EngineSettings) {
        batchBytes = settings.details.batchBytes
        pause = settings.archiveInterval
    }

    /// The number of details that a peer may still have.
    var missing: Int { lacking - lost.count }

    /// The same with those that the disk doesn't have durably yet.
    var absent: Int { missing + uncounted.unsynced + uncounted.givenUp }

    /// The files durably have everything but what is `lost`.
    var isSettled: Bool { !isUnsure && missing == 0 }

    /// A peer that was silent in the last round may have some of what is `lost`.
    var mayRecoverLosses: Bool { deniedByAll.count < lost.count }

    /// The files may lack something else now. A round that is running goes on.
    mutating func suspect() { (needsAudit, isUnsure) = (true, true) }

    /// The node's log will be released without these details.
    mutating func giveUp(_ count: Int) {
        uncounted.givenUp += count
        suspect()
    }

    /// Another state is to be audited.
    mutating func restart() {
        suspect()
        (stage, queue, batches) = (.waiting(until: 0), [], 0)
        round += 1
    }

    /// `mayFetch`: the node's own details don't need the disk first.
    mutating func next(now: UInt64, mayFetch: Bool) -> Step? {
        switch stage {
        case .waiting(let time) where needsAudit || now >= time:
            (stage, needsAudit) = (.auditing, false)
            round += 1
            return .audit
        case .fetching where queue.isEmpty && batches == 0:
            (stage, queue) = (.syncing, [])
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
        (stage, queue, lacking) = (.fetching, references[...], references.count)
        if !needsAudit { uncounted.givenUp = 0 }
        if lacking == 0 { lacksRoom = false }
        doubted.formIntersection(references.lazy.map(\.key))
        lost.formIntersection(references.lazy.map(\.key))
        deniedByAll.formIntersection(lost)
    }

    /// `lost`: those that no reachable member has. The rest of the batch may be on a silent one. If any were found, the batch
    /// ends with `stored`.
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

    /// `count`: 0 if the disk has had no room, which ends the round.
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
        // Each round costs an audit, and a question for each batch.
        stage = .waiting(
            until: lacking == 0 ? .max : now + (missing > 0 && !lacksRoom ? pause : 10 * pause) + UInt64(lacking / 8))
    }
}
