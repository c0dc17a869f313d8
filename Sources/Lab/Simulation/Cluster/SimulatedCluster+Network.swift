import Consensus
import EventLog
import NodeEngine
import PeerProtocol
import WireFormat

extension SimulatedCluster {
    func link(_ from: Int, _ to: Int) -> Int { network.link(from, to) }

    mutating func send(_ frame: PeerFrame, from: Int, to: Int, _ channel: PeerChannel) {
        let link = link(from, to)
        guard !network.cutLinks.contains(link) else {
            // TCP data on a cut link is lost when the connection eventually breaks.
            if channel == .stream { network.closeStream(link) }
            return
        }
        guard haveMet(from, to) else { return }
        let bytes = PeerCodec.encodeBody(frame)
        switch channel {
        case .datagram: sendDatagram(bytes, from, to)
        case .stream:
            if case .appendEntries(let append) = frame.message { sendSlowly(append, from, to) }
            sendOnStream(bytes, from, to)
        }
    }

    mutating func send(_ transfer: Transfer, from: Int, to: Int) {
        guard !network.cutLinks.contains(link(from, to)) else { return network.closeStream(link(from, to)) }
        guard haveMet(from, to) else { return }
        var frame: [UInt8] = []
        TransferCodec.append(transfer, from: nodes[from].id, to: &frame)
        sendOnStream(Array(frame[Framing.prefixLength...]), from, to)
    }

    private mutating func sendOnStream(_ bytes: [UInt8], _ from: Int, _ to: Int) {
        let link = link(from, to)
        guard !network.cutStreams.contains(link) else {
            // The loss is silent. Once the filter is gone, the connection turns out to be dead.
            network.closeStream(link)
            return
        }
        let stream = network.openStream(link)
        if network.deadStreams[link]?.number == stream { return }
        let extra = network.slowLinks[link]?.streamDelay(at: time, &random) ?? 0
        let at = network.arrival(on: link, at: time + 1 + extra + random.below(2 * plan.delay))
        queue.plan(.arrival(to: to, from: from, bytes: bytes, channel: .stream, stream: stream), at: at)
    }

    private mutating func sendDatagram(_ bytes: [UInt8], _ from: Int, _ to: Int) {
        if plan.replayEvery > 0, phase == .faulty {
            network.keep(SimulatedNetwork.OldDatagram(from: from, to: to, bytes: bytes), &random)
        }
        if plan.noDatagrams > 0 || network.cutDatagrams.contains(link(from, to)) { return report.coverage.add(.datagramsLost) }
        let isFaulty = phase == .faulty
        if isFaulty, random.below(1000) < plan.datagramLoss { return report.coverage.add(.datagramsLost) }
        var extra: UInt64 = 0
        if let slow = network.slowLinks[link(from, to)] {
            guard let delay = slow.datagramDelay(at: time, &random) else { return report.coverage.add(.datagramsLost) }
            extra = delay
        }
        let again = isFaulty && random.below(1000) < plan.datagramRepeat
        if again { report.coverage.add(.datagramsRepeated) }
        for _ in 0..<(again ? 2 : 1) {
            // Each copy has its own delay, so datagrams can overtake each other.
            let at = time + 1 + extra + random.below(2 * plan.delay)
            if network.overtakes(on: link(from, to), at: at) { report.coverage.add(.datagramsReordered) }
            queue.plan(.arrival(to: to, from: from, bytes: bytes, channel: .datagram, stream: 0), at: at)
        }
    }

    mutating func replayDatagram() {
        guard !network.oldDatagrams.isEmpty else { return }
        let old = network.oldDatagrams[Int(random.below(UInt64(network.oldDatagrams.count)))]
        report.coverage.add(.datagramsReplayed)
        queue.plan(.arrival(to: old.to, from: old.from, bytes: old.bytes, channel: .datagram, stream: 0), at: time + 1)
    }

    mutating func arrive(_ bytes: [UInt8], from: Int, to: Int, _ channel: PeerChannel, _ stream: UInt64) throws {
        let link = link(from, to)
        guard nodes[to].isUp, !network.cutLinks.contains(link), understands(to, from) else { return }
        if channel == .stream, !network.isOpen(stream, on: link) { return }
        if channel == .datagram, plan.noDatagrams > 0 || network.cutDatagrams.contains(link) { return }
        guard time >= nodes[to].faults.pausedUntil else {
            // A paused process finds the frame in its socket later; datagrams beyond the socket's buffer are lost.
            let free = nodes[to].faults.pausedUntil
            let at = channel == .stream ? network.arrival(on: link, at: free) : free
            if channel == .stream || random.below(4) == 0 {
                queue.plan(.arrival(to: to, from: from, bytes: bytes, channel: channel, stream: stream), at: at)
            }
            return
        }
        let transfer = try bytes.withUnsafeBytes { bytes throws(WireError) in
            TransferCodec.isTransfer(bytes) ? try TransferCodec.decode(bytes) : nil
        }
        if let transfer {
            guard nodes[to].isRunning else { return try repairHears(to, transfer.transfer, from: transfer.from) }
            if case .archive(let bytes) = transfer.transfer { noteArchiveMessage(bytes) }
            return try step(to, [.transfer(from: transfer.from, transfer.transfer)])
        }
        let tag = BlockCodec.clusterTag(setup.settings.cluster)
        let frame = try bytes.withUnsafeBytes { bytes in
            try PeerCodec.decodeBody(bytes) { try BlockCodec.parse($0, cluster: tag) }
        }
        try step(to, [.peer(frame, via: channel)])
    }

    /// The peers of a dead process see their connections close.
    mutating func breakStreams(of node: Int) throws {
        for other in nodes.indices where other != node { network.part(node, other) }
        for other in nodes.indices where other != node { try step(other, [.peerStreamLost(nodes[node].id)]) }
    }

    // MARK: Cuts

    /// Cuts links for a while: isolates a node, cuts some of its links in one direction, or splits the cluster in two, sometimes
    /// with one node that still reaches both sides.
    mutating func cut() {
        let node = Int(random.below(UInt64(nodes.count)))
        let end = time + 1000 * (1 + random.below(3000))
        switch random.below(4) {
        case 0:
            countCut(.isolations)
            for other in nodes.indices where other != node { cutBothWays(node, other, until: end) }
        case 1:
            countCut(.oneWayCuts)
            let outwards = random.below(2) == 0
            for other in nodes.indices where other != node && random.below(2) == 0 {
                cut(outwards ? link(node, other) : link(other, node), until: end)
            }
        case 2:
            countCut(.halves)
            split(without: nil, until: end)
        default:
            countCut(.bridges)
            split(without: node, until: end)
        }
    }

    /// A cluster of one node has no links to cut.
    private mutating func countCut(_ point: CoveragePoint) {
        if nodes.count > 1 { report.coverage.add(point) }
    }

    private mutating func split(without bridge: Int?, until end: UInt64) {
        let side = nodes.map { _ in random.below(2) }
        for left in nodes.indices where left != bridge {
            for right in nodes.indices where right > left && right != bridge && side[left] != side[right] {
                cutBothWays(left, right, until: end)
            }
        }
    }

    private mutating func cutBothWays(_ left: Int, _ right: Int, until end: UInt64) {
        cut(link(left, right), until: end)
        cut(link(right, left), until: end)
    }

    private mutating func cut(_ link: Int, until end: UInt64) {
        trace.note(time, "link \(link / 16 + 1) to \(link % 16 + 1) is cut")
        network.cutLinks.insert(link)
        queue.plan(.heal(link: link), at: end)
    }

    /// Cuts streams but not datagrams, at random in each direction: heartbeats arrive, entries don't.
    mutating func cutSomeStreams() {
        countCut(.streamCuts)
        let end = time + 1000 * (1 + random.below(6000))
        for from in nodes.indices {
            for to in nodes.indices where to != from && random.below(2) == 0 {
                network.cutStreams.insert(link(from, to))
                queue.plan(.healStream(link: link(from, to)), at: end)
            }
        }
    }

    /// Cuts datagrams but not streams, at random in each direction.
    mutating func cutSomeDatagrams() {
        countCut(.datagramCuts)
        let end = time + 1000 * (1 + random.below(4000))
        for from in nodes.indices {
            for to in nodes.indices where to != from && random.below(2) == 0 {
                network.cutDatagrams.insert(link(from, to))
                queue.plan(.healDatagrams(link: link(from, to)), at: end)
            }
        }
    }
}
