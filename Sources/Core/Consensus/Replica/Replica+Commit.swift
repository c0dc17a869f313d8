/// When a leader commits.
extension Replica {
    /// Raft paper, section 5.4.2: an entry of this term is committed once a majority has it on disk, and with it all entries
    /// before it. Entries of earlier terms are never committed by counting replicas (figure 8).
    mutating func advanceCommit(_ outputs: inout [ReplicaOutput]) {
        guard case .leader(let leadership) = role else { return }
        let reached = min(members.quorumValue(own: disk.durableIndex) { leadership.followers[$0].match }, lastApplicable)
        guard reached > commit, log.term(at: reached) == term else { return }
        commit = reached
        noteCommittedConfiguration()
        outputs.append(.committed(commit))
        startParkedReads(&outputs)
    }
}
