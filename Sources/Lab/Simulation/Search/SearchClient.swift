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
    private var memories = Array(repeating: NoOpAnswers(), count: SearchWorld.size)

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

extension SearchWorld {
    func ledTerm(of node: Int) -> Term { replicas[node].isLeader ? replicas[node].term : 0 }

    func addCopyMoves(to moves: inout [SearchMove]) {
        for node in 0..<Self.size where losses[node] == nil && client.sent < bounds.copies {
            let term = ledTerm(of: node)
            if term > 0 || bounds.asksFollowers, client.maySend(to: term, checked: !bounds.turnsBack) {
                moves.append(.sendCopy(UInt8(node)))
            }
        }
        for (offset, copy) in client.copies.enumerated() {
            for answer in answers(to: copy) { moves.append(.takeCopy(UInt8(offset), answer)) }
        }
    }

    private func answers(to copy: SearchClient.Copy) -> [SearchClient.Answer] {
        let (replica, led) = (replicas[copy.node], ledTerm(of: copy.node))
        let isTaken = bounds.takesAnyTerm ? led > 0 : AddressedTerm.isTaken(copy.term, byLeaderOf: led)
        guard isTaken else { return [.isNotTaken] }
        // Writes wait until the term's first entry is committed.
        guard replica.isTermStartCommitted else { return [] }
        if holdsPayload(replica, from: 1, through: replica.commit) { return [.wasDone] }
        var answers: [SearchClient.Answer] = []
        if replica.acceptsWrites, !client.remembers(copy.node) { answers.append(.isProposed) }
        let isInFlight = holdsPayload(replica, from: replica.commit + 1, through: replica.log.lastIndex)
        if !isInFlight || !copy.isRepeated || bounds.answersTooSoon {
            answers.append(.isRefused)
            if copy.isNewest, !client.isAnswered { answers.append(.isRefusedAndHeard) }
        }
        return answers
    }

    private func holdsPayload(_ replica: Replica, from first: LogIndex, through last: LogIndex) -> Bool {
        guard first <= last else { return false }
        return (first...last).contains { replica.log.digest(at: $0).map { SearchClient.isPayload($0) } ?? false }
    }

    mutating func takeCopy(_ offset: Int, _ answer: SearchClient.Answer) throws(Violation) {
        let copy = client.arrived(offset)
        switch answer {
        case .isNotTaken: break
        case .isProposed: try step(copy.node, .propose(kind: .commands, payload: [1], commandCount: 1))
        case .isRefused, .isRefusedAndHeard:
            client.refuse(at: copy.node, heard: answer == .isRefusedAndHeard, remembering: !bounds.remembersNothing)
        case .wasDone: if copy.isNewest { client.wasDone() }
        }
    }
}
