import WireFormat

extension EngineLoop {
    /// Adds what the engine does not know: the budgets of sockets and threads, and exact times.
    func completed(_ status: NodeStatus) -> NodeStatus {
        var status = status
        peers.markReachable(in: &status)
        peers.addMissingStreams(to: &status)
        status.history = history
        status.rivals = peers.histories.rivals
        status.commitTimes = turns.commits.times
        status.budgets += connections.readings
        if !peers.links.isEmpty { status.budgets.append(PeerLink.reading(peers.links.values, connections.budgets)) }
        storage.complete(&status)
        if let logs { status.budgets.append(logs.reading) }
        return status
    }
}
