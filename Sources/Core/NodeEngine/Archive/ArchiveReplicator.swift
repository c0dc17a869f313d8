import BoardState
import Consensus
import PeerProtocol
import WireFormat

/// Keeps a node's archive complete. It takes pages, ticks, and the reports of the files and the peers, and returns effects. The
/// files discard only what it allows. See `Docs/Design/Archive.md`.
struct ArchiveReplicator: Sendable {
    private let interval: UInt64
    private var schedule = ArchiveSchedule()
    private(set) var queue: ArchiveQueue
    private var syncs = ArchiveSyncs()
    private var reports: ArchiveReports
    private var questions: PeerQuestions
    private var erasure: ErasureSchedule
    private var planners = PerPart(all: ArchivePlanner())
    private var progress = ArchiveProgress()
    /// The position that the node had applied when the running round of upkeep began.
    private var upkeepPosition: UInt64 = 0
    /// The position after the last snapshot that the node has installed. Its last report may be older.
    private var installed: UInt64 = 0
    /// The status that was last logged, so that only changes get a log line.
    private var logged = ArchiveStatus()
    /// No majority keeps up, so posts and consumes must wait.
    private(set) var refusesWrites = false
    /// No reachable node has room to spare for finished jobs.
    private(set) var lacksRoom = false
    /// The bytes that this node's disk has for further results, as reported to the peers.
    var roomForResults: UInt64?

    /// `nonce`: a random number that tells this process's messages from an earlier one's.
    init(id: NodeID, _ settings: EngineSettings, nonce: UInt64) {
        interval = settings.archiveInterval
        queue = ArchiveQueue(settings)
        reports = ArchiveReports(id: id, interval: interval, firstNumber: nonce)
        questions = PeerQuestions(settings, firstNumber: nonce)
        erasure = ErasureSchedule(settings)
    }

    // MARK: The node's files

    /// Queues a page or a read.
    mutating func submit(_ work: ArchiveWork, into effects: inout [EngineEffect]) { queue.add(work, into: &effects) }

    /// Takes the details that `queue.nextReferences` has named.
    mutating func fillPages(
        with found: [UInt64: [UInt8]], lost: Set<UInt64>, peers: [NodeID], into effects: inout [EngineEffect]
    ) {
        let readable = lost.isEmpty ? [] : peers.compactMap { inventory(.finished, of: $0)?.readable }
        queue.fill(with: found, lost: lost, readableAtPeers: readable.reduce(RangeSet()) { $0.union($1) }, into: &effects)
    }

    /// Whether the peers don't know yet that a backlog has begun or ended.
    var hasNews: Bool {
        guard let reported = reports.ownBacklogs else { return false }
        return reported.events != queue.isBacklogged(.events) || reported.finished != queue.isBacklogged(.finished)
    }

    /// Precondition: the node has submitted all its finished jobs. Returns the readers that no peer has answered in time.
    mutating func tick(
        _ context: ArchiveContext, hidden: (_ withSettings: Bool) -> HiddenJobs, into effects: inout [EngineEffect]
    ) -> [ArchiveReads.Reader] {
        let now = context.now.monotonic
        if now >= schedule.nextUpkeep ?? .max { startUpkeep(context, hidden: hidden, into: &effects) }
        if now >= schedule.nextReport, reports.own != nil {
            schedule.nextReport = now + interval
            sendReport(context, isPeriodic: true, into: &effects)
            logChanges(context, into: &effects)
        } else if refusesWrites {
            checkBacklogs(context)
        }
        return questions.tick(now: now, into: &effects)
    }

    private mutating func startUpkeep(
        _ context: ArchiveContext, hidden: (_ withSettings: Bool) -> HiddenJobs, into effects: inout [EngineEffect]
    ) {
        schedule.nextUpkeep = nil
        upkeepPosition = context.position
        guard context.recorded != nil else {
            var progress = ArchiveProgress()
            progress.erasure = .complete
            progress.stuck = queue.stuckBytes
            return tended(PerPart { .init(end: context.ends[$0]) }, progress, context, into: &effects)
        }
        let orders = ArchiveOrders(
            ends: context.ends, firsts: PerPart { context.plans[$0]?.first ?? 0 },
            inheritedBytes: PerPart { context.plans[$0]?.inheritedBytes(of: reports.id, in: context.configuration) ?? 0 },
            mayGoBack: context.format < .seven,
            expendable: PerPart { reports.expendable($0, context) }, time: context.time, lastEvent: context.lastEvent,
            isFetching: questions.isFetching, erasure: erasure.takeOrders(context, hidden: hidden),
            erasedEvents: context.plans[.events]?.erased ?? 0,
            allowsFastChecksums: context.format.has(.fastChecksums) && context.isFormatDurable)
        // An empty page tells the files where their jobs should end, and so that they lack the last ones.
        let end = context.ends.finished
        submit(.store(FinishedPage(positions: end..<end, jobs: [], time: context.time)), into: &effects)
        submit(.tend(orders), into: &effects)
        // Each sync costs the files a part of a page, so there are none unless a member needs them.
        let isWanted = context.peers.contains { reports.fresh(of: $0, now: context.now.monotonic)?.wantsSync == true }
        if isWanted || wantsSync(context) || schedule.isFirstUpkeep { _ = syncs.request(of: &queue, into: &effects) }
        schedule.isFirstUpkeep = false
    }

    mutating func tended(
        _ inventories: PerPart<ArchiveReport.Inventory>, _ progress: ArchiveProgress, _ context: ArchiveContext,
        into effects: inout [EngineEffect]
    ) {
        let old = reports.own
        let now = context.now.monotonic
        var report = ArchiveReport()
        report.position = upkeepPosition
        report.inventories = inventories
        erasure.take(progress.erasure)
        schedule.nextUpkeep = progress.hasMore ? now : now + interval
        for part in ArchivePart.allCases {
            report[part].isBacklogged = old?[part].isBacklogged ?? false
            queue.leaveToLog(progress.lostInSync[part].subtracting(self.progress.lostInSync[part]), of: part, into: &effects)
        }
        self.progress = progress
        queue.stuckBytes = progress.stuck
        reports.setOwn(report)
        if ArchivePart.allCases.contains(where: { old?[$0].isShort != report[$0].isShort }) {
            sendReport(context, into: &effects)
            if progress.stuck != PerPart(all: 0) { hurryUpkeep() }
        }
        questions.startFetch(reports, context, into: &effects)
    }

    mutating func stored(_ bytes: PerPart<Int>, stuck: PerPart<Int>, into effects: inout [EngineEffect]) {
        if queue.stuckBytes == PerPart(all: 0), stuck != queue.stuckBytes { hurryUpkeep() }
        queue.stuckBytes = stuck
        queue.stored(bytes, into: &effects)
    }

    mutating func filled(to position: UInt64?, now: UInt64, into effects: inout [EngineEffect]) {
        // The next round starts the next fetch.
        if questions.filled(to: position, now: now, into: &effects) { hurryUpkeep() }
    }

    private mutating func hurryUpkeep() { if schedule.nextUpkeep != nil { schedule.nextUpkeep = 0 } }

    /// The node continues from a peer's snapshot, so its log can rebuild nothing older.
    mutating func installedSnapshot(before position: UInt64) {
        installed = position
        queue.overflow = PerPart(all: RangeSet())
    }

    // MARK: Syncs and snapshots

    mutating func synced(
        readable: PerPart<RangeSet<UInt64>>, synced: PerPart<RangeSet<UInt64>>, stuck: PerPart<Int>, _ context: ArchiveContext,
        into effects: inout [EngineEffect]
    ) {
        syncs.ended = syncs.begun
        queue.stuckBytes = stuck
        if var report = reports.own {
            for part in ArchivePart.allCases {
                report[part].readable = readable[part]
                report[part].synced = synced[part]
                report[part].end = max(report[part].end, syncs.ends[part])
            }
            reports.setOwn(report)
            sendReport(context, into: &effects)
        }
        if syncs.isWanted { _ = syncs.request(of: &queue, into: &effects) }
    }

    /// Returns what a snapshot must wait for. No replay reaches behind a snapshot, so the pages before it must first be safe.
    mutating func prepareSnapshot(now: UInt64, into effects: inout [EngineEffect]) -> SnapshotTicket {
        // The last report also covers what the replay at the start has written.
        let ends = PerPart { max(queue.ends[$0], reports.own?[$0].end ?? 0) }
        let ticket = SnapshotTicket(
            sync: syncs.request(of: &queue, into: &effects), ends: ends, deadline: now + 2 * reports.freshness)
        syncs.awaitedUntil = ticket.deadline
        return ticket
    }

    /// Whether the snapshot may go ahead. `isOwn`: false for a peer's snapshot, whose pages that peer has made safe.
    mutating func verdict(on ticket: SnapshotTicket, isOwn: Bool, _ context: ArchiveContext) -> SnapshotTicket.Verdict {
        let hasSynced = syncs.ended >= ticket.sync
        let isLate = context.now.monotonic >= ticket.deadline
        guard hasSynced || isLate && context.hasArchive else { return .wait }
        if hasSynced && !(isOwn && context.hasArchive) || ArchivePart.allCases.allSatisfy({ isSafe($0, ticket, context) }) {
            syncs.awaitedUntil = 0
            if !context.hasArchive { queue.overflow = PerPart(all: RangeSet()) }
            return .proceed
        }
        return hasSynced && isLate ? .skip : .wait
    }

    /// Whether each page before the ticket is synced, here or by a majority, or was discarded under an order.
    private mutating func isSafe(_ part: ArchivePart, _ ticket: SnapshotTicket, _ context: ArchiveContext) -> Bool {
        guard let own = reports.own?[part] else { return false }
        guard own.maxBytes > 0 else { return true }
        let plan = context.plans[part] ?? ArchivePlan()
        let end = ticket.ends[part]
        let safe = own.synced.union(reports.survey(part, context).syncedByMajority)
        queue.overflow[part].subtract(safe.union(plan.acknowledged).union(RangeSet(0..<max(plan.first, own.retired))))
        let given = own.readable.union(RangeSet(min(own.end, end)..<end)).union(queue.overflow[part])
        return given.intersection(plan.wanted(before: end)).isSubset(of: safe)
    }

    // MARK: Peers

    private func wantsSync(_ context: ArchiveContext) -> Bool {
        let now = context.now.monotonic
        let isAwaited = now + reports.freshness >= syncs.awaitedUntil && now < syncs.awaitedUntil
        let blocksErasure = erasure.isRequested(at: now) && queue.stuckBytes != PerPart(all: 0)
        return queue.backlogs != PerPart(all: false) || queue.hasMuchStuck || progress.needsRoom || isAwaited || blocksErasure
    }

    /// Tells the peers what this node holds, also while its disk is too slow for a round of upkeep.
    mutating func sendReport(_ context: ArchiveContext, isPeriodic: Bool = false, into effects: inout [EngineEffect]) {
        guard var report = reports.own else { return }
        for part in ArchivePart.allCases { report[part].isBacklogged = queue.backlogs[part] }
        report.roomForResults = roomForResults
        reports.setOwn(report)
        let erased = erasure.erased(report[.finished], context)
        reports.send(erased: erased, wantsSync: wantsSync(context), isPeriodic: isPeriodic, context, into: &effects)
        checkBacklogs(context)
    }

    mutating func take(_ report: ArchiveReport, from peer: NodeID, _ context: ArchiveContext, into effects: inout [EngineEffect])
    {
        if report.wantsSync, reports.last(of: peer)?.wantsSync != true { hurryUpkeep() }
        if report[.finished].isShort, reports.last(of: peer)?[.finished].isShort != true { hurryUpkeep() }
        reports.take(report, from: peer, now: context.now.monotonic)
        for part in ArchivePart.allCases where queue.isFarBehind(with: part) {
            queue.drop(part, onMajority: reports.survey(part, context).syncedByMajority, into: &effects)
        }
        checkBacklogs(context)
    }

    private mutating func checkBacklogs(_ context: ArchiveContext) {
        let surveys = PerPart { reports.survey($0, context) }
        refusesWrites = surveys.events.refusesWrites || surveys.finished.refusesWrites
        lacksRoom = surveys.finished.isShort
    }

    /// Returns the reader that a peer's answer is for, if any.
    mutating func take(
        _ answer: ArchiveAnswer, _ number: UInt64, from peer: NodeID, into effects: inout [EngineEffect]
    ) -> ArchiveReads.Reader? {
        if let work = questions.fill(with: answer, number) { submit(work, into: &effects) }
        return questions.reader(of: answer, number, from: peer)
    }

    /// Asks the peers a question that starts in a hole of this node's files. Returns false if that isn't possible.
    mutating func ask(
        _ peers: [NodeID], _ question: ArchiveQuestion, for reader: ArchiveReads.Reader, now: UInt64,
        into effects: inout [EngineEffect]
    ) -> Bool {
        questions.ask(peers, question, for: reader, now: now, into: &effects)
    }

    // MARK: The leader's part

    /// The plans to log, and the log time at which a file expires. Nil if it is not time for that. `start`: no node has stored a
    /// job before this position.
    mutating func plan(
        _ context: ArchiveContext, start: UInt64, isUrgent: Bool
    ) -> (plans: [(ArchivePart, ArchivePlan)], expiry: UInt64)? {
        let now = context.now.monotonic
        guard now >= schedule.nextPlan || isUrgent else { return nil }
        schedule.nextPlan = now + interval
        var plans = [(ArchivePart, ArchivePlan)]()
        var expiry = UInt64.max
        for part in ArchivePart.allCases {
            let survey = reports.survey(part, context)
            expiry = survey.inventories.values.map(\.expiry).filter { $0 >= context.time }.reduce(expiry, min)
            var facts = ArchivePlanner.Facts(survey: survey, start: start)
            if part == .finished, case let erased = erasedByAll(context), context.ledger.has(before: erased) {
                facts.erased = erased
            }
            let plan = planners[part].plan(facts, now: now, freshness: reports.freshness)
            if let plan, plan != context.plans[part] { plans.append((part, plan)) }
        }
        return (plans, expiry)
    }

    private func erasedByAll(_ context: ArchiveContext) -> UInt64 {
        let own = reports.own.map { erasure.erased($0[.finished], context) } ?? 0
        return context.peers.map { reports.fresh(of: $0, now: context.now.monotonic)?.erased ?? 0 }.reduce(own, min)
    }

    /// The members among these that a change of voters must wait for.
    func lacking(among reachable: [NodeID], _ context: ArchiveContext) -> [NodeID] { reports.lacking(among: reachable, context) }

    // MARK: Operators

    /// Starts or stops treating as lost what only silent members may have. The declaration expires by itself.
    mutating func declareLost(_ isDeclared: Bool, now: UInt64) {
        for part in ArchivePart.allCases { planners[part].ignoresSilentUntil = isDeclared ? now + reports.freshness : 0 }
    }

    mutating func acknowledge(_ lost: RangeSet<UInt64>, of part: ArchivePart, now: UInt64) {
        planners[part].acknowledgement = (lost, now + reports.freshness)
    }

    mutating func eraseEvents(before end: UInt64, now: UInt64) { planners[.events].erasure = (end, now + reports.freshness) }

    mutating func erase(through position: UInt64, _ context: ArchiveContext) -> ErasureSchedule.Answer {
        erasure.request(through: position, until: context.now.monotonic + reports.freshness, reports.own?.inventories, context)
    }

    // MARK: What the node knows

    /// The last report of a member, however old.
    func inventory(_ part: ArchivePart, of node: NodeID) -> ArchiveReport.Inventory? { reports.last(of: node)?[part] }

    func retiredByAllHeard(_ context: ArchiveContext) -> UInt64 { reports.survey(.finished, context).retired }

    /// The room for results that a peer has reported; nil if it is silent.
    func roomForResults(of peer: NodeID, now: UInt64) -> UInt64? { reports.fresh(of: peer, now: now)?.roomForResults }

    /// Whether a member has recently reported that its disk has no room for more files.
    func isAnyMemberShort(_ context: ArchiveContext) -> Bool {
        ArchivePart.allCases.contains { reports.survey($0, context).inventories.values.contains(where: \.isShort) }
    }

    func reliablePositions(_ context: ArchiveContext) -> RangeSet<UInt64> { reports.survey(.finished, context).reliable }

    func agreedTime(among voters: [NodeID], now: Moment) -> UInt64 { reports.agreedTime(among: voters, now: now) }

    /// When the oldest finished job in the node's files was consumed.
    var oldestTime: JobTimestamp? { progress.oldestTime }

    var queueReading: BudgetReading {
        let used = max(queue.bytes(of: .events), queue.bytes(of: .finished))
        return BudgetReading(
            name: Budget.journalQueueBytes.name, used: UInt64(used), limit: UInt64(queue.limit), refused: queue.drops)
    }

    func status(_ context: ArchiveContext) -> ArchiveStatus {
        var status = ArchiveStatus()
        for part in ArchivePart.allCases {
            guard let plan = context.plan(part) else { continue }
            guard var own = reports.own?[part] else {
                status[part] = ArchiveStatus.Part(
                    ofStarting: reports.id, plan, end: context.recorded == nil ? 0 : context.position + 1)
                continue
            }
            // The newest events stay in memory until their page is full.
            own.end = max(own.end, min(installed, context.ends[part]))
            status[part] = reports.survey(part, context).status(of: own)
        }
        return status
    }

    private mutating func logChanges(_ context: ArchiveContext, into effects: inout [EngineEffect]) {
        let status = status(context)
        for part in ArchivePart.allCases {
            for change in Notice.ArchiveChange.all(from: logged[part], to: status[part]) {
                effects.append(.notice(.archive(part, change)))
            }
        }
        logged = status
    }
}
