import BoardState
import Consensus
import EventLog
import Testing
import WireFormat

@testable import NodeEngine

/// Requests that need a part of the archive which is slow or away.
@Suite struct SlowArchiveTests {
    private func exchange(after dependencies: [Int], _ cluster: inout ArchiveCluster) throws -> Response {
        let posts = dependencies.enumerated().map { offset, dependency in
            var job = NewJob(id: ArchiveCluster.id(1000 + offset), name: "next", details: Array("{}".utf8))
            job.after = [ArchiveCluster.id(dependency)]
            return Command.post(board: "default", jobs: [job])
        }
        let leader = try #require(cluster.leader)
        _ = try cluster.ask(leader, .session(local: 2, SessionToken(high: 2, low: 2), ttlMilliseconds: 60_000, resumed: false))
        let call = SessionCommand(session: 2, sequence: 1, acknowledgedBelow: 1, command: .exchange(posts))
        return try cluster.ask(leader, .write(call, Sending(term: cluster.nodes[leader].engine.ledTerm, waitMilliseconds: 0)))
    }

    private func refusals(_ response: Response) throws -> [JobboardError.Code?] {
        guard case .exchanged(let outcomes)? = response.commandOutcome else { throw JobboardError(.internal, "\(response)") }
        return outcomes.map { if case .refused(let error) = $0 { error.code } else { nil } }
    }

    @Test func `a peer answers while the leader's archive hangs`() throws {
        var cluster = try ArchiveCluster()
        try cluster.finish(0..<12)
        let leader = try #require(cluster.leader)
        cluster.nodes[leader].stalledWork = []
        // More reads than may run at a time.
        #expect(try cluster.read(0..<10) == ["first"])
        #expect(try refusals(exchange(after: [0, 1], &cluster)) == [nil, nil])
        try cluster.resume(leader)
        #expect(cluster.nodes[leader].engine.archiveRequests.historyCount == 0)
        #expect(try cluster.read(0..<10) == ["first"])
    }

    @Test func `the operations of an exchange share a search`() throws {
        var cluster = try ArchiveCluster([ArchiveOptions(maxBytes: 1 << 20)])
        try cluster.finish(0..<12)
        let before = cluster.nodes[0].lookups
        #expect(try refusals(exchange(after: Array(0..<10) + [77], &cluster)) == Array(repeating: nil, count: 10) + [.notFound])
        #expect(cluster.nodes[0].lookups - before == 1)
    }

    @Test(arguments: [[0, 7, 1], [0, 1]]) func `only the operations that need a range that is away fail`(after: [Int]) throws {
        var cluster = try ArchiveCluster()
        let holder = cluster.followers[0]
        try cluster.without([0, 1, 2].filter { $0 != holder }) { try $0.finish(0..<5) }
        try cluster.finish(5..<20)
        cluster.nodes[holder].isDown = true
        let response = try exchange(after: after, &cluster)
        guard case .failed(let error) = response else {
            #expect(try refusals(response) == [.unavailable, nil, .unavailable])
            return
        }
        #expect(after == [0, 1] && error.reason == .archive)
    }
}
