import BoardRules
import Testing
import WireFormat

@testable import JobboardCLI

@Suite struct MemberChangeCostTests {
    private static func time(day: Int64) -> JobTimestamp { JobTimestamp(milliseconds: day * Int64(ArchiveNodes.day)) }

    /// On day 100. By default node 4 replaces node 3.
    private static func warnings(
        voters: UInt64 = 3, wanted: [UInt64] = [1, 2, 4], _ change: (inout ArchiveNodes) -> Void
    ) -> [String] {
        var nodes = ArchiveNodes(voters)
        nodes.all += wanted.filter { $0 > voters }.map { ArchiveNodes.node($0) }
        change(&nodes)
        return MemberChangeCost(view: nodes.all[0], nodes: nodes.all, wanted: wanted, now: time(day: 100)).warnings
    }

    @Test func `nothing is said while a future voter has the highest limits`() {
        #expect(Self.warnings { _ in }.isEmpty)
        #expect(Self.warnings { $0.all.remove(at: 2) }.isEmpty)
        #expect(Self.warnings { $0.limit(4, bytes: 1 << 20) }.isEmpty)
        #expect(Self.warnings { nodes in for node in [3, 4] { nodes.limit(node, bytes: 4 << 30) } }.isEmpty)
    }

    @Test func `replacing the most generous voter names the positions that only it has`() {
        let warnings = Self.warnings {
            $0.limit(3, bytes: 4 << 30, used: 3 << 30)
            $0[1].diagnostics?.oldestReadable = 5001
            $0.all[0].finishedSince = Self.time(day: 90)
        }
        #expect(
            warnings == [
                "the remaining voters have lower limits for finished jobs than node 3, so the cluster drops those of "
                    + "positions 1 to 5000, consumed before 1970-04-01T00:00:00.000Z; to prevent that, first set finished_bytes "
                    + "to 4294967296 on a future voter, and restart it"
            ])
    }

    @Test func `without a voter that stays, the cost is told in bytes or days`() {
        func warning(_ change: (inout ArchiveNodes) -> Void) -> String { Self.warnings(voters: 1, wanted: [2], change).joined() }
        #expect(warning { $0.limit(1, bytes: 4 << 30, used: 3 << 30) }.contains("about the oldest 2.0 GiB of 3.0 GiB"))
        #expect(warning { $0.limit(1, bytes: 4 << 30) }.contains("will keep fewer of them"))
        #expect(warning { $0.limit(2, bytes: 0) }.contains("drops all finished jobs"))
        let shorter = warning {
            $0[2].diagnostics?.maxAge = 10 * ArchiveNodes.day
            $0.all[0].finishedSince = Self.time(day: 75)
        }
        #expect(shorter.contains("drops those from before 1970-04-01") && shorter.contains("set journal_days to 30 on"))
    }

    @Test func `a new voter that keeps nothing means fewer copies`() {
        let warnings = Self.warnings(voters: 1, wanted: [1, 2, 3]) { nodes in for node in [2, 3] { nodes.limit(node, bytes: 0) } }
        #expect(warnings.joined().hasPrefix("nodes 2, 3 will keep no finished jobs, so only node 1 will have them"))
        // That it keeps nothing is no news, and the change costs no copy.
        #expect(Self.warnings { $0.limit(2, bytes: 0) }.isEmpty)
    }

    @Test func `removing a silent voter may cost what no other has`() {
        let warnings = Self.warnings {
            $0.all.remove(at: 2)
            $0[1].unavailable = 700
        }
        #expect(warnings.joined().contains("the finished jobs of 700 positions, which may be lost with node 3"))
    }
}
