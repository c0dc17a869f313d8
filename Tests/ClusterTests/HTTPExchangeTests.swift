import CommandSupport
import Foundation
import Jobboard
import ProcessHarness
import TestSupport
import Testing
import WireFormat

@Suite(.alone) struct HTTPExchangeTests {
    @Test(.timeLimit(.minutes(3)))
    func `an exchange that is repeated on other nodes after the leader was killed gets the same outcomes`() async throws {
        let description = try ClusterDescription(name: "test", nodesOnLoopback: 3, serveHTTP: true)
        let cluster = try TemporaryCluster(description, in: try TemporaryFolder(for: "test"))
        let client = try cluster.makeClient(timeout: .seconds(30))
        do {
            for node in 1...3 { try cluster.start(node) }
            let leader = Int(try await cluster.waitForLeader(asking: client, within: .seconds(120)).node)
            let opened = try await answer(of: leader, "/v1/exchange/sessions", "", cluster)
            let token = try #require(opened.firstMatch(of: #/[0-9a-f]{32}/#)).output
            func request(isRetry: Bool) -> String {
                """
                {"who":"w","board":"default","sequence":{"session":"\(token)","number":1,"retry":\(isRetry)},"operations":[
                {"action":"claim_next"},{"action":"post","jobs":[{"name":"a","details":1},{"name":"b"},{"name":"c","key":"k"}]},
                {"action":"nonsense"},{"action":"trash","uuid":"0192f0c1-2f7a-4c3e-9d7b-5a1e0b6c4d21"},
                {"action":"claim_next","count":2,"lease_ms":600000,"boards":[{"board":"x"},{"board":"default"},{"board":"y"}]}]}
                """
            }
            let first = try await answer(of: leader, "/v1/exchange", request(isRetry: false), cluster)
            await cluster.kill([leader])
            for node in 1...3 where node != leader {
                #expect(try await answer(of: node, "/v1/exchange", request(isRetry: true), cluster) == first)
            }
            #expect(try await client.count() == 3)
            #expect(try await client.count(state: .claimed) == 2)
        } catch {
            Issue.record(error)
        }
        await client.shutdown()
        await cluster.close()
    }

    private func answer(of node: Int, _ path: String, _ body: String, _ cluster: TemporaryCluster) async throws -> String {
        try await eventually("node \(node) is ready") { try cluster.http("GET", "/readyz", node: node).status == 200 }
        var response = (status: 0, body: "")
        try await eventually("node \(node) reaches a leader") {
            response = try cluster.http("POST", path, body, node: node)
            return ![503, 504].contains(response.status)
        }
        try #require(response.status < 300, "\(response.body)")
        return response.body
    }
}
