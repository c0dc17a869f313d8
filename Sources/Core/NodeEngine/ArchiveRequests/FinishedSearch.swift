package import BoardState
import Consensus
import WireFormat

/// A search for the newest record of each key, which may be the mark of a purge.
package struct FinishedSearch: Sendable, Equatable {
    package enum Key: Sendable, Equatable {
        /// A position of 0 stands for the last job with that id.
        case job(JobExtras.Dependency)
        case part(BatchPart)

        /// Its records are after this position.
        var oldest: UInt64 {
            switch self {
            case .job(let job): job.position
            case .part(let part): part.series >> 1
            }
        }

        package func matches(_ record: FinishedJob) -> Bool {
            switch self {
            case .job(let job):
                record.job.id == job.id && record.consumed > job.position
                    && (job.position == 0 || job.position == record.job.position || record.fate != .complete)
            case .part(let part): record.job.extras?.values.part == part
            }
        }
    }

    /// An answer ends at this size.
    private static let answerBytes = 1 << 20

    /// Nil for any.
    package var board: String?
    /// All of one kind.
    package var keys: [Key]
    /// Only `FinishedJob.outline` is needed.
    package var isOutline: Bool

    package init(board: String?, keys: [Key], isOutline: Bool = false) {
        self.board = board
        self.keys = keys
        self.isOutline = isOutline
    }

    /// Drops the last results while they are too large for an answer. The first one always stays.
    package static func limit(_ found: inout [FinishedJob?]) {
        var bytes = found.reduce(0) { $0 + ($1?.job.answerBytes ?? 0) }
        while bytes > answerBytes, found.count > 1 { bytes -= found.removeLast()?.job.answerBytes ?? 0 }
    }
}

/// A request that waits for finished jobs. Its search moves back through the archive, and each step may be on another node.
struct FinishedRead: Sendable {
    enum Purpose: Sendable {
        case job
        case owner
        /// The job that a question is about.
        case subject(FlowQuery)
        case parents(of: Job, FlowQuery)
        /// The jobs that a command names, for the leader of this term.
        case write(Write, term: Term)
        /// The jobs at these positions with ids that a user chose for new ones.
        case chosen(Write, term: Term, Range<UInt64>)
        /// The newest records of the jobs that a scan has found before `next`.
        case scanned(ArchiveScan, [FinishedJob], next: UInt64)
        /// The results that an answer lacks.
        case fill(UnfilledAnswer)
    }

    /// The events at these positions may show that a job which was found has been run again or purged.
    struct Doubt: Sendable {
        /// In `found`.
        let offset: Int
        let job: JobID
        let board: String
        var positions: Range<UInt64>
    }

    let client: ClientReference
    let purpose: Purpose
    let wanted: FinishedSearch
    /// By key; shorter than the keys if the results are large.
    private(set) var found: [FinishedJob?]
    /// The positions from this one on have been searched.
    private(set) var before: UInt64
    var reach = FinishedReach()
    /// The positions that were lost at any step of the search, which it may have passed over.
    var lost = RangeSet<UInt64>()
    /// Once the search has ended: the events that must be searched before its results are served, the next ones last.
    var doubts: [Doubt] = []
    /// A job was withheld, since the events show a later run whose result is lost.
    private(set) var hasLostLaterRun = false
    /// The search has ended at positions that no node could read.
    var isCutShort = false

    init(_ wanted: FinishedSearch, before: UInt64, for purpose: Purpose, _ client: ClientReference) {
        self.wanted = wanted
        self.before = before
        self.purpose = purpose
        self.client = client
        found = wanted.keys.map { _ in nil }
    }

    private var open: [Int] { found.indices.filter { found[$0] == nil } }

    /// The search for what was not found yet, and the positions that are left for it; nil if it has ended.
    var rest: (search: FinishedSearch, positions: Range<UInt64>)? {
        let keys = open.map { wanted.keys[$0] }
        let first = if case .chosen(_, _, let positions) = purpose { max(1, positions.lowerBound) } else { 1 as UInt64 }
        guard let oldest = keys.map({ max(first, $0.oldest) }).min(), oldest < before else { return nil }
        return (FinishedSearch(board: wanted.board, keys: keys, isOutline: wanted.isOutline), oldest..<before)
    }

    /// Takes the answer to `rest`.
    mutating func take(_ answer: [FinishedJob?], before: UInt64) {
        let open = open
        for (index, record) in zip(open, answer) { found[index] = record }
        if answer.count < open.count { found.removeLast(found.count - open[answer.count]) }
        FinishedSearch.limit(&found)
        self.before = min(self.before, before)
    }

    /// Whether the operation depends on a job that may be behind the end of the search.
    func lacksDependency(_ operation: Command) -> Bool {
        guard isCutShort, case let facts = operation.facts, facts.board == wanted.board else { return false }
        return facts.newJobs.contains { job in
            job.after.contains { id in
                guard let offset = wanted.keys.firstIndex(of: .job(.init(id: id))) else { return false }
                let wasResolved = job.extras?.values.parents?.jobs.contains { $0.id == id } ?? false
                return !wasResolved && (offset >= found.count || found[offset] == nil)
            }
        }
    }

    mutating func markOutdated(_ offset: Int) { found[offset]?.job.mayBeOutdated = true }

    /// Lets a later CONSUMED or PURGED event of a found job's id stand in for its lost record. Returns false if it hides nothing,
    /// since a certain run is wanted and the event ends another one.
    mutating func withhold(_ offset: Int, because event: JobEvent) -> Bool {
        if event.kind == .consumed {
            guard case .job(let key) = wanted.keys[offset], key.position == 0 else { return false }
            hasLostLaterRun = true
        }
        found[offset]?.fate = .purged
        doubts.removeAll { $0.offset == offset }
        return true
    }
}
