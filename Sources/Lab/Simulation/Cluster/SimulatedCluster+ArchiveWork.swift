import BoardState
import Consensus
import DiskSimulation
import EventLog
import NodeEngine
import NodeStorage
import WireFormat

extension SimulatedCluster {
    mutating func perform(_ work: ArchiveWork, at node: Int) throws {
        nodes[node].archive.queues.work.append(work)
        if time >= nodes[node].archive.queues.stalledUntil { try carryOutWork(at: node) }
    }

    private mutating func carryOutWork(at node: Int) throws {
        guard let service = nodes[node].archive.service else { return }
        for work in exchange(&nodes[node].archive.queues.work, with: []) {
            let syncs = nodes[node].archive.disk.counters.syncs
            switch work {
            case .read(let number, let question):
                // Often so slow that events leave the memory meanwhile.
                let longest: UInt64 = number % 2 == 0 ? 5000 : 200_000
                plan(.read(number, question), at: node, after: 1 + nodes[node].archive.random.below(longest))
            case .sync:
                nodes[node].archive.queues.isSyncing = true
                plan(.sync(service.takeUnsynced()), at: node, after: 1 + nodes[node].archive.random.below(2 * plan.syncTime))
            case .write, .store, .tend, .fill, .beginArchive:
                let result = service.carryOut(work)
                // A real node writes unfilled blocks every few seconds.
                if case .store(let page) = work, page.positions.upperBound % 8 == 0 { service.finished?.flush() }
                if case .tended(let inventories, _) = result {
                    nodes[node].archive.reportedEnds = nodes[node].archive.reportedEnds.suffix(4) + [inventories.finished.end]
                    nodes[node].archive.reportedEnd = max(nodes[node].archive.reportedEnd, inventories.finished.end)
                }
                if case .filled(_?) = result { report.coverage.add(.holesFilled) }
                tell(result, at: node)
            }
            if nodes[node].archive.disk.counters.syncs != syncs { try noteDurable(at: node) }
            try checkDiscards(at: node)
        }
    }

    private mutating func tell(_ result: ArchiveWorkResult, at node: Int) {
        if nodes[node].archive.queues.reports.isEmpty {
            plan(.report, at: node, after: 1 + nodes[node].archive.random.below(5000))
        }
        nodes[node].archive.queues.reports.append(result)
    }

    mutating func plan(_ task: ArchiveTask, at node: Int, after delay: UInt64) {
        queue.plan(.archive(node: node, incarnation: nodes[node].incarnation, task), at: time + delay)
    }

    mutating func perform(_ task: ArchiveTask, at node: Int, incarnation: UInt64) throws {
        if case .endShortage = task, time >= nodes[node].archive.shortUntil { nodes[node].archive.disk.capacity = .max }
        guard nodes[node].incarnation == incarnation, nodes[node].isRunning, let service = nodes[node].archive.service else {
            return
        }
        // In steps, since the end of the faults ends a pause early.
        guard time >= nodes[node].faults.pausedUntil else {
            return plan(task, at: node, after: min(nodes[node].faults.pausedUntil - time, 100_000))
        }
        switch task {
        case .work: if time >= nodes[node].archive.queues.stalledUntil { try carryOutWork(at: node) }
        case .report:
            let reports = [.oldest(service.oldest)] + exchange(&nodes[node].archive.queues.reports, with: [])
            try step(node, reports.map { .archive($0) })
        case .read(let number, let question):
            let answer = service.answer(question)
            if case .events = answer { report.coverage.add(.journalReads) }
            try step(node, [.archive(.oldest(service.oldest)), .archive(.answer(number, answer))])
        case .sync(let names):
            let failure = nodes[node].archive.disk.failure(syncing: names)
            if failure != nil { report.coverage.add(.archiveSyncsFailed) }
            nodes[node].archive.queues.isSyncing = false
            try noteDurable(at: node)
            tell(service.didSync(failure: failure), at: node)
        case .endShortage: break
        case .logErased(let index): try step(node, [.logErased(through: index)])
        case .ask(let request, let times): try ask(request, at: node, times: times)
        }
    }

    /// Whether a watcher's node can get every event: from the archive if that was planned before the watch, or else from its own
    /// journal.
    func hasAllEvents(for watcher: Int) -> Bool {
        guard checker.reference.state.machine.hasArchive else { return nodes[watchers[watcher].node].archive.isWhole }
        return watchers[watcher].hasArchive && !mayHaveLostArchive
    }

    // MARK: Histories

    /// Sometimes asks for the history of a job, on the connection of a watch; for one at a time.
    mutating func askForHistory(_ watcher: Int) {
        let node = watchers[watcher].node
        let connection = watchers[watcher].connection
        guard watchers[watcher].asked?.connection != connection else { return }
        guard nodes[node].archive.isKept, !checker.record.knownJobs.isEmpty, nodes[node].archive.random.below(3) == 0 else {
            return
        }
        let job = checker.record.knownJobs[Int(nodes[node].archive.random.below(UInt64(checker.record.knownJobs.count)))]
        let hasEvents = checker.reference.events.contains { $0.job == job && $0.board == SimulatedClient.board }
        watchers[watcher].asked = (job, hasEvents, connection)
        let limit = nodes[node].archive.random.below(2) == 0 ? 2 : 1000 as UInt32
        var bytes: [UInt8] = []
        let query = HistoryQuery(board: SimulatedClient.board, job: job, limit: limit)
        ClientCodec.append(Request.read(.history(query), fresh: true), number: 2, to: &bytes)
        let delay = 1 + nodes[node].archive.random.below(2 * plan.delay)
        queue.plan(
            .request(to: node, client: watcher, number: 2, bytes: bytes, connection: connection),
            at: time + delay)
    }

    /// A history has the job's events without a gap, and all of them if the node has all events.
    func checkHistory(_ page: HistoryPage, of watcher: Int) throws {
        guard let last = page.events.last, let job = last.job else {
            // Even its last event may be older than the journal.
            guard !hasAllEvents(for: watcher) else { throw Violation("the history of a job has no events") }
            return
        }
        let all = checker.reference.events.prefix(Int(last.position)).filter { $0.job == last.job }
        guard page.events == Array(all.suffix(page.events.count)) else {
            throw Violation("the history of job \(job) has \(page.events), and the log \(Array(all))")
        }
        guard page.isLast, page.events.count < all.count else { return }
        guard !hasAllEvents(for: watcher), page.events[0].previous != nil else {
            throw Violation("the history of job \(job) ends after \(page.events.count) of \(all.count) events")
        }
    }
}

extension Response {
    /// Whether it can only be the answer to a watch.
    var isOfWatch: Bool {
        switch self {
        case .history: false
        case .failed(let error): error.code != .notFound
        default: true
        }
    }
}
