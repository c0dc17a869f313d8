import ArgumentParser
import CommandSupport
import Jobboard
import ProcessHarness
import WireFormat

/// Starts a cluster for a measurement, prints the report, and removes the cluster, also after an error.
struct ScaleRun: Sendable {
    /// How long anything may take that is not measured.
    static let longestWait: Duration = .seconds(600)

    var nodes: Int
    var board = "default"
    var isSecure = false

    func run(
        _ measure: @escaping @Sendable (TemporaryCluster, JobboardClient) async throws -> ScaleReport
    ) async throws {
        let report = try await Interruption.cancelling { try await measured(measure) }
        guard let report else { throw CommandFailure.failed("interrupted") }
        try Console.write(report.text)
        if !report.findings.isEmpty { throw ExitCode(ExitStatus.failed.rawValue) }
    }

    private func measured(
        _ measure: @Sendable (TemporaryCluster, JobboardClient) async throws -> ScaleReport
    ) async throws -> ScaleReport {
        var description = try ClusterDescription(name: "scale", nodesOnLoopback: nodes)
        if isSecure { description.anonymousRoles = [] }
        let cluster = try TemporaryCluster(description, in: try TemporaryFolder(for: "scale"))
        let client = try cluster.makeClient(board: board, timeout: .seconds(60))
        do {
            for node in 1...nodes { try cluster.start(node) }
            _ = try await cluster.waitForLeader(asking: client, within: .seconds(60))
            let report = try await measure(cluster, client)
            await client.shutdown()
            await cluster.close()
            return report
        } catch {
            await client.shutdown()
            await cluster.close()
            throw error
        }
    }

    /// Repeats a check until it succeeds, and returns how long that took.
    static func wait(
        until what: String, on cluster: TemporaryCluster, pause: Duration = .milliseconds(20), _ isSo: () async throws -> Bool
    ) async throws -> Duration {
        let start = ContinuousClock.now
        while try await !isSo() {
            try cluster.checkNodes()
            guard .now - start < longestWait else { throw CommandFailure.failed("timed out waiting until \(what)") }
            try await Task.sleep(for: pause)
        }
        return .now - start
    }

    /// Posts jobs in large batches.
    static func post(_ count: Int, through client: JobboardClient) async throws {
        var left = count
        while left > 0 {
            let jobs = (0..<min(left, 4096)).map { _ in NewJob(name: "scale") }
            try await client.post(jobs)
            left -= jobs.count
        }
    }
}
