import Consensus

extension SearchWorld {
    /// A hash that is equal for two worlds exactly if the same can happen after them, apart from the nodes' names.
    ///
    /// To be independent of names, it is the smallest hash over all ways to name the nodes. Only namings that sort the nodes by
    /// their own states are tried, which usually leaves one.
    func fingerprint() -> CanonicalHash {
        // Configurations name the nodes.
        guard !bounds.start.changesMembers else { return encoded(under: names(Array(0..<UInt64(size)))) }
        let kinds = (0..<size).map { kind(of: $0) }
        var smallest: CanonicalHash?
        for order in Self.orders where kinds[order[0]] <= kinds[order[1]] && kinds[order[1]] <= kinds[order[2]] {
            var nodeLabels = [UInt64](repeating: 0, count: size)
            for (name, node) in order.enumerated() { nodeLabels[node] = UInt64(name) }
            let hash = encoded(under: names(nodeLabels))
            smallest = smallest.map { min($0, hash) } ?? hash
        }
        return smallest!
    }

    private static let orders = [[0, 1, 2], [0, 2, 1], [1, 0, 2], [1, 2, 0], [2, 0, 1], [2, 1, 0]]

    private func kind(of node: Int) -> CanonicalHash {
        var hash = CanonicalHash()
        let names = names(Array(repeating: 0, count: size))
        replicas[node].encodeCanonically(names, into: &hash)
        disks[node].encode(names, into: &hash)
        encodeLoss(of: node, names, into: &hash)
        return hash
    }

    private func encodeLoss(of node: Int, _ names: CanonicalNames, into hash: inout CanonicalHash) {
        hash.add(losses[node] == nil ? nil : 1)
        losses[node]?.encode(names, into: &hash)
    }

    private func names(_ nodeLabels: [UInt64]) -> CanonicalNames {
        var names = CanonicalNames(nodeLabels: nodeLabels)
        guard bounds.reads > 0 else { return names }
        names.reads = record.reads.map { ($0.number, $0.mustSee + 1) }
        for replica in replicas {
            for (offset, asked) in replica.askedReads.enumerated() { names.nonces.append((asked.nonce, UInt64(offset + 1))) }
        }
        return names
    }

    private func encoded(under names: CanonicalNames) -> CanonicalHash {
        var members = CanonicalHash()
        for node in 0..<size {
            var member = CanonicalHash()
            member.add(names.nodeLabels[node])
            replicas[node].encodeCanonically(names, into: &member)
            disks[node].encode(names, into: &member)
            encodeLoss(of: node, names, into: &member)
            members.merge(member)
        }
        for flight in flights {
            var member = CanonicalHash()
            member.add(names.nodeLabels[flight.from] << 8 | names.nodeLabels[flight.to] | 1 << 16)
            flight.message.encodeCanonically(round: round(of: flight), names, staleAge: 10_000, into: &member)
            members.merge(member)
        }
        var hash = CanonicalHash()
        hash.add(members)
        record.encode(names, into: &hash)
        if bounds.copies > 0 { client.encode(names, into: &hash) }
        for count in [
            spent.proposals, spent.crashes, spent.losses, spent.repeats, spent.timeouts, spent.beats, spent.cuts, spent.reads,
        ] {
            hash.add(UInt64(count))
        }
        return hash
    }

    /// A heartbeat's round matters only to the leader that sent it, and only as far as it would confirm open reads.
    private func round(of flight: Flight) -> UInt64 {
        let (leader, term, round): (Int, Term, UInt64)
        switch flight.message {
        case .heartbeat(let heartbeat):
            leader = flight.from
            term = heartbeat.term
            round = heartbeat.round
        case .heartbeatReply(let reply):
            leader = flight.to
            term = reply.term
            round = reply.round
        case .preVote, .preVoteReply, .requestVote, .requestVoteReply, .appendEntries, .appendEntriesReply, .readIndex,
            .readIndexReply, .snapshotOffer,
            .timeoutNow, .health:
            return 0
        }
        return replicas[leader].term == term ? replicas[leader].canonicalRound(round) : 0
    }
}
