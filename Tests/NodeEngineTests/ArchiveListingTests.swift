import BoardState
import Consensus
import EventLog
import Testing
import WireFormat

@testable import NodeEngine

@Suite struct ArchiveListingTests {
    /// The numbers of the jobs on each page.
    private func pages(_ filter: String, limit: Int = 1000, at node: Int = 0, _ cluster: inout ArchiveCluster) throws
        -> [[Int]]
    {
        var query = JobsQuery(board: "default", filter: try JobFilter(filter), limit: limit)
        var pages = [[Int]]()
        query.isStored = true
        repeat {
            let response = try cluster.ask(node, .read(.jobs(query), fresh: true))
            if case .failed(let error) = response { throw error }
            guard case .jobs(let page) = response else { throw JobboardError(.internal, "\(response)") }
            #expect(page.jobs.allSatisfy { $0.result != nil && $0.details == Array("{}".utf8) })
            pages.append(page.jobs.map { Int($0.id.low) })
            query.cursor = page.cursor
        } while query.cursor != nil
        return pages
    }

    @Test func `every node lists the newest run of each job that matches, newest first, also from its peers`() throws {
        var cluster = try ArchiveCluster()
        for node in 0..<3 {
            try cluster.without([0, 1, 2].filter { $0 != node }) { try $0.finish(10 * node..<10 * node + 10, group: "seven") }
        }
        try cluster.finish(3..<4, run: "second", group: "eight")
        try cluster.finish(4..<5, run: "second", group: "seven")
        try cluster.write(.purge(board: "default", job: ArchiveCluster.id(15)))
        try cluster.post(16)
        let expected = [4] + (0..<30).reversed().filter { ![3, 4, 15, 16].contains($0) }
        for node in 0..<3 {
            let found = try pages("group=seven", limit: 7, at: node, &cluster)
            #expect(found.flatMap(\.self) == expected && found.allSatisfy { $0.count <= 7 })
        }
        #expect(try pages("state=complete group=eight", &cluster).flatMap(\.self) == [3])
    }

    @Test func `a page of large jobs ends early, and the next one continues there`() throws {
        var cluster = try ArchiveCluster([ArchiveOptions()])
        try cluster.finish(0..<40, padding: 60_000)
        let found = try pages("", &cluster)
        #expect(found.count == 3 && found.flatMap(\.self) == (0..<40).reversed())
    }

    @Test func `a list fails rather than leave out what only a silent node has`() throws {
        var cluster = try ArchiveCluster()
        let holder = cluster.followers[0]
        let other = cluster.followers[1]
        try cluster.without([0, 1, 2].filter { $0 != holder }) { try $0.finish(0..<5) }
        cluster.nodes[holder].isDown = true
        #expect(#expect(throws: JobboardError.self) { try pages("", at: other, &cluster) }?.code == .unavailable)
    }

    @Test func `other states are refused`() throws {
        var cluster = try ArchiveCluster([ArchiveOptions()])
        #expect(#expect(throws: JobboardError.self) { try pages("state=trashed", &cluster) }?.code == .invalidArgument)
    }
}
