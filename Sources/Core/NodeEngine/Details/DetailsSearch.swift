import BoardState
import Consensus
import WireFormat

/// A search for details that aren't in memory: first in the node's files, then at one peer after another.
struct DetailsSearch: Sendable {
    /// Who needs the details.
    enum Purpose: Sendable {
        /// An answer to a client.
        case answer(ClientReference, Response)
        /// The finished jobs that go to the archive next. Details from the files stay compressed.
        case pages
        /// A round of repair. Only the peers are asked, since the files are known to lack the details.
        case repair(round: UInt64)
        /// A peer's question with its number. Only the files are searched.
        case question(NodeID, UInt64)
        /// A backup's request, with its number and the count of details that it asks for. See `DetailsLoan`.
        case backup(UInt64, count: Int)
    }

    /// One pass over the files and the peers.
    struct Attempt: Sendable {
        /// When the read of the files began; nil once they have answered, or if they weren't asked.
        var readingSince: UInt64?
        /// The peer whose answer is awaited, and when it was asked.
        var asked: (peer: NodeID, at: UInt64)?
        var unasked: ArraySlice<NodeID> = []
        /// The peers that lack the details although they have applied the commands that set them.
        var deniers: [NodeID] = []
        /// The files or a running peer gave no answer, so this attempt can't prove a loss.
        var isInDoubt = false
    }

    let purpose: Purpose
    private let wanted: [DetailsReference]
    /// The details that are not found yet.
    private(set) var open: [DetailsReference] = []
    /// The details found so far, by key. Only looked up.
    private(set) var found: [UInt64: [UInt8]] = [:]
    /// The size that the search counts against the budget of unread details.
    let bytes: Int
    /// The node's last position and the time when the search began.
    let began: (position: UInt64, time: UInt64)
    /// Nil while the search is queued, or pauses between two attempts.
    var attempt: Attempt?
    var nextAttempt: UInt64 = 0
    /// The last attempt has shown that no reachable member has the `open` details.
    var isLost = false

    init(for purpose: Purpose, _ wanted: [DetailsReference], cache: DetailsCache, position: UInt64, now: UInt64) {
        self.purpose = purpose
        self.wanted = wanted
        began = (position, now)
        var seen: Set<UInt64> = []
        for reference in wanted where seen.insert(reference.key).inserted {
            if let bytes = cache[reference] { found[reference.key] = bytes } else { open.append(reference) }
        }
        bytes = if case .answer(_, let response) = purpose { response.byteCount } else { wanted.byteCount }
    }

    var foundDetails: [LargeDetails] {
        wanted.compactMap { reference in found[reference.key].map { LargeDetails(reference, checked: $0) } }
    }

    /// Keeps the details that match an open reference, and ignores the rest.
    mutating func take(_ details: [LargeDetails]) {
        let missing = Set(open)
        for details in details where missing.contains(details.reference) { found[details.key] = details.bytes }
        open.removeAll { [found] in found[$0.key] != nil }
    }

    /// Whether the search serves a read, and so may time out. One for a write keeps trying, or a slow disk would cause lost
    /// claims.
    var isForRead: Bool { if case .answer(_, let response) = purpose { response.commandOutcome == nil } else { false } }
}
