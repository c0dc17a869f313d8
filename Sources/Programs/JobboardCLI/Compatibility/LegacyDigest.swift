import Jobboard
import WireFormat

/// Deprecated: `state_digest` inside a node's status, as 8e58e42 printed it. Use `status --digest`.
///
/// Scripts compare it between nodes with the same `applied`, so it is the digest at exactly that entry, or null.
enum LegacyDigest {
    /// 8e58e42 printed null for more jobs than this.
    private static let maxJobs: UInt64 = 20_000
    /// A node repeats its last digest for a second; this many polls outlast that.
    private static let maxPolls = 25
    private static let pollInterval: Duration = .milliseconds(50)
    /// A node that has moved on this often is busy, and waiting would not help.
    private static let maxMoves = 2

    /// Adds the digests to the reports, asking all nodes at once. A node that has moved on meanwhile gets its newer status.
    static func add(
        to reports: [ClusterStatus.Report], through client: JobboardClient, timeout: Duration
    ) async -> [ClusterStatus.Report] {
        await withTaskGroup(of: (Int, ClusterStatus.Report?).self) { group in
            for (offset, report) in reports.enumerated() {
                group.addTask { (offset, try? await withDigest(report, client, timeout)) }
            }
            var reports = reports
            for await (offset, report) in group { reports[offset] = report ?? reports[offset] }
            return reports
        }
    }

    static func isWanted(for status: NodeStatus) -> Bool {
        status.role != .repairing && status.unclaimed + status.claimed + status.trashed <= maxJobs
    }

    private static func withDigest(
        _ report: ClusterStatus.Report, _ client: JobboardClient, _ timeout: Duration
    ) async throws -> ClusterStatus.Report {
        guard var status = report.status, isWanted(for: status) else { return report }
        var moves = 0
        for _ in 0..<maxPolls {
            let found = try await client.digest(of: report.address, timeout: timeout)
            if found.index != status.applied {
                let latest = try await client.status(of: report.address, timeout: timeout)
                if latest.applied != status.applied { moves += 1 }
                status = latest
            }
            if found.index == status.applied {
                var report = report
                (report.status, report.legacyDigest) = (status, found.digest)
                return report
            }
            guard moves < maxMoves else { break }
            try await Task.sleep(for: pollInterval)
        }
        return report
    }
}
