import BoardState
import Consensus
import OrderedCollections
import PeerProtocol
import WireFormat

// Keeps the archive whole: reports, plans and the filling of holes. See `Docs/Design/Archive.md`.
extension Engine {
    /// A fetch covers at most this many positions, so that a node with a small budget copies little that it drops again.
    private static let fetchedPositions: UInt64 = 1 << 20

    /// Nil before format 4, and while no voter stores the part.
    func archivePlan(_ part: ArchivePart) -> ArchivePlan? { state.machine.archive[part].flatMap { $0.isKept ? $0 : nil } }

    /// A report counts for this long.
    var freshness: UInt64 { 3 * settings.archiveInterval }

    func freshReport(of node: NodeID) -> ArchiveReport? {
        routes.archive.reports[node].flatMap { turn.now.monotonic - $0.at <= freshness ? $0.report : nil }
    }

    /// Called on each tick from format 4 on.
    mutating func tendArchive() {
        let now = turn.now.monotonic
        if !routes.archive.reads.isEmpty { tendPeerReads() }
        if let fetch = routes.archive.fetch, fetch.number != nil, now >= fetch.deadline { routes.archive.fetch = nil }
        if let due = routes.archive.tending, now >= due { giveOrders() }
        if routes.archive.holdsBackWrites { checkBacklogs() }
        let isDue = now >= routes.archive.planning
        if isDue {
            routes.archive.planning = now + settings.archiveInterval
            logArchiveChanges()
            checkBacklogs()
        }
        guard leader.term > 0 else { return }
        continueStoredPurge()
        if isDue || state.machine.finished != nil && archivePlan(.finished) == nil { proposeArchivePlans() }
    }

    private mutating func giveOrders() {
        var report = ArchiveReport()
        report.position = state.machine.lastPosition
        report[.events].end = state.history.unrecorded ?? report.position + 1
        report[.finished].end = report.position + 1
        guard state.history.hasJournal else {
            routes.archive.own.erasure.isNew = false
            var progress = ArchiveProgress()
            progress.erased = .max
            return tended(report, progress)
        }
        let (history, now) = (state.history, turn.now.monotonic)
        let lastEvent = history.count > 0 ? history[history.nextPosition - 1].time : state.machine.now
        let orders = ArchiveOrders(
            report: report, firsts: state.machine.archive.mapValues(\.first),
            time: UInt64(clamping: state.machine.now.milliseconds),
            lastEvent: UInt64(clamping: lastEvent.milliseconds), isFetching: routes.archive.fetch != nil,
            erasure: now >= routes.archive.erasing ? takeErasureOrders() : nil)
        if orders.erasure != nil { routes.archive.erasing = now + 20 * settings.archiveInterval }
        routes.archive.tending = nil
        let page = state.takeFinishedForRead()
        effects += [.journal(.store(page)), .journal(.tend(orders))]
    }

    mutating func tended(_ report: ArchiveReport, _ progress: ArchiveProgress) {
        var (report, now) = (report, turn.now.monotonic)
        report.isBacklogged = routes.archive.own.isBacklogged
        (routes.archive.reports[replica.id], routes.archive.own.progress) = ((report, now), progress)
        routes.archive.tending = progress.hasMore ? now : now + settings.archiveInterval
        if now >= routes.archive.telling {
            routes.archive.telling = now + settings.archiveInterval
            routes.archive.recentPositions = routes.archive.recentPositions.suffix(2) + [report.position]
            for peer in replica.peers { send(.report(report), to: peer) }
        }
        if routes.archive.fetch == nil { startFetch(for: report) }
    }

    mutating func send(_ message: ArchiveMessage, to peer: NodeID) {
        effects.append(.transfer(to: peer, .archive(message.bytes)))
    }

    mutating func receive(archive bytes: [UInt8], from peer: NodeID) {
        guard replica.peers.contains(peer), let message = bytes.withUnsafeBytes({ try? ArchiveMessage.decode($0) }) else {
            return
        }
        switch message {
        case .report(let report):
            routes.archive.reports[peer] = (report, turn.now.monotonic)
            checkBacklogs()
        case .question(let number, let question): take(question, number, from: peer)
        case .answer(let number, let answer):
            guard let fetch = routes.archive.fetch, fetch.number == number else { return take(answer, number, from: peer) }
            guard case .blocks(let blocks) = answer else { return routes.archive.fetch = nil }
            routes.archive.fetch?.number = nil
            effects.append(.journal(.fill(fetch.part, hole: fetch.hole, blocks)))
        }
    }

    // MARK: Filling holes

    /// Results come before events, and the newest positions first.
    private mutating func startFetch(for own: ArchiveReport) {
        let peers =
            replica.peers.filter { $0 != routes.archive.lastSource } + replica.peers.filter { $0 == routes.archive.lastSource }
        for part in [ArchivePart.finished, .events] {
            let holes = own[part].holes(in: state.machine.archive[part])
            guard !holes.isEmpty else { continue }
            for peer in peers {
                guard let hole = freshReport(of: peer)?[part].held.intersection(holes).ranges.last else { continue }
                let first = hole.upperBound - min(hole.upperBound - hole.lowerBound, Self.fetchedPositions)
                routes.archive.lastSource = peer
                return ask(for: ArchiveUpkeep.Fetch(part: part, peer: peer, hole: first..<hole.upperBound))
            }
        }
    }

    private mutating func ask(for fetch: ArchiveUpkeep.Fetch) {
        var (fetch, number) = (fetch, nextQuestionNumber())
        (fetch.number, fetch.deadline) = (number, turn.now.monotonic + 10 * settings.archiveInterval)
        routes.archive.fetch = fetch
        send(.question(number, .copy(fetch.part, fetch.hole)), to: fetch.peer)
    }

    mutating func filled(to position: UInt64?) {
        guard var fetch = routes.archive.fetch.take(), let position else { return }
        guard position < fetch.hole.upperBound else {
            // The next report starts the next fetch.
            if routes.archive.tending != nil { routes.archive.tending = 0 }
            return
        }
        fetch.hole = position..<fetch.hole.upperBound
        ask(for: fetch)
    }

    // MARK: The leader's part

    private mutating func proposeArchivePlans() {
        let proposed = routes.archive.proposed
        guard mayProposeStep, proposed.term != leader.term || state.index >= proposed.index else { return }
        var calls: [SessionCommand] = []
        var expiry = UInt64.max
        for part in ArchivePart.allCases {
            var reports: [NodeID: ArchiveReport.Holding] = [:]
            for member in replica.configuration.members { reports[member] = freshReport(of: member)?[part] }
            expiry = reports.values.map(\.expiry).filter { $0 >= state.machine.now.milliseconds }.reduce(expiry, min)
            let (old, now) = (state.machine.archive[part], turn.now.monotonic)
            let facts = ArchivePlanner.Facts(
                reports: reports, configuration: replica.configuration, start: state.machine.finishedStoredAfter + 1,
                ignoresSilent: now < routes.archive.ignoresSilentUntil)
            let plan = routes.archive.planners[part, default: ArchivePlanner()].plan(
                after: old, facts, now: now, freshness: freshness)
            guard let plan, plan != old else { continue }
            calls.append(SessionCommand(session: 0, sequence: 0, acknowledgedBelow: 0, command: .planArchive(part, plan)))
        }
        // Files expire by log time, which stands still in a quiet cluster.
        guard !calls.isEmpty || expiry < replica.stamp() else { return }
        routes.archive.proposed = (replica.log.lastIndex + 1, leader.term)
        drive(
            .propose(
                kind: calls.isEmpty ? .tick : .commands, payload: CommandCodec.encode(calls), commandCount: UInt32(calls.count)))
    }

    /// The members that lack something which a reachable member holds, or may. A change of voters waits for them.
    var membersLackingArchive: [NodeID] {
        guard replica.configuration.phase == .catchingUp else { return [] }
        let reachable = replica.configuration.members.filter {
            replica.silence(of: $0) ?? .max <= settings.replica.electionTimeout
        }
        let reports = reachable.map { routes.archive.reports[$0]?.report }
        // An older report may be from before the node skipped a part of the log.
        let recent = routes.archive.recentPositions.first ?? .max
        guard reports.allSatisfy({ $0 != nil }) else { return reachable }
        return zip(reachable, reports.compactMap(\.self)).filter { _, report in
            ArchivePart.allCases.contains { part in
                let holes = report[part].holes(in: state.machine.archive[part])
                return report[part].maxBytes > 0 && report.position < recent
                    || reports.contains { $0?[part].held.intersection(holes).isEmpty == false }
            }
        }.map(\.0)
    }
}
