import BoardState
import Consensus
import EventLog
import Testing
import WireFormat

@testable import NodeEngine

/// What is answered from behind positions whose finished jobs all nodes have lost.
@Suite struct LostRangeTests {
    /// Where the events of the lost positions are.
    enum Events: CaseIterable {
        case inMemory, onDisk, onOneNode, lost
    }

    private static let purge = BulkRequest(board: "default", filter: JobFilter([.state([.complete])]), action: .purge)

    /// Jobs 0 to 9 are complete, and job 50 is after job 2. In the lost range, job 1 runs again and job 2 is purged.
    /// Jobs 20 to 29 follow it.
    private func cluster(_ events: Events) throws -> ArchiveCluster {
        // From format 5 on, the ledger would hide the purged job as well.
        var cluster = try ArchiveCluster(format: .four)
        try cluster.finish(0..<10)
        try cluster.post(50) { $0.after = [ArchiveCluster.id(2)] }
        // Whole pages of events are lost, so these keep the first jobs' out of that.
        if events == .lost { try addEvents(to: &cluster, from: 3000) }
        for node in 0..<3 where events != .lost { cluster.nodes[node].keepsEvents = events != .onOneNode || node == 2 }
        try cluster.without([0, 1, 2]) { cluster in
            // First, since the leader must find the job in an archive without a hole.
            try cluster.write(.purge(board: "default", job: ArchiveCluster.id(2)))
            try cluster.finish(1..<2, run: "second")
            // These push the purge's tombstone out.
            for number in 10..<13 {
                try cluster.finish(number..<number + 1)
                try cluster.write(.purge(board: "default", job: ArchiveCluster.id(number)))
            }
            try cluster.finish(13..<15)
            if events != .inMemory { try addEvents(to: &cluster, from: 1000) }
        }
        try cluster.finish(20..<30)
        if events != .inMemory { try addEvents(to: &cluster, from: 2000) }
        try cluster.wait { $0.plan(.finished)?.lost.isEmpty == false && $0.plan(.events)?.lost.isEmpty == (events != .lost) }
        return cluster
    }

    /// More events than count as recent.
    private func addEvents(to cluster: inout ArchiveCluster, from number: Int) throws {
        let jobs = (number..<number + 600).map { NewJob(id: ArchiveCluster.id($0), name: "filler") }
        try cluster.write(.post(board: "other", jobs: jobs))
    }

    private func job(_ number: Int, at node: Int, in cluster: inout ArchiveCluster) throws -> Job {
        let response = try cluster.ask(node, .read(.job(board: "default", ArchiveCluster.id(number)), fresh: true))
        guard case .job(let job) = response else { throw response.failure ?? JobboardError(.unavailable, "\(response)") }
        return job
    }

    private func related(_ query: FlowQuery, in cluster: inout ArchiveCluster) throws -> [Job] {
        let response = try cluster.ask(0, .read(.flow(board: "default", query), fresh: true))
        guard case .flow(.related(let page)) = response else { throw response.failure ?? JobboardError(.unavailable, "no page") }
        return page.jobs
    }

    private func lostRanges(of cluster: ArchiveCluster) throws -> [LostRange] {
        try #require(cluster.plan(.finished)).lost.ranges.map { LostRange($0) }
    }

    @Test(arguments: [Events.inMemory, .onDisk, .onOneNode])
    func `the events of a lost range withhold an old run and a purged job, and vouch for the others`(events: Events) throws {
        var cluster = try cluster(events)
        #expect(try cluster.read([1]) == ["forgotten"])
        #expect(try cluster.read([2]) == ["not_found"])
        for node in 0..<3 { #expect(try !job(4, at: node, in: &cluster).mayBeOutdated) }
        #expect(try related(.stored(ArchiveCluster.id(4)), in: &cluster).map(\.mayBeOutdated) == [false])
        for number in [1, 2] {
            let id = ArchiveCluster.id(number)
            let requests: [Request] = [
                .read(.owner(board: "default", id), fresh: true), .waitForEnd(board: "default", job: id, milliseconds: 100),
                .read(.flow(board: "default", .stored(id)), fresh: true),
            ]
            for request in requests { #expect(try cluster.ask(0, request).failure?.code == .notFound, "\(request)") }
            #expect(#expect(throws: JobboardError.self) { try cluster.post(60) { $0.after = [id] } }?.code == .notFound)
        }
        let parents = FlowQuery.parents(ArchiveCluster.id(50), from: "", limit: 10)
        #expect(#expect(throws: JobboardError.self) { try related(parents, in: &cluster) }?.reason == .forgotten)
        try cluster.post(60) { $0.after = [ArchiveCluster.id(4)] }
    }

    @Test func `a job behind lost events is served with a mark, and a later one without`() throws {
        var cluster = try cluster(.lost)
        for node in 0..<3 {
            #expect(try [1, 4, 21].map { try job($0, at: node, in: &cluster).mayBeOutdated } == [true, true, false])
        }
        #expect(try related(.stored(ArchiveCluster.id(4)), in: &cluster).map(\.mayBeOutdated) == [true])
        try cluster.post(60) { $0.after = [ArchiveCluster.id(4), ArchiveCluster.id(21)] }
        let parents = try related(.parents(ArchiveCluster.id(60), from: "", limit: 10), in: &cluster)
        #expect(parents.map(\.mayBeOutdated) == [true, false])
    }

    @Test func `a job is marked while the only node with the events is down`() throws {
        var cluster = try cluster(.onOneNode)
        cluster.nodes[2].isDown = true
        try cluster.wait { $0.leader != nil }
        #expect(try job(4, at: 0, in: &cluster).mayBeOutdated)
        cluster.nodes[2].isDown = false
        try cluster.pass(1000)
        #expect(try !job(4, at: 0, in: &cluster).mayBeOutdated)
    }

    @Test func `a purge by id still erases a run that is withheld`() throws {
        var cluster = try cluster(.onDisk)
        #expect(try cluster.stored(1..<2, at: 0) == [1])
        try cluster.write(.purge(board: "default", job: ArchiveCluster.id(1)))
        try cluster.pass(5000)
        #expect(try cluster.read([1]) == ["not_found"] && cluster.stored(1..<2, at: 0).isEmpty)
    }

    @Test(arguments: [1, 4, 10, 1000])
    func `the pages of a search report each lost range once, and mark the jobs behind it`(limit: Int) throws {
        var cluster = try cluster(.inMemory)
        var query = JobsQuery(board: "default", filter: JobFilter(), limit: limit)
        query.isStored = true
        var jobs = [Job]()
        var lost = [LostRange]()
        repeat {
            guard case .jobs(let page) = try cluster.ask(0, .read(.jobs(query), fresh: true)) else {
                throw JobboardError(.unavailable, "no page")
            }
            jobs = jobs + page.jobs
            lost = lost + page.lostRanges
            query.cursor = page.cursor
        } while query.cursor != nil
        #expect(try lost == lostRanges(of: cluster))
        #expect(jobs.filter { !$0.mayBeOutdated }.map(\.id) == (20..<30).reversed().map(ArchiveCluster.id))
        #expect(jobs.contains { $0.id == ArchiveCluster.id(4) && $0.mayBeOutdated })
    }

    @Test func `a purge and its preview report the lost ranges, and other operations don't`() throws {
        var cluster = try cluster(.inMemory)
        var cursor = BulkPreview.Cursor?.none
        var lost = [LostRange]()
        repeat {
            guard case .bulkPreview(let part) = try cluster.ask(0, .read(.bulkPreview(Self.purge, from: cursor), fresh: true))
            else { throw JobboardError(.unavailable, "no preview") }
            cursor = part.cursor
            lost = lost + part.lostRanges
        } while cursor != nil
        #expect(try lost == lostRanges(of: cluster))
        try cluster.write(.startBulk(Self.purge))
        try cluster.write(.startBulk(BulkRequest(board: "default", filter: JobFilter(), action: .trash)))
        try cluster.wait { $0.nodes[0].engine.state.machine.runningBulkOperations == 0 }
        guard case .bulkOperations(let operations, _) = try cluster.ask(0, .read(.bulkOperations, fresh: true)) else {
            throw JobboardError(.unavailable, "no operations")
        }
        #expect(operations.map(\.lostRanges) == [[], lost])
    }

    @Test func `neither a history nor a watch passes lost events silently`() throws {
        var cluster = try cluster(.lost)
        for (number, isMarked) in [(21, false), (1, true)] {
            let query = HistoryQuery(board: "default", job: ArchiveCluster.id(number), limit: 10)
            guard case .history(let page) = try cluster.ask(0, .read(.history(query), fresh: true)) else {
                throw JobboardError(.notFound, "job \(number) has no history")
            }
            #expect(page.mayBeOutdated == isMarked && page.events.last?.kind == .consumed)
        }
        #expect(try cluster.ask(0, .watch(board: nil, after: JobEvent.Cursor(after: 1))).failure?.code == .compacted)
    }
}
