import BoardState
import Consensus
import WireFormat

/// Raises the cluster's format, which ends the way back to older versions. See `Docs/Design/FormatGate.md`.
extension Engine {
    /// Answers whether the cluster has this format. If not, proposes it when every node offers it; the client asks again.
    mutating func raiseFormat(to number: UInt16, _ client: ClientReference) {
        guard leader.term > 0 else { return redirectToLeader(client) }
        guard let format = DataFormat(rawValue: number), format <= settings.newestFormat else {
            let error = JobboardError(.unsupported, "node \(replica.id), the leader, does not know format \(number); upgrade it")
            return effects.append(.reply(client, .failed(error)))
        }
        let isDone = state.machine.format >= format
        if !isDone, replica.mayReconfigure {
            if let refusal = refusal(ofRaisingTo: format) { return effects.append(.reply(client, .failed(refusal))) }
            propose(format)
        }
        effects.append(.reply(client, .ready(isDone)))
    }

    private func lagging(behind format: DataFormat) -> [NodeID] {
        replica.peers.filter { routes.gate.offers[$0] ?? .one < format }
    }

    func refusal(ofRaisingTo format: DataFormat) -> JobboardError? {
        guard replica.configuration.phase == .stable else {
            return JobboardError(.unavailable, "a change of members is in progress; finalize when it has ended")
        }
        // One that is down may have been downgraded since its last handshake.
        let silent = replica.peers.filter { !routes.isReachable($0, now: turn.now.monotonic) }
        guard silent.isEmpty else { return JobboardError(.unavailable, "the leader can't reach \(silent.asNodes)") }
        let old = lagging(behind: format)
        return old.isEmpty
            ? nil : JobboardError(.unsupported, "upgrade \(old.asNodes) first: format \(format) needs a newer version")
    }

    mutating func propose(_ format: DataFormat) {
        var next = replica.configuration
        if format.has(.historyMark), !next.format.has(.historyMark) {
            next.began = turn.now.wall
            next.mark = routes.gate.mark
        }
        next.format = format
        drive(.reconfigure(next))
    }
}
