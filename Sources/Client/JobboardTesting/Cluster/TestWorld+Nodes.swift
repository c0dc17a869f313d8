import BoardRules
import BoardState
import Consensus
import NodeEngine

extension TestWorld {
    private var moment: Consensus.Moment {
        let milliseconds = UInt64(now / 1_000_000)
        return Consensus.Moment(monotonic: milliseconds, wall: 1_767_225_600_000 + skippedMilliseconds + milliseconds)
    }

    mutating func start(_ node: Int) {
        guard nodes[node].engine == nil else { return }
        let voters = nodes.map(\.id)
        let seed = nextSeed()
        let moment = moment
        var settings = settings
        settings.timeZoneFile = systemTimeZoneFile
        nodes[node].start(voters: voters, settings: settings, seed: seed, now: moment)
        step(node, voters.map { .peerOffers($0, .newest) })
    }

    /// Ends the process. Writes that were not durable are lost, and the connections of its peers and clients close.
    mutating func kill(_ node: Int) {
        guard nodes[node].engine != nil else { return }
        nodes[node].engine = nil
        nodes[node].unwritten = []
        for other in nodes.indices { step(other, [.peerStreamLost(nodes[node].id)]) }
        for line in lines.values.sorted(by: { $0.conversation < $1.conversation }) where line.node == node {
            plan(.disconnect(line, .init(.closed, "connection closed")), after: Self.delay)
        }
    }

    /// A running node follows a jump of its wall clock only slowly, but one that starts takes the date as it is.
    mutating func skip(milliseconds: UInt64) {
        let running = nodes.indices.filter { nodes[$0].engine != nil }
        for node in running { kill(node) }
        skippedMilliseconds += milliseconds
        for node in running { start(node) }
    }

    mutating func step(_ node: Int, _ inputs: [EngineInput]) {
        guard nodes[node].engine != nil else { return }
        var effects: [EngineEffect] = []
        let moment = moment
        nodes[node].engine?.step(inputs, at: moment, into: &effects)
        for effect in effects { perform(effect, at: node) }
        guard nodes[node].engine?.hasDeferredWork == true, !nodes[node].isTurnPlanned else { return }
        nodes[node].isTurnPlanned = true
        plan(.turn(node: node, incarnation: nodes[node].incarnation), after: 1000)
    }

    private mutating func perform(_ effect: EngineEffect, at node: Int) {
        switch effect {
        case .persist(let write):
            if nodes[node].unwritten.isEmpty {
                plan(.synced(node: node, incarnation: nodes[node].incarnation), after: Self.delay)
            }
            nodes[node].unwritten.append(write)
        case .send(let peer, let frame, let channel):
            plan(.peer(to: Int(peer.rawValue) - 1, frame, via: channel), after: Self.delay)
        case .transfer(let peer, let transfer):
            plan(.transfer(to: Int(peer.rawValue) - 1, from: nodes[node].id, transfer), after: Self.delay)
        case .load(let peer, let index, _):
            step(node, [.loaded(for: peer, entries: Array(nodes[node].disk.entries.dropFirst(Int(index - 1))))])
        case .reply(let client, let response): reply(client, response, from: node)
        case .computeDigest(let state): step(node, [.digestComputed(state.index, Fingerprint.of(state.machine))])
        case .notice, .raiseFolder: break
        case .halt(let reason): preconditionFailure("node \(nodes[node].id) halted: \(reason)")
        case .answer, .takeSnapshot, .archive, .openSnapshot, .storeChunk, .repair, .combine, .finishSnapshot, .release, .meet,
            .backup, .eraseLog, .details:
            preconditionFailure(
                "\(effect) of a node that takes no snapshots or backups, keeps no journal and has no corrupt blocks")
        }
    }

    /// All writes requested so far are durable.
    mutating func synced(_ node: Int, _ incarnation: Int) {
        guard nodes[node].incarnation == incarnation, let last = nodes[node].unwritten.last else { return }
        for write in nodes[node].unwritten { nodes[node].disk.apply(write) }
        nodes[node].unwritten = []
        step(node, [.persisted(upTo: last.number)])
    }
}
