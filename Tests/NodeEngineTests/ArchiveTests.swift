import BoardState
import Consensus
import DiskSimulation
import EventLog
import NodeStorage
import Testing
import WireFormat

@testable import NodeEngine

@Suite struct ArchiveTests {
    private static let small = ArchiveOptions(maxBytes: 32 << 10)
    private static let large = ArchiveOptions(maxBytes: 1 << 20)

    private func parents(of number: Int, at node: Int, _ cluster: inout ArchiveCluster) throws -> [Job] {
        let query = FlowQuery.parents(ArchiveCluster.id(number), from: "", limit: 1000)
        switch try cluster.ask(node, .read(.flow(board: "default", query), fresh: true)) {
        case .flow(.related(let page)):
            guard let cursor = page.cursor else { return page.jobs }
            let rest = FlowQuery.parents(ArchiveCluster.id(number), from: cursor, limit: 1000)
            let response = try cluster.ask(node, .read(.flow(board: "default", rest), fresh: true))
            if case .failed(let error) = response { throw error }
            guard case .flow(.related(let next)) = response, next.cursor == nil else {
                throw JobboardError(.tooLarge, "\(response)")
            }
            return page.jobs + next.jobs
        case .failed(let error): throw error
        case let other: throw JobboardError(.unavailable, "\(other)")
        }
    }

    @Test func `every node answers for all jobs when each has only some, and then copies the rest`() throws {
        var cluster = try ArchiveCluster()
        for node in 0..<3 {
            try cluster.without([0, 1, 2].filter { $0 != node }) { try $0.finish(10 * node..<10 * node + 10, group: "parts") }
        }
        #expect(try cluster.stored(0..<30, at: 1) == Array(10..<20))
        #expect(try cluster.read(0..<30) == ["first"] && cluster.read([99]) == ["not_found"])
        try cluster.post(100) { $0.afterGroup = "parts" }
        try cluster.post(101) { $0.after = [25, 5, 15].map(ArchiveCluster.id) }
        for node in 0..<3 {
            #expect(try parents(of: 100, at: node, &cluster).map(\.id) == (0..<30).map(ArchiveCluster.id))
            #expect(try parents(of: 101, at: node, &cluster).map(\.id) == [25, 5, 15].map(ArchiveCluster.id))
        }
        try cluster.fillHoles()
        for node in 0..<3 { #expect(try cluster.stored(0..<30, at: node) == Array(0..<30)) }
        #expect(cluster.plan(.finished)?.lost.isEmpty == true)
    }

    @Test func `watches and histories get old events from a peer`() throws {
        var cluster = try ArchiveCluster([Self.large, Self.large, nil])
        try cluster.without([0]) { try $0.finish(0..<200) }
        try cluster.finish(200..<400)
        for node in 0..<3 {
            let answers = try cluster.ask(node, .watch(board: nil, after: JobEvent.Cursor(after: 0))) {
                if case .events(let batch) = $0 { batch.events.last?.position == 1200 } else { false }
            }
            let events = answers.flatMap { if case .events(let batch) = $0 { batch.events } else { [JobEvent]() } }
            #expect(events.map(\.position) == Array(1...1200))
            let query = HistoryQuery(board: "default", job: ArchiveCluster.id(7), limit: 10)
            guard case .history(let page) = try cluster.ask(node, .read(.history(query), fresh: true)) else {
                throw JobboardError(.notFound, "node \(node) has no history")
            }
            #expect(page.events.map(\.kind) == [.posted, .claimed, .consumed])
        }
        #expect(try cluster.read([7, 300]) == ["first"])
    }

    @Test func `a job is unavailable while its only holder is down, and not declared lost`() throws {
        var cluster = try ArchiveCluster()
        let holder = cluster.followers[0]
        try cluster.without([0, 1, 2].filter { $0 != holder }) { try $0.finish(0..<5) }
        try cluster.finish(5..<10)
        cluster.nodes[holder].isDown = true
        try cluster.pass(3000)
        #expect(try cluster.read([1]) == ["archive"] && cluster.read([6]) == ["first"])
        let error = #expect(throws: JobboardError.self) { try cluster.post(100) { $0.after = [ArchiveCluster.id(1)] } }
        #expect(error?.code == .unavailable)
        cluster.nodes[holder].isDown = false
        try cluster.pass(1000)
        #expect(try cluster.read([1]) == ["first"])
    }

    @Test(arguments: [1, 3]) func `what all nodes have lost is forgotten, and hides nothing else`(count: Int) throws {
        var cluster = try ArchiveCluster(Array(repeating: Self.large, count: count))
        try cluster.finish(0..<5)
        try cluster.without(Array(0..<count)) { try $0.finish(5..<10) }
        try cluster.finish(10..<15)
        try cluster.wait { $0.plan(.finished)?.lost == RangeSet(16..<31) }
        #expect(try cluster.read(5..<10) == ["forgotten"] && cluster.read(Array(0..<5) + Array(10..<15)) == ["first"])
    }

    @Test func `a node that lacks the newest run does not answer with an older one`() throws {
        var cluster = try ArchiveCluster()
        try cluster.finish(0..<10)
        try cluster.without([0, 1]) { try $0.finish(0..<1, run: "second") }
        try cluster.finish(10..<20)
        #expect(try cluster.read([0]) == ["second"])
    }

    @Test func `a run that was cancelled and purged hides the result of an earlier one`() throws {
        var cluster = try ArchiveCluster()
        try cluster.finish(0..<10)
        try cluster.post(1)
        try cluster.write(.cancel(board: "default", job: ArchiveCluster.id(1)))
        try cluster.write(.startBulk(BulkRequest(board: "default", filter: JobFilter(), action: .purge)))
        try cluster.wait { $0.nodes[0].engine.state.machine.totals(state: .trashed) == 0 }
        #expect(try cluster.read([1]) == ["not_found"])
        let error = #expect(throws: JobboardError.self) { try cluster.post(100) { $0.after = [ArchiveCluster.id(1)] } }
        #expect(error?.code == .notFound)
        try cluster.finish(1..<2, run: "third")
        try cluster.finish(10..<20)
        try cluster.pass(3000)
        #expect(try cluster.read([1]) == ["third"])
    }

    /// The boards have room for two tombstones.
    @Test func `purges hide exactly their jobs and leave all files, also those of a node that missed them`() throws {
        var cluster = try ArchiveCluster()
        try cluster.finish(0..<40, group: "parts", padding: 1000)
        let purged = Array(stride(from: 1, to: 40, by: 2))
        let kept = Array(stride(from: 0, to: 40, by: 2))
        try cluster.post(100) { $0.afterGroup = "parts" }
        try cluster.without([2]) { cluster in
            for number in purged { try cluster.write(.purge(board: "default", job: ArchiveCluster.id(number))) }
        }
        for _ in 0..<2 {
            #expect(try cluster.read(purged) == ["not_found"] && cluster.read(kept) == ["first"])
            for node in 0..<3 {
                #expect(#expect(throws: JobboardError.self) { try parents(of: 100, at: node, &cluster) }?.reason == .forgotten)
            }
            try cluster.fillHoles()
        }
        for node in 0..<3 { #expect(try cluster.stored(0..<40, at: node) == kept) }
    }

    @Test func `parents fail for a purged part after its tombstone is gone`() throws {
        var cluster = try ArchiveCluster()
        try cluster.finish(0..<5, group: "parts")
        try cluster.finish(5..<12)
        try cluster.post(100) { $0.afterGroup = "parts" }
        #expect(try parents(of: 100, at: 0, &cluster).count == 5)
        for number in [1, 5, 6, 7] { try cluster.write(.purge(board: "default", job: ArchiveCluster.id(number))) }
        for node in 0..<3 {
            #expect(#expect(throws: JobboardError.self) { try parents(of: 100, at: node, &cluster) }?.reason == .forgotten)
        }
    }

    private func preview(_ want: BulkRequest, at node: Int, _ cluster: inout ArchiveCluster) throws -> BulkPreview {
        var all: BulkPreview?
        repeat {
            let response = try cluster.ask(node, .read(.bulkPreview(want, from: all?.cursor), fresh: true))
            if case .failed(let error) = response { throw error }
            guard case .bulkPreview(let page) = response else { throw JobboardError(.unavailable, "\(response)") }
            if all == nil { all = page } else { all?.add(page) }
        } while all?.cursor != nil
        return try #require(all)
    }

    private func purge(_ filter: String, limit: Int? = nil) throws -> BulkRequest {
        var want = BulkRequest(board: "default", filter: try JobFilter(filter), action: .purge)
        want.limit = limit
        return want
    }

    private func awaitBulk(_ cluster: inout ArchiveCluster) throws -> BulkOperation {
        try cluster.wait { cluster in cluster.leader.map { cluster.nodes[$0].engine.state.machine.runningBulkOperations } == 0 }
        let leader = try #require(cluster.leader)
        return try #require(cluster.nodes[leader].engine.state.machine.bulkOperations.first)
    }

    @Test func `a purge by filter takes exactly what its dry run counts, from all nodes' files`() throws {
        var cluster = try ArchiveCluster()
        let leader = try #require(cluster.leader)
        let away = cluster.followers[0]
        try cluster.finish(0..<150, group: "seven")
        try cluster.without([leader]) { try $0.finish(150..<200, group: "eight") }
        try cluster.without([leader]) { try $0.finish(200..<300, group: "seven") }
        // One is purged already, one has a newer run that doesn't match, and one runs again.
        try cluster.write(.purge(board: "default", job: ArchiveCluster.id(0)))
        try cluster.finish(1..<2, run: "second", group: "eight")
        try cluster.finish(300..<301, group: "seven")
        try cluster.post(2)
        let want = try purge("state=complete group=seven")
        for node in 0..<3 {
            let counted = try preview(want, at: node, &cluster)
            #expect(counted.matched == 249 && counted.skipped == 1 && counted.sample.count == 10)
        }
        cluster.nodes[away].isDown = true
        try cluster.write(.startBulk(want))
        let operation = try awaitBulk(&cluster)
        #expect(operation.state == .done && operation.changed == 248 && operation.skipped == 1)
        cluster.nodes[away].isDown = false
        try cluster.fillHoles()
        try cluster.pass(3000)
        #expect(try cluster.read([3, 149, 200, 300]) == ["not_found"] && cluster.read([1, 150, 199]) == ["first", "second"])
        // Of job 1 only the second run is left, and job 2 has yet to end again.
        for node in 0..<3 { #expect(try cluster.stored(0..<301, at: node) == [1] + Array(150..<200)) }
    }

    @Test func `a purge with a limit takes the oldest jobs, and waits for the node that has them`() throws {
        var cluster = try ArchiveCluster()
        let holder = cluster.followers[0]
        try cluster.without([0, 1, 2].filter { $0 != holder }) { try $0.finish(0..<5) }
        try cluster.finish(5..<20)
        let want = try purge("state=complete", limit: 8)
        // Jobs 18 and 19 are still in memory, and must not come first.
        let counted = try preview(want, at: holder, &cluster)
        #expect(counted.matched == 20 && counted.sample.map(\.id) == (0..<10).map(ArchiveCluster.id))
        cluster.nodes[holder].isDown = true
        let error = #expect(throws: JobboardError.self) { try preview(want, at: cluster.followers[1], &cluster) }
        #expect(error?.code == .unavailable && error?.reason == .archive)
        try cluster.write(.startBulk(want))
        try cluster.pass(2000)
        #expect(cluster.nodes[cluster.followers[1]].engine.state.machine.bulkOperations.first?.changed == 0)
        cluster.nodes[holder].isDown = false
        #expect(try awaitBulk(&cluster).changed == 8)
        #expect(try cluster.read(0..<8) == ["not_found"] && cluster.read(8..<20) == ["first"])
    }

    @Test func `a dry run counts a pinned job that the board's settings keep out of the archive`() throws {
        var cluster = try ArchiveCluster()
        var settings = BoardSettings()
        settings.keepComplete = 0
        try cluster.write(.configure(board: "default", settings, resets: false))
        try cluster.post(1)
        try cluster.post(2) { $0.after = [ArchiveCluster.id(1)] }
        try cluster.finish(1..<2)
        let want = try purge("state=complete")
        #expect(try preview(want, at: 0, &cluster).matched == 1)
        try cluster.write(.startBulk(want))
        #expect(try awaitBulk(&cluster).changed == 1)
    }

    @Test func `a purged job that comes from a peer is erased too`() throws {
        // In format 5, the ledger would let the peer erase it first.
        var cluster = try ArchiveCluster(format: .four)
        try cluster.without([0, 1]) { try $0.finish(0..<10) }
        try cluster.without([2]) { try $0.write(.purge(board: "default", job: ArchiveCluster.id(3))) }
        try cluster.pass(3000)
        cluster.nodes[0].losesCopies = false
        try cluster.pass(5000)
        #expect(try cluster.stored(0..<10, at: 2) == Array(0..<10))
        #expect(try cluster.stored(0..<10, at: 0) == [0, 1, 2, 4, 5, 6, 7, 8, 9])
    }

    @Test func `a parent that was purged from the trash stays gone without its tombstone`() throws {
        var cluster = try ArchiveCluster()
        for number in 0..<5 { try cluster.post(number) { $0.group = "parts" } }
        try cluster.post(100) {
            $0.afterGroup = "parts"
            $0.afterFailed = .run
        }
        for number in 0..<5 {
            try cluster.write(.cancel(board: "default", job: ArchiveCluster.id(number)))
            try cluster.write(.purge(board: "default", job: ArchiveCluster.id(number)))
        }
        #expect(try parents(of: 100, at: 0, &cluster).map(\.isGone) == Array(repeating: true, count: 5))
    }

    @Test func `the cluster keeps what its most generous voter does, also while that one is down`() throws {
        var cluster = try ArchiveCluster([Self.small, Self.small, Self.large])
        try cluster.finish(0..<100, padding: 1000)
        try cluster.pass(1000)
        #expect(try cluster.read([0, 50]) == ["first"])
        #expect(try !cluster.stored(0..<100, at: 0).contains(0) && cluster.nodes[0].service.finished?.bytes ?? .max <= 32 << 10)
        cluster.nodes[2].isDown = true
        try cluster.pass(5000)
        #expect(try cluster.read([0]) == ["archive"] && cluster.plan(.finished)?.first == 1)
        #expect(cluster.nodes.map { $0.engine.status.archive[.finished].isLimited } == [true, true, false])
    }

    @Test func `what is over every voter's limit is dropped by a logged decision, and is no loss`() throws {
        var cluster = try ArchiveCluster([Self.small, Self.small, Self.small])
        try cluster.finish(0..<100, padding: 1000)
        try cluster.pass(2000)
        let plan = try #require(cluster.plan(.finished))
        #expect(plan.first > 150 && plan.lost.isEmpty)
        #expect(try cluster.read(0..<50) == ["not_found"] && cluster.read(90..<100) == ["first"])
    }

    @Test func `old jobs expire in a quiet cluster`() throws {
        var cluster = try ArchiveCluster(Array(repeating: ArchiveOptions(maxAge: 20_000), count: 3))
        try cluster.finish(0..<10)
        try cluster.pass(100)
        for node in cluster.nodes { node.service.finished?.flush() }
        try cluster.pass(15_000)
        #expect(try cluster.read([0]) == ["first"])
        try cluster.pass(7000)
        #expect(try cluster.read([0]) == ["not_found"] && cluster.stored(0..<10, at: 0).isEmpty)
        let index = cluster.nodes[0].engine.state.index
        try cluster.pass(5000)
        #expect(cluster.nodes[0].engine.state.index == index && cluster.plan(.finished)?.lost.isEmpty == true)
    }

    @Test func `voters are not removed before the others have what only they hold`() throws {
        var cluster = try ArchiveCluster()
        let leader = try #require(cluster.leader)
        try cluster.without([leader]) { try $0.finish(0..<10) }
        let change = MemberChange(voters: [UInt64(leader + 1)], seen: cluster.nodes[leader].engine.replica.configuration.index)
        #expect(try cluster.ask(leader, .changeMembers(change)) == .ready(true))
        try cluster.pass(3000)
        #expect(cluster.nodes[leader].engine.status.membership?.waitsFor == "node \(leader + 1) is still copying the archive")
        #expect(cluster.nodes[leader].engine.replica.configuration.voters.count == 3)
        cluster.nodes[leader].losesCopies = false
        try cluster.wait { $0.nodes[leader].engine.replica.configuration.members.count == 1 }
        for node in cluster.followers { cluster.nodes[node].isDown = true }
        #expect(try cluster.read(0..<10) == ["first"])
    }
}
