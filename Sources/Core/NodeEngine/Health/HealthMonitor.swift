import Consensus
import WireFormat

/// Exchanges health reports with the peers, and decides which voters are sick. Every node does so for itself, so that it knows
/// when it is the sick one. See `Docs/Design/Health.md`. Times are in milliseconds.
struct HealthMonitor: Sendable {
    struct Finding: Sendable, Equatable {
        let node: NodeID
        let sickness: Sickness
    }

    /// What the node moves, as the queue that it would cause on a link of 8 Mbit/s.
    private struct Traffic: Sendable {
        var queuedBytes: UInt64 = 0
        var isBusy: Bool { queuedBytes > 128 << 10 }

        mutating func add(_ bytes: UInt64) { queuedBytes = min(queuedBytes + bytes, 4 << 20) }
        mutating func drain(for time: UInt64) { queuedBytes -= min(queuedBytes, 1000 * time) }
    }

    /// An entry that was committed at a certain time, and that a follower should have soon.
    private struct Target: Sendable {
        var index: LogIndex
        var since: UInt64
        var wasLastMissed = false
    }

    private let timeout: UInt64
    /// Both are only looked up.
    private var links: [NodeID: LinkMonitor] = [:]
    private var targets: [NodeID: Target] = [:]
    private var verdicts = Verdicts()
    private var traffic = Traffic()
    private var lastTick: UInt64?
    /// The longest time between two ticks, for each of the last reports.
    private var tickGaps: [UInt64] = [0]
    private var lastReport: (number: UInt64, at: UInt64) = (0, 0)
    private var majorityDiskDelay: UInt64 = 0
    /// For how long the node's details files have answered no read.
    var readDelay: UInt64 = 0
    /// In the order of the nodes' ids.
    private(set) var findings: [Finding] = []
    /// The nodes of `findings` if the other voters are a majority; otherwise none, since the cluster needs them.
    private(set) var avoided: [NodeID] = []
    /// According to the fresh reports, this node's included.
    private(set) var brokenLinks: [BrokenLink] = []
    private(set) var rooms = RoomComparison()

    init(_ settings: ReplicaSettings) { timeout = settings.electionTimeout }

    mutating func take(_ report: HealthReport, from peer: NodeID, via channel: PeerChannel, now: UInt64) {
        links[peer, default: LinkMonitor(now: now)].take(report, via: channel, now: now, timeout: timeout)
    }

    mutating func streamFlows(from peer: NodeID, now: UInt64) { links[peer]?.flowed(now: now) }

    mutating func moved(bytes: UInt64) { traffic.add(bytes) }

    /// Returns whether `update` is due.
    mutating func tick(now: UInt64) -> Bool {
        let gap = now - (lastTick ?? now)
        lastTick = now
        traffic.drain(for: gap)
        tickGaps[tickGaps.count - 1] = max(tickGaps[tickGaps.count - 1], gap)
        return now - lastReport.at >= timeout / 5
    }

    /// Renews the findings, and returns this node's report. `headroom`: `exhausted` if it stores no entries.
    mutating func update(_ replica: Replica, headroom: DiskHeadroom, now: UInt64) -> HealthReport {
        var own = measure(replica, now: now)
        var reports: [NodeID: HealthReport] = [:]
        for peer in replica.peers where links[peer]?.isFresh(now: now, timeout: timeout) == true {
            reports[peer] = links[peer]?.report
        }
        let configuration = replica.configuration
        own.room = RoomComparison.room(of: replica.id, own, headroom: headroom, reports: reports, among: configuration)
        reports[replica.id] = own
        let diagnosis = Diagnosis(
            configuration: configuration, reports: reports, leader: replica.leader, electionTimeout: timeout)
        majorityDiskDelay = diagnosis.majorityDiskDelay ?? 0
        let voters = configuration.members.filter(configuration.isVoter)
        rooms.update(replica.id, reports: reports, voters: voters, now: now, timeout: timeout)
        verdicts.keep(only: voters)
        for voter in voters { verdicts.note(diagnosis.symptom(of: voter), of: voter, now: now, timeout: timeout) }
        findings = voters.compactMap { voter in verdicts[voter].map { Finding(node: voter, sickness: $0) } }
        avoided = configuration.isQuorum { verdicts[$0] == nil } ? findings.map(\.node) : []
        brokenLinks = configuration.members.flatMap { member in
            (reports[member]?.links ?? []).filter { !$0.isHeard }.map { BrokenLink(from: $0.node.rawValue, to: member.rawValue) }
        }
        return own
    }

    /// The copy of a report for one peer, and its channels. One in four also goes by the stream, to show that this works.
    func address(_ report: HealthReport, to peer: NodeID, offering format: DataFormat) -> (HealthReport, [PeerChannel]) {
        var report = report
        if format < .seven { report.room = nil }
        report.echo = links[peer]?.echo(now: report.sentAt) ?? 0
        return (report, report.number % 4 == 0 ? [.datagram, .stream] : [.datagram])
    }

    /// An idle disk would look healthy forever. While any disk is slow, all are probed more often: that shows soon whether it
    /// still is, and whether the others are too.
    func isProbeDue(_ replica: Replica) -> Bool {
        let delays = replica.peers.compactMap { links[$0]?.report?.diskDelay }.map { UInt64($0) } + [replica.diskDelay]
        return replica.diskIdleTime >= (delays.contains { $0 > Diagnosis.minDiskDelay(timeout) } ? 1 : 4) * timeout
    }

    private mutating func measure(_ replica: Replica, now: UInt64) -> HealthReport {
        lastReport = (lastReport.number + 1, now)
        var report = HealthReport(term: replica.term)
        (report.number, report.sentAt) = lastReport
        report.isLeader = replica.isLeader
        // Writes that wait for space say nothing about the disk's speed.
        report.diskDelay = replica.headroom == .exhausted ? 0 : UInt32(clamping: max(replica.diskDelay, readDelay))
        // Ticks are 10 ms apart.
        report.loopLag = UInt32(clamping: max(10, tickGaps.max() ?? 0) - 10)
        tickGaps = tickGaps.suffix(9) + [0]
        report.isBusy = traffic.isBusy
        report.hasSyncedCommit = replica.durableIndex >= replica.commit
        if !replica.isLeader { targets = [:] }
        for peer in replica.peers {
            var link = HealthReport.Link(node: peer)
            (links[peer] ?? LinkMonitor(now: now)).measure(&link, now: now, timeout: timeout)
            link.isBehind = replica.isLeader && isBehind(peer, replica, now: now)
            report.links.append(link)
        }
        return report
    }

    /// A follower that has missed a target stays behind until it meets one in time.
    private mutating func isBehind(_ peer: NodeID, _ replica: Replica, now: UInt64) -> Bool {
        var target = targets[peer] ?? Target(index: replica.commit, since: now)
        let isLate = now - target.since > 4 * max(timeout, majorityDiskDelay)
        if replica.knownDurable(at: peer) >= target.index {
            target = Target(index: replica.commit, since: now, wasLastMissed: isLate)
        }
        targets[peer] = target
        return isLate || target.wasLastMissed
    }
}
