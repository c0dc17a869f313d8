import Consensus
import NodeEngine

/// A stream that stays open on both sides but delivers nothing in the direction that carries entries, as behind a proxy that half
/// hangs. Its receiver gets no pings either.
struct DeadStream {
    let number: UInt64
    /// The receiver's monitor of this stream.
    var watch: StreamMonitor
}

extension SimulatedCluster {
    /// How much longer a cluster may take to recover if a dead stream must first be detected, in microseconds.
    static let streamSilence = 1000 * UInt64(Budgets()[.streamSilence])

    mutating func killStream() {
        guard nodes.count > 1 else { return }
        let from = Int(random.below(UInt64(nodes.count)))
        let to = (from + 1 + Int(random.below(UInt64(nodes.count - 1)))) % nodes.count
        let link = link(from, to)
        guard nodes[from].isUp, nodes[to].isUp, !network.cutLinks.contains(link), !network.cutStreams.contains(link) else {
            return
        }
        let number = network.openStream(link)
        guard network.deadStreams[link]?.number != number else { return }
        report.coverage.add(.deadStreams)
        trace.note(time, "the stream from node \(nodes[from].id) to node \(nodes[to].id) is dead")
        network.deadStreams[link] = DeadStream(number: number, watch: StreamMonitor(now: nodes[to].moment(time).monotonic))
    }

    /// Closes streams on which nothing has arrived for too long, and tells both sides, as real nodes do at each tick.
    mutating func lookAtStreams(to node: Int) throws {
        guard !network.deadStreams.isEmpty, nodes[node].isUp, time >= nodes[node].faults.pausedUntil else { return }
        for from in nodes.indices where from != node {
            let link = link(from, node)
            guard var stream = network.deadStreams[link] else { continue }
            // The stream broke for another reason, and its successor works.
            guard network.isOpen(stream.number, on: link) else {
                network.deadStreams[link] = nil
                continue
            }
            let verdict = stream.watch.check(at: nodes[node].moment(time).monotonic, isInRecord: false)
            network.deadStreams[link] = stream
            guard case .dead = verdict else { continue }
            report.coverage.add(.deadStreamsClosed)
            trace.note(time, "node \(nodes[node].id) closes the dead stream from node \(nodes[from].id)")
            network.deadStreams[link] = nil
            network.closeStream(link)
            try step(node, [.peerStreamLost(nodes[from].id)])
            try step(from, [.peerStreamLost(nodes[node].id)])
        }
    }
}
