import Consensus

/// A change of members takes dozens of messages between four nodes, too many to try in every order. So its moves are larger: two
/// nodes exchange all their messages at once, or never. Writes are durable at once, a lost disk loses everything, followers
/// always help to depose their leader, a leader steps down at its first timeout, and heartbeats are sent only for reads and
/// learners. The other bounds cover what this leaves out, with fixed members.
extension SearchWorld {
    var isCoarse: Bool { bounds.start.changesMembers }

    func coarseMoves() -> [SearchMove] {
        guard replicas.contains(where: { $0.term > 0 }) else { return (1...4).map { .begin(entry: $0) } }
        var moves: [SearchMove] = []
        for node in 0..<size {
            for other in 0..<node where losses[node] == nil && losses[other] == nil && firstFlight(node, other) != nil {
                moves.append(.talk(UInt8(other), UInt8(node)))
            }
            addMoves(of: node, to: &moves)
            guard replicas[node].mayReconfigure, case let phase = replicas[node].configuration.phase, phase != .stable else {
                continue
            }
            moves.append(.change(UInt8(node)))
            if bounds.start == .rivalChanges, phase == .catchingUp { moves.append(.cancel(UInt8(node))) }
        }
        return moves
    }

    private func firstFlight(_ node: Int, _ other: Int) -> Int? {
        flights.firstIndex { ($0.from, $0.to) == (node, other) || ($0.from, $0.to) == (other, node) }
    }

    /// Stops when one of the two is elected, so that the other can have voted for a leader without having its entries.
    mutating func talk(_ node: Int, _ other: Int) throws(Violation) {
        while let offset = firstFlight(node, other) {
            let flight = flights.remove(at: offset)
            let led = replicas[flight.to].isLeader
            try arrive(flight)
            try completeWrites()
            if replicas[flight.to].isLeader, !led { return }
        }
    }

    private mutating func completeWrites() throws(Violation) {
        while let node = disks.firstIndex(where: { $0.waitedFor > 0 }) {
            try step(node, .persisted(upTo: disks[node].complete(disks[node].waitedFor, lying: false)))
        }
    }

    mutating func endCoarseMove() throws(Violation) {
        try completeWrites()
        for node in 0..<size where !replicas[node].isLeader {
            if let leader = replicas[node].leader { try step(node, .connectionLost(leader)) }
        }
        var kept: [Flight] = []
        for flight in flights where isCurrent(flight) {
            kept.removeAll { $0.from == flight.from && $0.to == flight.to && flight.message.supersedes($0.message) }
            kept.append(flight)
        }
        flights = kept
    }

    /// False for a request whose sender no longer has the role in which it asked.
    private func isCurrent(_ flight: Flight) -> Bool {
        let sender = replicas[flight.from]
        switch (flight.message, sender.role) {
        case (.preVote, .preCandidate): return true
        case (.requestVote(let question), .candidate): return question.term == sender.term
        case (.appendEntries(let append), .leader): return append.term == sender.term
        case (.heartbeat(let heartbeat), .leader): return heartbeat.term == sender.term
        case (.preVote, _), (.requestVote, _), (.appendEntries, _), (.heartbeat, _): return false
        default: return true
        }
    }
}

extension Message {
    fileprivate func supersedes(_ earlier: Message) -> Bool {
        switch (self, earlier) {
        case (.heartbeat, .heartbeat), (.preVote, .preVote): true
        case (.appendEntries(let new), .appendEntries(let old)):
            new.previousIndex == old.previousIndex && new.entries.count >= old.entries.count
        default: self == earlier
        }
    }
}
