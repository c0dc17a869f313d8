import BoardState
import Consensus
import DiskSimulation
import EventLog
import NodeStorage
import Testing
import WireFormat

@testable import NodeEngine

/// The events of purged jobs lose their texts, in memory and in files, and keep all else.
@Suite struct EventErasureTests {
    /// Posts a job whose name, owner and reason all begin with the text.
    private func trash(_ number: Int, _ text: String, _ cluster: inout ArchiveCluster) throws {
        let id = ArchiveCluster.id(number)
        try cluster.write(.post(board: "default", jobs: [NewJob(id: id, name: "\(text)-name")]))
        try cluster.write(.claim(board: "default", job: id, who: "\(text)-owner", leaseMilliseconds: nil))
        try cluster.write(.trash(ClaimCredential(board: "default", job: id, who: "\(text)-owner"), reason: "\(text)-reason"))
    }

    private func purge(_ number: Int, _ cluster: inout ArchiveCluster) throws {
        try cluster.write(.purge(board: "default", job: ArchiveCluster.id(number)))
    }

    /// Pushes all earlier events out of memory.
    private func addEvents(from number: Int, _ cluster: inout ArchiveCluster) throws {
        for first in stride(from: number, to: number + 800, by: 100) {
            let jobs = (first..<first + 100).map { NewJob(id: ArchiveCluster.id($0), name: "work") }
            try cluster.write(.post(board: "other", jobs: jobs))
        }
    }

    private func orderErasure(_ cluster: inout ArchiveCluster) throws {
        let leader = try #require(cluster.leader)
        let position = cluster.nodes[leader].engine.state.machine.lastPosition
        #expect(try cluster.maintain(.eraseEvents(through: position), at: leader))
        try cluster.pass(100)
    }

    /// The texts with this prefix in a node's memory and in its files of events.
    private func texts(_ prefix: String, at node: Int, _ cluster: ArchiveCluster) throws -> Set<String> {
        let history = cluster.nodes[node].engine.state.recentEvents
        var events = history.events(from: history.oldest) ?? []
        let files = try ArchiveService(on: cluster.nodes[node].files.copy(), cluster: "test", options: ArchiveOptions())
        for range in files.readable(.events).ranges {
            var position = range.lowerBound
            while case .events(let found, let next) = files.answer(
                .forward(from: position, end: range.upperBound, board: nil, JobFilter()))
            {
                events = events + found
                position = next
            }
        }
        return Set(events.flatMap { [$0.name, $0.owner, $0.text] }.compactMap(\.self).filter { $0.hasPrefix(prefix) })
    }

    private func history(of number: Int, at node: Int, _ cluster: inout ArchiveCluster) throws -> [JobEvent] {
        let query = HistoryQuery(board: "default", job: ArchiveCluster.id(number), limit: 100)
        guard case .history(let page) = try cluster.ask(node, .read(.history(query), fresh: true)) else { return [] }
        return page.events
    }

    @Test(arguments: [false, true])
    func `a purged job's events lose their texts, and those of other jobs and later runs keep them`(areOld: Bool) throws {
        var cluster = try ArchiveCluster()
        for (number, text) in ["ann", "bob", "ann2"].enumerated() { try trash(number, text, &cluster) }
        if areOld { try addEvents(from: 1000, &cluster) }
        for number in [0, 2] { try purge(number, &cluster) }
        try trash(2, "eve", &cluster)
        let before = try history(of: 0, at: 0, &cluster)
        #expect(before.map(\.kind) == [.posted, .claimed, .trashed, .purged])
        #expect(try texts("ann", at: 0, cluster).count == 6)
        try orderErasure(&cluster)
        for node in cluster.nodes.indices {
            #expect(try cluster.erase(at: node))
            #expect(try texts("ann", at: node, cluster) == [])
            #expect(try texts("bob", at: node, cluster).count == 3)
            #expect(try texts("eve", at: node, cluster).count == 3)
            let after = try history(of: 0, at: node, &cluster)
            #expect(after.map(\.position) == before.map(\.position) && after.map(\.fence) == before.map(\.fence))
            #expect(after.allSatisfy { $0.textBytes == 0 })
            let memory = cluster.nodes[node].engine.state.recentEvents
            #expect(memory.bytes == memory.events(from: memory.oldest)?.reduce(0) { $0 + $1.byteCount })
        }
    }

    @Test(arguments: [false, true]) func `no ended bulk operation keeps a reason, or a text in its filter`(areOld: Bool) throws {
        var cluster = try ArchiveCluster()
        try trash(0, "ann", &cluster)
        for (filter, reason) in [("name=ann-name", nil), ("state=trashed", "ann has asked"), ("state=trashed", nil)] {
            var request = BulkRequest(board: "default", filter: try JobFilter(filter), action: .restore)
            request.reason = reason
            request.worker = "operator"
            try cluster.write(.startBulk(request))
            try cluster.pass(100)
        }
        if areOld { try addEvents(from: 1000, &cluster) }
        #expect(try texts("ann has", at: 0, cluster) == ["ann has asked"])
        try orderErasure(&cluster)
        for node in cluster.nodes.indices {
            #expect(try cluster.erase(at: node))
            #expect(try texts("ann has", at: node, cluster) == [] && texts("operator", at: node, cluster) == ["operator"])
            let kept = cluster.nodes[node].engine.state.machine.bulkOperations
            #expect(kept.map(\.request.reason) == [nil, nil, nil] && kept.map(\.changed) == [0, 0, 1])
            #expect(kept.map(\.request.filter.terms) == [[.state([.trashed])], [.state([.trashed])], [.name("(erased)")]])
        }
    }

    @Test func `jobs that were purged in format 6 are erased once the cluster has format 7`() throws {
        var cluster = try ArchiveCluster(format: .six)
        try trash(0, "ann", &cluster)
        try purge(0, &cluster)
        try addEvents(from: 1000, &cluster)
        let leader = try #require(cluster.leader)
        #expect(throws: JobboardError.self) { try cluster.maintain(.eraseEvents(through: 4), at: leader) }
        #expect(try texts("ann", at: 0, cluster).count == 3)
        try cluster.raise(to: .seven)
        try orderErasure(&cluster)
        for node in cluster.nodes.indices {
            #expect(try cluster.erase(at: node))
            #expect(try texts("ann", at: node, cluster) == [])
        }
    }

    @Test func `a node whose files lack the purge is not done until it has copied that`() throws {
        var cluster = try ArchiveCluster()
        let node = cluster.followers[0]
        try trash(0, "ann", &cluster)
        try addEvents(from: 1000, &cluster)
        cluster.nodes[node].dropsPages = true
        cluster.nodes[node].losesCopies = true
        try purge(0, &cluster)
        try addEvents(from: 2000, &cluster)
        cluster.nodes[node].dropsPages = false
        try orderErasure(&cluster)
        #expect(try !cluster.erase(at: node))
        #expect(try texts("ann", at: node, cluster).count == 3)
        cluster.nodes[node].losesCopies = false
        #expect(try cluster.erase(at: node))
        #expect(try texts("ann", at: node, cluster) == [])
    }

    @Test func `a cluster without an archive erases the events in its memory`() throws {
        var cluster = try ArchiveCluster([nil])
        try trash(0, "ann", &cluster)
        try purge(0, &cluster)
        try orderErasure(&cluster)
        #expect(try cluster.erase(at: 0))
        #expect(try texts("ann", at: 0, cluster) == [])
    }
}
