import BoardRules
import Consensus
import DequeModule

/// A leader's writes, from their acceptance until their entry is applied.
///
/// A write passes through up to three stages: it awaits the first committed entry of the term, then its turn to be proposed, and
/// then the commit of its block. All stages are empty while the node does not lead.
struct PendingWrites: Sendable {
    private let limits: Limits
    private(set) var awaitingTermStart = WritesAwaitingTermStart()
    private var batches = BatchQueue()
    /// In log order.
    private var proposed: Deque<Proposal> = []
    private var proposedBytes = 0
    /// The most jobs that the proposed claims can take. Limited, because blocks that are committed together are applied in one
    /// turn.
    private(set) var proposedClaims = 0
    /// Of the batches begun since the node started, this many were applied or lost with the leadership.
    private(set) var finishedBatches: UInt64 = 0

    init(_ settings: EngineSettings) { limits = Limits(settings) }

    // MARK: Awaiting the start of the term

    /// False if too many writes wait already.
    mutating func deferUntilTermStart(_ write: Write) -> Bool {
        awaitingTermStart.add(write, maxCount: limits.awaitingTermStart, maxBytes: limits.waitingBytes)
    }

    /// In the order of their arrival.
    mutating func removeAwaitingTermStart() -> [Write] { awaitingTermStart.removeAll() }

    /// Drops the client's request if it still awaits the start of the term. Later it can't be withdrawn.
    mutating func cancel(_ client: ClientReference) { awaitingTermStart.cancel(client) }

    // MARK: Waiting to be proposed

    var isEmpty: Bool { batches.isEmpty }
    var hasFullBatch: Bool { batches.hasFull }
    var waitingBytes: Int { batches.byteCount }
    /// The number of the last batch begun: an earlier copy of a request is in this one or in one before it.
    var lastBatch: UInt64 { batches.begun }

    func hasCapacity(for bytes: Int) -> Bool { batches.hasCapacity(for: bytes, limit: limits.waitingBytes) }

    /// Queues a write for the next block; false if too many bytes wait already. `growth`: the most bytes that it can add to the
    /// state.
    mutating func add(_ write: Write, growth: UInt64) -> Bool {
        let limits = limits
        return batches.add(write, growth: growth, limit: limits.waitingBytes) {
            $0.byteCount >= limits.batchBytes || $0.operations >= limits.batchCommands || $0.claimedJobs >= limits.claimedJobs
        }
    }

    mutating func takeUnseen() -> ArraySlice<Write> { batches.takeUnseen() }

    // MARK: Proposed

    /// The size of all commands that wait to be proposed or committed.
    var unappliedBytes: Int { batches.byteCount + proposedBytes }

    var hasProposed: Bool { !proposed.isEmpty }

    /// The jobs of a board that the proposed writes would consume.
    func proposedConsumes(on board: String) -> Set<JobID> {
        var jobs: Set<JobID> = []
        for operation in proposed.lazy.flatMap(\.writes).flatMap(\.call.command.operations) {
            if case .consume(let claim, _, _) = operation, claim.board == board { jobs.insert(claim.job) }
        }
        return jobs
    }

    /// Takes out the next batch, to be proposed as entry `index`. Nil if none waits, or if the proposed blocks reach a limit.
    mutating func propose(as index: LogIndex, term: Term) -> Batch? {
        guard proposedBytes < limits.proposedBytes, proposedClaims < limits.claimedJobs, let batch = batches.popFirst() else {
            return nil
        }
        proposedBytes += batch.byteCount
        proposedClaims += batch.claimedJobs
        proposed.append(
            Proposal(
                index: index, term: term, writes: batch.writes, byteCount: batch.byteCount, claimedJobs: batch.claimedJobs,
                growth: batch.growth))
        return batch
    }

    /// Takes out what this node proposed as the committed entry; nil if the entry is another leader's or holds no commands.
    mutating func committed(_ entry: Entry) -> Proposal? {
        guard let first = proposed.first, first.index <= entry.index else { return nil }
        invariant(first.index == entry.index && first.term == entry.term, "entry \(first.index) is not the one proposed")
        finishedBatches += 1
        proposedBytes -= first.byteCount
        proposedClaims -= first.claimedJobs
        return proposed.removeFirst()
    }

    /// Empties all stages. The outcome of writes that were proposed is unknown: the next leader may commit them.
    mutating func loseLeadership() -> (unproposed: [Write], proposed: [Write]) {
        let unproposed = batches.removeAll() + awaitingTermStart.removeAll()
        let lost = proposed.flatMap(\.writes)
        proposed = []
        proposedBytes = 0
        proposedClaims = 0
        finishedBatches = batches.begun
        return (unproposed, lost)
    }

    // MARK: Checks

    /// Cheap enough for each turn in production: it looks at each proposed block.
    func checkInvariants(leads: Bool, term: Term, applied: LogIndex) {
        invariant(batches.byteCount <= limits.waitingBytes, "too many bytes wait to be proposed")
        invariant(
            proposedBytes <= limits.waitingBytes + limits.batchBytes + limits.largestCommand,
            "too many bytes are proposed and not committed")
        invariant(
            awaitingTermStart.count <= limits.awaitingTermStart && awaitingTermStart.byteCount <= limits.waitingBytes,
            "too many writes wait for the term to open")
        invariant(UInt64(proposed.count) <= limits.uncommittedBlocks, "too many blocks are proposed and not committed")
        invariant(
            leads || batches.isEmpty && awaitingTermStart.isEmpty && proposed.isEmpty, "only a leader has writes in flight")
        var last = applied
        for proposal in proposed {
            invariant(proposal.index > last && proposal.term == term, "proposal \(proposal.index) comes too late")
            last = proposal.index
        }
        invariant(finishedBatches <= batches.begun, "more batches are done than were begun")
    }

    /// The writes that were proposed or wait for it. For checks that recount them.
    var unapplied: [Write] { proposed.flatMap(\.writes) + batches.writes }

    func recount() {
        invariant(
            proposed.reduce(0) { $0 + $1.claimedJobs } == proposedClaims, "the jobs that claims may take differ from a recount")
        invariant(proposed.reduce(0) { $0 + $1.byteCount } == proposedBytes, "the proposed bytes differ from a recount")
    }
}

extension PendingWrites {
    /// The settings that it needs. Kept apart, because a call that takes all settings copies them for each write.
    private struct Limits: Sendable {
        let batchBytes, batchCommands, claimedJobs, awaitingTermStart, largestCommand: Int
        /// In each of the two stages before a write is proposed.
        let waitingBytes: Int
        /// Another block is proposed only while fewer bytes are uncommitted.
        let proposedBytes: Int
        let uncommittedBlocks: UInt64

        init(_ settings: EngineSettings) {
            batchBytes = settings.batchBytes
            batchCommands = settings.batchCommands
            claimedJobs = settings.claimedJobs
            awaitingTermStart = settings.writesAwaitingTermStart
            largestCommand = settings.largestCommand
            waitingBytes = settings.waitingLimit
            proposedBytes = settings.waitingBytes
            uncommittedBlocks = settings.uncommittedBlocks
        }
    }
}

/// A block that this node proposed as leader.
struct Proposal: Sendable {
    var index: LogIndex
    var term: Term
    var writes: [Write]
    var byteCount: Int
    /// The most jobs that its claims of the next job can take.
    var claimedJobs: Int
    /// The most bytes that its writes can add to the state.
    var growth: UInt64
}
