extension Replica {
    /// Checks what must always be true of a single replica. Relations between nodes are checked by the simulator.
    package func checkInvariants() {
        invariant(applied <= commit, "applied \(applied) is past commit \(commit)")
        invariant(log.base.index <= applied, "the log begins after \(log.base.index), past applied entry \(applied)")
        invariant(
            log.base.index <= snapshot?.index ?? 0, "the log begins after \(log.base.index), and no snapshot reaches there")
        invariant(commit <= log.lastIndex, "commit \(commit) is past the end \(log.lastIndex)")
        invariant(disk.durableIndex <= log.lastIndex, "durable \(disk.durableIndex) is past the end \(log.lastIndex)")
        invariant(log.lastTerm <= term, "the log has term \(log.lastTerm), the node \(term)")
        invariant(matchedThrough <= log.lastIndex, "verified \(matchedThrough) is past the end \(log.lastIndex)")
        invariant(log.cacheStart <= applied + 1, "entry \(applied + 1) is needed and not in memory")
        switch role {
        case .leader(let leadership):
            invariant(leader == id, "a leader knows that it leads")
            invariant(leadership.followers.count == members.all.count, "one follower state per member")
            invariant(members.offset(of: id) != nil, "a leader is a member")
            for follower in leadership.followers {
                invariant(follower.match < follower.next && follower.next <= log.lastIndex + 1, "match, next, end in order")
                invariant(follower.inFlight.count <= settings.inFlightBlocks, "too many appends in flight")
            }
        case .candidate:
            invariant(leader == nil && hardState.vote == id, "a candidate follows no leader and votes for itself")
        case .preCandidate:
            invariant(leader == nil, "a node that asks for a pre-vote follows no leader")
        case .follower:
            invariant(leader != id, "a follower does not lead")
        }
    }
}
