import ArgumentParser
import BoardRules
import Foundation
import HTTPGateway
import Primitives
import Testing
import WireFormat

@testable import JobboardCLI

/// The keys, metrics and options of 8e58e42.
@Suite struct LegacyOutputTests {
    private static var status: NodeStatus {
        var status = NodeStatus(cluster: #"c},"budgets":"#, node: 2, role: .follower, term: 7)
        (status.headroom, status.clusterHeadroom) = (.exhausted, .low)
        (status.repair.repairedBlocks, status.repair.repairedSnapshots, status.repair.waitsFor) = (4, 5, [1, 3])
        return status
    }

    private func object(_ json: [UInt8]) throws -> [String: Any] {
        try #require(try JSONSerialization.jsonObject(with: Data(json)) as? [String: Any])
    }

    @Test func `a status has the old keys and the current ones`() throws {
        let status = try object(LegacyJSON.status(Self.status, digest: 0xab))
        #expect(status["cluster"] as? String == Self.status.cluster)
        #expect(status["room"] as? String == "none" && status["headroom"] as? String == "exhausted")
        #expect(status["cluster_room"] as? String == "low")
        #expect(status["state_digest"] as? String == "00000000000000ab")
        let repair = try #require(status["repair"] as? [String: Any])
        #expect(repair["mended_blocks"] as? Int == 4 && repair["repaired_blocks"] as? Int == 4)
        #expect(repair["mended_snapshots"] as? Int == 5)
        #expect(repair["waits_for"] as? [Int] == [1, 3])
        #expect(try object(LegacyJSON.status(Self.status, digest: nil))["state_digest"] is NSNull)
    }

    @Test func `the digest is requested for up to 20,000 jobs`() {
        var status = Self.status
        (status.unclaimed, status.claimed, status.trashed, status.complete) = (19_998, 1, 1, 50_000)
        #expect(LegacyDigest.isWanted(for: status))
        status.trashed += 1
        #expect(!LegacyDigest.isWanted(for: status))
    }

    @Test(arguments: ["w", nil])
    func `an event has its owner under both names`(owner: String?) throws {
        var printer = EventPrinter(.jsonl, withLegacyKeys: true)
        let event = JobEvent(
            position: 3, kind: .claimed, time: JobTimestamp(milliseconds: 1000), board: "b", job: JobID(high: 0, low: 1),
            name: "n", owner: owner, fence: 7)
        let fields = try object(printer.text(of: event))
        #expect(fields["who"] != nil && fields["who"] as? String == owner && fields["owner"] as? String == owner)
    }

    @Test func `renamed metrics appear under both names`() {
        let current = ClusterMetrics.text([.init(address: "h:2", status: Self.status)])
        let text = LegacyMetrics.added(to: current)
        #expect(text.hasPrefix(current))
        let added = text.dropFirst(current.count).split(separator: "\n").filter { !$0.hasPrefix("# HELP") }
        #expect(
            added.map { String($0.replacing(/\{.*\}/, with: "")) } == [
                "# TYPE jobboard_log_room gauge", "jobboard_log_room 0",
                "# TYPE jobboard_log_mended_blocks_total counter", "jobboard_log_mended_blocks_total 4",
                "# TYPE jobboard_snapshots_mended_total counter", "jobboard_snapshots_mended_total 5",
            ])
    }

    @Test(arguments: [
        (99, 99), (100, 1000), (30_000, 30_000), (604_800_000, 86_400_000), (604_800_001, 604_800_001),
    ])
    func `an old lease becomes the nearest session time`(lease: Int, time: Int) {
        #expect(WorkCommand.sessionTime(forLease: .milliseconds(lease)) == .milliseconds(time))
    }

    @Test func `the old limits of -n are accepted`() throws {
        _ = try WorkCommand.parse(["--who", "w", "-n", "10000", "--just-consume"])
        _ = try WorkCommand.parse(["--who", "w", "-n", "1024", "--", "true"])
        #expect(throws: (any Error).self) { try WorkCommand.parse(["--who", "w", "-n", "10001", "--just-consume"]) }
        #expect(throws: (any Error).self) { try WorkCommand.parse(["--who", "w", "-n", "1025", "--", "true"]) }
    }

    @Test func `the old name of the cycle mode is accepted`() throws {
        let bench = try BenchCommand.parse(["--mode=life", "--nodes-own", "3", "--failover", "1"])
        #expect(bench.mode.rawValue == "life" && bench.mode.operations == BenchMode.cycle.operations)
    }

    @Test func `help and completions leave the old forms out`() {
        let texts = [
            RootCommand.helpMessage(), RootCommand.helpMessage(for: BenchCommand.self), RootCommand.completionScript(for: .bash),
        ]
        let words = Set(texts.flatMap { $0.split { !$0.isLetter && $0 != "-" } })
        #expect(words.contains("claim-next"))
        #expect(words.isDisjoint(with: ["life", "simulate", "chaos", "check-history"]))
    }
}
