import Consensus
import BoardRules
import NodeEngine
import WireFormat

extension SearchWorld {
    func ledTerm(of node: Int) -> Term { replicas[node].isLeader ? replicas[node].term : 0 }

    func addCopyMoves(to moves: inout [SearchMove]) {
        for node in 0..<size where losses[node] == nil && client.sent < bounds.copies {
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
        let replica = replicas[copy.node]
        let led = ledTerm(of: copy.node)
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
