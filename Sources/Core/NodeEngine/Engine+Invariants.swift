import Consensus
import BoardState

extension Engine {
    /// Checks what must hold between two turns. Runs in production too, so it looks at no more than each proposed block.
    package func checkInvariants() {
        invariant(!isDriving && !reads.hasUnstarted, "a turn leaves nothing half done")
        leader.checkInvariants(leads: replica.isLeader ? replica.term : 0, applied: state.index)
        invariant(
            reads.count <= settings.pendingReads && reads.byteCount <= settings.pendingReadBytes, "too many reads are in flight")
        invariant(
            parkedCount <= settings.parkedRequests && parkedBytes <= settings.parkedBytes, "too many requests are parked")
    }

    /// Recounts all pending requests, which takes time. Runs in debug builds and in simulation.
    package func checkInFlight() {
        leader.writes.recount()
        let unapplied = leader.writes.unapplied
        let growth = unapplied.reduce(0) { $0 + $1.call.command.facts.growth }
        invariant(room.memory.inFlight == UInt64(growth), "the memory in flight differs from a recount")
        leader.claims.recount(unapplied, in: state.machine, mayServe: replica.isTermStartCommitted && turn.acceptsWrites)
        parked.waits.checkInvariants()
        parked.watches.checkInvariants(nextPosition: state.recentEvents.nextPosition)
        reads.checkInvariants(applied: state.index)
        leader.noOpAnswers.checkInvariants(limit: settings.noOpAnswers)
        connections.checkInvariants()
    }
}
