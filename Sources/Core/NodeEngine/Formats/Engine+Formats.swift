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

    /// A new cluster has no older version to go back to, so it starts at the newest format. To be called before commands are
    /// proposed.
    mutating func raiseFormatOfNewCluster() {
        let format = settings.newestFormat
        guard state.machine.lastPosition == 0, state.machine.format < format, routes.gate.startedEmpty,
            replica.log.nextCommand == 0, replica.mayReconfigure, replica.configuration.phase == .stable,
            lagging(behind: format).isEmpty
        else { return }
        propose(format)
    }

    /// The format is in the log, or will be before the first command of a new cluster.
    var isGettingFormatFour: Bool {
        replica.configuration.format.has(.exchanges)
            || settings.newestFormat.has(.exchanges) && routes.gate.startedEmpty && replica.log.nextCommand == 0
    }

    private func lagging(behind format: DataFormat) -> [NodeID] {
        replica.peers.filter { routes.gate.offers[$0] ?? .one < format }
    }

    private func refusal(ofRaisingTo format: DataFormat) -> JobboardError? {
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

    private mutating func propose(_ format: DataFormat) {
        var next = replica.configuration
        if format.has(.historyMark), !next.format.has(.historyMark) {
            (next.began, next.mark) = (turn.now.wall, routes.gate.mark)
        }
        next.format = format
        drive(.reconfigure(next))
    }

    /// Adds the remedy to a refusal that only the cluster's format causes. The rule's own error is part of that format.
    func withRemedy(_ error: JobboardError) -> JobboardError {
        guard error == CommandValidator.nameNeedsFormatTwo, settings.newestFormat.has(.freeBoardNames) else { return error }
        return JobboardError(
            .unsupported,
            "a board's name must start with a letter or digit until the cluster has format 2; "
                + "upgrade all nodes and run 'jobboard upgrade finalize'")
    }
}
