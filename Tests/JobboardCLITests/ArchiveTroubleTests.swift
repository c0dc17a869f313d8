import ArgumentParser
import BoardRules
import HTTPGateway
import Testing
import WireFormat

@testable import JobboardCLI

@Suite struct ArchiveTroubleTests {
    private static func check(_ change: (inout ArchiveNodes) -> Void) -> CheckResult {
        var nodes = ArchiveNodes()
        change(&nodes)
        let result = ArchiveCheck.result(for: nodes.reports)
        // `status` tells the same.
        if result.state != .ok, nodes[1].first > 0 { #expect(ClusterStatus.table(nodes.reports).contains(result.summary + "\n")) }
        return result
    }

    @Test func `a healthy archive is OK, and status says nothing about it`() {
        let result = Self.check { _ in }
        #expect(result.state == .ok && result.summary == "the archive of finished jobs and events is whole")
        #expect(ClusterStatus.archive(ArchiveNodes().reports).isEmpty)
    }

    @Test func `a loss is critical until it is acknowledged, and fails no other check`() throws {
        var nodes = ArchiveNodes()
        nodes.lose(5..<11, 20..<21)
        let result = Self.check { $0 = nodes }
        #expect(result.state == .critical && result.figures.contains(.init(name: "unacknowledged", value: 7)))
        #expect(result.summary.hasPrefix("no member has the finished jobs of positions 5 to 10, 20: they are lost; see"))
        #expect(ClusterStatus.failure(nodes.reports) == nil && DiskCheck.result(for: nodes.reports).state == .ok)
        #expect(try LagCheck.parse([]).result(for: nodes.reports).state == .ok)

        nodes.lose(5..<11, 20..<23, acknowledged: 7)
        #expect(Self.check { $0 = nodes }.summary.contains("2 of these positions are new"))
        nodes.lose(5..<11, acknowledged: 6)
        #expect(Self.check { $0 = nodes }.state == .ok && ClusterStatus.archive(nodes.reports).isEmpty)
    }

    @Test func `what is out of reach or being dropped is critical`() {
        #expect(Self.check { $0[1].unavailable = 9 }.state == .critical)
        #expect(Self.check { $0[1].isClusterShort = true }.state == .warning)
    }

    @Test func `what is at risk is a warning`() {
        let results = [
            Self.check { $0[1].diagnostics?.underReplicated = 1200 }, Self.check { $0[2].missing = 3 },
            Self.check { $0[2].isShort = true }, Self.check { $0[3].diagnostics?.isBacklogged = true },
            Self.check { $0[1].diagnostics?.refusesWrites = true }, Self.check { $0[1].first = 0 },
        ]
        #expect(results.allSatisfy { $0.state == .warning })
        #expect(
            results.map(\.summary) == [
                "fewer than a majority of the voters have the finished jobs of 1,200 positions",
                "node 2 is still copying finished jobs", "node 2 is short of space for finished jobs",
                "the disk of node 3 is behind with the archive, or fails to store it; see its log",
                "posts and consumes are held back, since too few nodes can store the archive",
                "the members have yet to compare their archives",
            ])
    }

    @Test func `a cluster without an archive is OK, and one that is silent is unknown`() {
        let empty = Self.check { nodes in
            for node in 0..<3 {
                nodes.all[node].budgets = []
                nodes.all[node].archive = ArchiveStatus()
            }
        }
        #expect(empty.state == .ok && empty.summary == "the voters keep no finished jobs or events")
        #expect(ArchiveCheck.result(for: [.init(address: "h:1")]).state == .unknown)
        var leaderless = ArchiveNodes()
        leaderless.all[0].role = .follower
        leaderless.all[0].leader = nil
        leaderless.all[1].leader = nil
        #expect(ArchiveCheck.result(for: Array(leaderless.reports.prefix(2))).state == .unknown)
    }

    @Test func `only a part with a new loss is acknowledged`() throws {
        var nodes = ArchiveNodes()
        nodes.lose(5..<11)
        let losses = try AcknowledgeLossCommand.losses(in: nodes.all[0].archive)
        #expect(AcknowledgeLossCommand.text(losses) == "the finished jobs of positions 5 to 10")
        nodes.lose(5..<11, acknowledged: 6)
        #expect(try AcknowledgeLossCommand.losses(in: nodes.all[0].archive).isEmpty)
    }

    @Test func `the JSON and the metrics have the details`() {
        var nodes = ArchiveNodes()
        nodes.lose(5..<11, acknowledged: 2)
        nodes[1].diagnostics?.underReplicated = 3
        nodes[1].diagnostics?.isBacklogged = true
        let json = ClusterStatus.json(nodes.reports[0])
        #expect(
            json.contains(#""unacknowledged":4,"lost_ranges":[{"first":5,"last":10}],"under_replicated":3,"backlogged":true"#))
        let text = ClusterMetrics.text([.init(address: "h:1", status: nodes.all[0])])
        let values = [
            ("lost_positions", 6), ("unacknowledged_positions", 4), ("under_replicated_positions", 3), ("backlogged", 1),
            ("holds_back_writes", 0), ("max_age_seconds", 2_592_000),
        ]
        for (name, value) in values {
            #expect(text.contains(#"jobboard_archive_\#(name){address="h:1",cluster="c",node="1",part="finished"} \#(value)\#n"#))
        }
    }

    @Test func `of many ranges only the first are named`() {
        #expect(RangeSet<UInt64>(7..<8).asPositions == "position 7")
        let many = RangeSet<UInt64>((1...9).map { (step: UInt64) in 10 * step..<10 * step + 2 })
        #expect(many.asPositions == "positions 10 to 11, 20 to 21, 30 to 31, 40 to 41 and 5 more ranges up to 91")
    }
}
