import BoardState
import Consensus

/// The last report of each member, this node's included.
struct ArchiveReports: Sendable {
    let id: NodeID
    /// This node's report; nil until the first round of upkeep has ended.
    private(set) var own: ArchiveReport?
    /// Which parts `own` reports as backlogged. Kept apart, since every turn looks at it.
    private(set) var ownBacklogs: (events: Bool, finished: Bool)?
    private var others: PeerReports<ArchiveReport>
    /// Reports are numbered from here on, so that no echo of an earlier process fits.
    private let firstNumber: UInt64
    private var sent: UInt64 = 0
    /// When this node sent its first report.
    private var began: UInt64?
    /// The count of the first report that told of the present shortage.
    private var shortSince = PerPart<UInt64?>(all: nil)
    /// The position that this node had applied at each of its last periodic reports, the oldest first.
    private var recentPositions: [UInt64] = []

    init(id: NodeID, interval: UInt64, firstNumber: UInt64) {
        self.id = id
        others = PeerReports(interval: interval)
        self.firstNumber = firstNumber
    }

    var freshness: UInt64 { others.freshness }

    func last(of node: NodeID) -> ArchiveReport? { node == id ? own : others[node]?.report }

    func fresh(of node: NodeID, now: UInt64) -> ArchiveReport? { node == id ? own : others.fresh(of: node, now: now) }

    func survey(_ part: ArchivePart, _ context: ArchiveContext) -> ArchiveSurvey {
        var inventories: [NodeID: ArchiveReport.Inventory] = [:]
        for member in context.configuration.members { inventories[member] = fresh(of: member, now: context.now.monotonic)?[part] }
        return ArchiveSurvey(configuration: context.configuration, plan: context.plans[part], inventories: inventories)
    }

    mutating func take(_ report: ArchiveReport, from peer: NodeID, now: UInt64) { others.take(report, from: peer, now: now) }

    mutating func setOwn(_ report: ArchiveReport) {
        own = report
        ownBacklogs = (report[.events].isBacklogged, report[.finished].isBacklogged)
        for part in ArchivePart.allCases { shortSince[part] = report[part].isShort ? shortSince[part] ?? sent + 1 : nil }
    }

    /// Sends this node's report to its peers.
    mutating func send(
        erased: UInt64, wantsSync: Bool, isPeriodic: Bool, _ context: ArchiveContext, into effects: inout [EngineEffect]
    ) {
        guard var report = own else { return }
        sent += 1
        began = began ?? context.now.monotonic
        if isPeriodic { recentPositions = recentPositions.suffix(2) + [report.position] }
        report.erased = erased
        report.wantsSync = wantsSync
        report.number = firstNumber &+ sent
        report.clock = context.now.wall
        for peer in context.peers {
            report.heard = others[peer]?.report.number ?? 0
            effects.append(.archive(.report(report), to: peer))
        }
    }

    /// What this node may discard.
    ///
    /// Two nodes that run short at the same time must not each rely on the other's copy. So only the reports count that a peer
    /// has made after it heard of this node's shortage.
    func expendable(_ part: ArchivePart, _ context: ArchiveContext) -> DiscardOrder {
        let survey = survey(part, context)
        var order = DiscardOrder()
        order.onMajority = survey.syncedByMajority
        guard let since = shortSince[part] else { return order }
        let roomy = survey.nodesWithRoom.compactMap { others[$0]?.report }
        let copies = roomy.filter { (since...max(since, sent)).contains($0.heard &- firstNumber) }.map { $0[part].synced }
        order.files = survey.positions(onMajorityOf: copies)
        order.withRoom = copies.reduce(RangeSet()) { $0.union($1) }
        // A node that has just started, or is cut off, knows nothing of the others' disks. Nor does it have to store anything.
        let hasWaited = context.now.monotonic - (began ?? context.now.monotonic) > 2 * freshness
        let areAllHeard = survey.inventories.count == context.configuration.members.count
        guard areAllHeard || hasWaited && context.hasLeader else { return order }
        order.retired = RangeSet(0..<(roomy.map { $0[part].retired }.min() ?? 0))
        order.use = roomy.isEmpty ? .neededArchive : roomy.count < survey.majority ? .ordinary : .archive
        return order
    }

    /// The members among these that a change of voters must wait for.
    func lacking(among reachable: [NodeID], _ context: ArchiveContext) -> [NodeID] {
        let reports = reachable.compactMap(last)
        guard reports.count == reachable.count else { return reachable }
        // An older report may be from before the node skipped a part of the log.
        let recent = recentPositions.first ?? .max
        var lacking: Set<NodeID> = []
        for part in ArchivePart.allCases {
            let inventories = Dictionary(uniqueKeysWithValues: zip(reachable, reports.map { $0[part] }))
            let survey = ArchiveSurvey(configuration: context.configuration, plan: context.plans[part], inventories: inventories)
            lacking.formUnion(survey.lacking(among: reachable))
            lacking.formUnion(zip(reachable, reports).filter { $1[part].maxBytes > 0 && $1.position < recent }.map(\.0))
        }
        return lacking.sorted()
    }

    /// The lower median of the voters' clocks, as a leader would stamp it. An unknown clock counts as early.
    func agreedTime(among voters: [NodeID], now: Moment) -> UInt64 {
        let clocks: [UInt64] = voters.map { voter in
            guard voter != id else { return now.wall }
            guard let (report, at) = others[voter] else { return 0 }
            return report.clock &+ (now.monotonic - at)
        }
        return clocks.isEmpty ? now.wall : clocks.sorted()[(clocks.count - 1) / 2]
    }
}
