import BoardState
import Consensus
import WireFormat

/// A search for details that aren't in memory: first in the node's files, then at one peer after another.
struct DetailsSearch: Sendable {
    enum Purpose: Sendable {
        case answer(ClientReference, Response)
        /// The archive's next pages. What the files have for them is found still compressed.
        case pages
        /// The files are known to lack them.
        case repair(round: UInt64)
        /// A peer's question with its number. Only the files are searched.
        case question(NodeID, UInt64)
        /// For `DetailsLoan`, with the number of details that were asked for.
        case backup(UInt64, count: Int)
    }

    /// One pass over the files and the peers.
    struct Attempt: Sendable {
        /// When the files were asked, until they answer.
        var readingSince: UInt64?
        var asked: (peer: NodeID, at: UInt64)?
        var unasked: ArraySlice<NodeID> = []
        /// The peers that lack them although they have applied the commands that set them.
        var deniers: [NodeID] = []
        /// The files, or a peer that is running, gave no answer.
        var isInDoubt = false
    }

    let purpose: Purpose
    private let wanted: [DetailsReference]
    /// What is yet to be found.
    private(set) var open: [DetailsReference] = []
    /// Only looked up.
    private(set) var found: [UInt64: [UInt8]] = [:]
    /// What it counts for in the budget.
    let bytes: Int
    /// The node's last position, and the time, when it began.
    let began: (position: UInt64, time: UInt64)
    /// Nil while it waits for its turn, or for its next attempt.
    var attempt: Attempt?
    var nextAttempt: UInt64 = 0
    /// The last attempt has shown that no reachable member has what is open.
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

    /// Takes those that match a reference.
    mutating func take(_ details: [LargeDetails]) {
        let missing = Set(open)
        for details in details where missing.contains(details.reference) { found[details.key] = details.bytes }
        open.removeAll { [found] in found[$0.key] != nil }
    }

    /// It answers a read, which may fail. The answer to a write waits instead, or a slow disk would turn claims into lost claims.
    var isForRead: Bool { if case .answer(_, let response) = purpose { response.commandOutcome == nil } else { false } }
}
