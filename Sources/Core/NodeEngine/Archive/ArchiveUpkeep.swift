import BoardRules
import Consensus
import OrderedCollections
import WireFormat

/// What a node knows of the members' archives, and what it has asked of them.
struct ArchiveUpkeep: Sendable {
    /// A hole that is being filled from a peer, one answer at a time.
    struct Fetch: Sendable {
        let part: ArchivePart
        let peer: NodeID
        /// What is left.
        var hole: Range<UInt64>
        /// Of the question; nil while its answer is being stored.
        var number: UInt64?
        var deadline: UInt64 = 0
    }

    /// A question that starts in a hole of this node, so all peers are asked.
    struct Read: Sendable {
        let reader: JournalReads.Reader
        let question: JournalQuestion
        let deadline: UInt64
        /// The peers that had no answer. They may just have been behind, and are asked again at `retry`.
        var lacking: [NodeID] = []
        var retry: UInt64
    }

    /// What this node doesn't tell its peers, or not with each report.
    struct Own: Sendable {
        var progress = ArchiveProgress()
        var isBacklogged = false
        /// The position after the last snapshot that it has installed. Its last report may be older.
        var installed: UInt64 = 0
        /// What its log last said.
        var logged = ArchiveStatus()
        var erasure = ErasureRequest()
    }

    /// An operator's request to erase what was purged up to a position.
    struct ErasureRequest: Sendable {
        var through: UInt64 = 0
        /// No round of upkeep has begun with it yet.
        var isNew = false
        /// It ends at this time unless it is repeated.
        var until: UInt64 = 0
    }

    var own = Own()
    /// The last report of each member and when it arrived, this node's included. Never iterated.
    var reports: [NodeID: (report: ArchiveReport, at: UInt64)] = [:]
    /// When the files are tended next; nil while they are.
    var tending: UInt64? = 0
    /// When this node next tells its peers, looks for purged jobs, and plans.
    var (telling, erasing, planning): (UInt64, UInt64, UInt64) = (0, 0, 0)
    /// The position that this node had applied at each of its last reports, the oldest first.
    var recentPositions: [UInt64] = []
    var fetch: Fetch?
    /// By the number of the question.
    var reads: OrderedDictionary<UInt64, Read> = [:]
    var questions: UInt64 = 0
    /// The peer of the last fetch. Others go first, in case it has failed.
    var lastSource: NodeID?
    /// An operator has declared lost what silent members have. It holds for plans until this time.
    var ignoresSilentUntil: UInt64 = 0
    /// No majority keeps up with its archive.
    var holdsBackWrites = false
    var planners: [ArchivePart: ArchivePlanner] = [:]
    /// The last entry that this node has proposed for the archive.
    var proposed: (index: LogIndex, term: Term) = (0, 0)
}
