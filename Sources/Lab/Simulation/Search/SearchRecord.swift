import Consensus

/// Facts from the path to a world that must stay true: committed entries, votes, leaders and open reads.
struct SearchRecord: Sendable {
    struct Committed: Equatable, Sendable {
        var digest: Digest
        /// The term of the first node that considered it committed.
        var term: Term
    }

    /// A read that has not been answered.
    struct OpenRead: Sendable {
        var number: UInt64
        var node: Int
        /// The number of committed entries when the read began.
        var mustSee: LogIndex
    }

    static let highestTerm: Term = 7
    /// Entry i is at offset i - 1.
    private(set) var committed: [Committed] = []
    /// The leader of each term, as its offset plus one; 0 for none.
    private var leaders: [UInt8] = Array(repeating: 0, count: Int(highestTerm) + 1)
    /// Votes by voter and term, in the same form.
    private var votes: [UInt8] = Array(repeating: 0, count: SearchWorld.maxNodes * (Int(highestTerm) + 1))
    /// The last committed one.
    private(set) var configuration: Configuration?
    private(set) var reads: [OpenRead] = []
    private var readsAsked: UInt64 = 0

    mutating func lead(_ node: Int, term: Term) throws(Violation) {
        let other = leaders[Int(term)]
        guard other == 0 || other == UInt8(node + 1) else {
            throw Violation("nodes \(other) and \(node + 1) both led term \(term)")
        }
        guard other == 0 else { return }
        leaders[Int(term)] = UInt8(node + 1)
        try vote(of: node, for: node, term: term)
    }

    mutating func vote(of voter: Int, for candidate: Int, term: Term) throws(Violation) {
        let offset = voter * (Int(Self.highestTerm) + 1) + Int(term)
        let other = votes[offset]
        guard other == 0 || other == UInt8(candidate + 1) else {
            throw Violation("node \(voter + 1) voted for \(other) and for \(candidate + 1) in term \(term)")
        }
        votes[offset] = UInt8(candidate + 1)
    }

    func hasVoted(_ voter: Int, for candidate: Int, term: Term) -> Bool {
        votes[voter * (Int(Self.highestTerm) + 1) + Int(term)] == UInt8(candidate + 1)
    }

    /// Records that a node considers its log committed through `index`.
    ///
    /// A newly committed entry must be on the disks of a quorum; `disks` is nil if that is not to be checked.
    mutating func commit(
        _ log: ReplicaLog, through index: LogIndex, term: Term, node: Int, disks: [SearchDisk]?,
        inForce: @autoclosure () -> Configuration = Configuration(voters: (0..<3).map(SearchWorld.id))
    ) throws(Violation) {
        guard index > 0 else { return }
        for offset in 1...index {
            let digest = log.digest(at: offset)!
            if offset <= LogIndex(committed.count) {
                guard committed[Int(offset - 1)].digest == digest else {
                    throw Violation("entry \(offset) was committed twice, with other content at node \(node + 1)")
                }
                continue
            }
            if let disks,
                !MembersCheck.isQuorum(of: inForce(), { disks[Int($0.rawValue) - 1].hasHeld(digest, at: offset) })
            {
                throw Violation("node \(node + 1) commits entry \(offset), which a majority does not have on disk")
            }
            committed.append(Committed(digest: digest, term: term))
            guard let next = log.entry(at: offset)?.configuration else { continue }
            if let configuration { try MembersCheck.check(next, follows: configuration) }
            configuration = next
        }
    }

    mutating func ask(at node: Int) -> UInt64 {
        readsAsked += 1
        reads.append(OpenRead(number: readsAsked, node: node, mustSee: LogIndex(committed.count)))
        return readsAsked
    }

    mutating func fail(_ read: UInt64) {
        reads.removeAll { $0.number == read }
    }

    mutating func confirm(_ read: UInt64, at index: LogIndex) throws(Violation) {
        guard let open = reads.first(where: { $0.number == read }) else {
            throw Violation("read \(read) was answered twice")
        }
        guard index >= open.mustSee else {
            throw Violation("a read was confirmed at \(index), but \(open.mustSee) was committed when it began")
        }
        fail(read)
    }

    /// A process that died will not answer its reads.
    mutating func forgetReads(of node: Int) {
        reads.removeAll { $0.node == node }
    }

    func encode(_ names: CanonicalNames, into hash: inout CanonicalHash) {
        hash.add(UInt64(committed.count))
        hash.add(committed.last?.digest.low)
        for entry in committed { hash.add(entry.term) }
        for leader in leaders { hash.add(leader == 0 ? nil : names.nodeLabels[Int(leader) - 1]) }
        for voter in names.nodeLabels.indices {
            var own = CanonicalHash()
            own.add(names.nodeLabels[voter])
            for term in 1...Int(Self.highestTerm) {
                let vote = votes[voter * (Int(Self.highestTerm) + 1) + term]
                own.add(vote == 0 ? nil : names.nodeLabels[Int(vote) - 1])
            }
            hash.merge(own)
        }
    }
}
