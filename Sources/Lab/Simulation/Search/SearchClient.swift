import Consensus
import BoardRules
import NodeEngine
import WireFormat

/// A client that sends copies of one payload until one is answered. It uses the real rules: `AddressedTerm` decides where a copy
/// may go and which leader takes it, `NoOpAnswers` is what a leader remembers.
///
/// An answer arrives at once or never, since a client closes its connection before it sends another copy. Leaders may refuse the
/// payload at any time and without a read round, which this check does not need.
struct SearchClient: Sendable {
    struct Copy: Sendable {
        var node: Int
        var term: Term
        /// No later copy has been sent.
        var isNewest: Bool
        /// It is not the first copy.
        var isRepeated: Bool
    }

    /// What a node does with a copy.
    enum Answer: Equatable, Sendable {
        case isNotTaken
        case isProposed
        /// Refused without an effect, and the client does not receive the answer.
        case isRefused
        case isRefusedAndHeard
        /// The payload was applied before. If this is the newest copy, the client learns that.
        case wasDone
    }

    private(set) var copies: [Copy] = []
    private(set) var isRefused = false
    private var isDone = false
    private(set) var sent = 0
    private var addressed = AddressedTerm()
    private var memories = Array(repeating: NoOpAnswers(), count: SearchWorld.maxNodes)

    /// All copies carry the same session and sequence number.
    private static let call = SessionCommand(session: 1, sequence: 1, acknowledgedBelow: 1, command: .closeSession)

    /// The lowest bit of a digest's high half tells the client's payload from other entries.
    static func mark(_ high: UInt64, isPayload: Bool) -> UInt64 { high & ~1 | (isPayload ? 1 : 0) }
    static func isPayload(_ digest: Digest) -> Bool { digest.high & 1 == 1 }

    var isAnswered: Bool { isRefused || isDone }

    func maySend(to term: Term, checked: Bool) -> Bool { !isAnswered && (!checked || addressed.allows(term)) }

    mutating func send(to node: Int, leading term: Term, checked: Bool) {
        if checked { addressed.sent(to: term) }
        for offset in copies.indices { copies[offset].isNewest = false }
        copies.append(Copy(node: node, term: term, isNewest: true, isRepeated: sent > 0))
        sent += 1
    }

    mutating func arrived(_ offset: Int) -> Copy { copies.remove(at: offset) }

    mutating func refuse(at node: Int, heard: Bool, remembering: Bool) {
        let error = JobboardError(.unclaimable, "")
        if remembering { memories[node].add(Self.call, .refused(error), limit: 1 << 10) }
        if heard { isRefused = true }
    }

    mutating func wasDone() { isDone = true }

    func remembers(_ node: Int) -> Bool {
        var memory = memories[node]
        return memory.verdict(on: Self.call) != .new
    }

    mutating func forgetMemory(of node: Int) { memories[node] = NoOpAnswers() }

    func encode(_ names: CanonicalNames, into hash: inout CanonicalHash) {
        for copy in copies {
            var member = CanonicalHash()
            member.add(names.nodeLabels[copy.node])
            member.add(copy.term << 2 | (copy.isNewest ? 2 : 0) | (copy.isRepeated ? 1 : 0))
            hash.merge(member)
        }
        for node in memories.indices where remembers(node) {
            var member = CanonicalHash()
            member.add(names.nodeLabels[node] + 100)
            hash.merge(member)
        }
        hash.add(UInt64(sent) << 2 | (isRefused ? 2 : 0) | (isDone ? 1 : 0))
        hash.add(addressed.latest)
    }
}
