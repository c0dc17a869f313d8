import BoardRules
import CommandSupport
import EventLog
import Jobboard
import Logging
import NodeEngine
import Primitives
import WireFormat

/// Takes a backup from a running cluster.
///
/// One linearizable read tells which entry the backup must include. After that any node that has the entry will do, so the
/// backup needs neither a leader nor a quorum to finish.
struct LiveBackup {
    /// How often each node is tried.
    private static let rounds = 2

    let cluster: ClusterOptions
    let client: JobboardClient
    /// The only node to read from.
    let node: UInt64?
    let fromOldest: Bool
    let withArchive: Bool

    func take(into copy: BackupCopy) async throws -> BackupCopy.Copied {
        let confirmed = try await confirmedStatus()
        for trouble in ArchiveTrouble.ofData(among: [confirmed]) { Console.warn(trouble.text) }
        if let held = confirmed.backlog?.heldText { Console.warn(Console.printable(held)) }
        if !withArchive { BackupText.warnOfMovedResults(bytes: confirmed.memory?.use.movedResultBytes ?? 0) }
        var failure = CommandFailure(.unavailable, code: "unavailable", "no node can serve a backup; see 'jobboard status'")
        var warnings: Set<String> = []
        for _ in 0..<Self.rounds {
            // A node from before a restore, or of another cluster, may be running, and may even have a longer log.
            let reports = await ClusterStatus.ask(try cluster.addresses().addresses, through: client, timeout: .seconds(1))
                .filter { $0.status.map { ($0.cluster, $0.generation) == (confirmed.cluster, confirmed.generation) } ?? true }
                .filter { $0.status?.belongs(to: confirmed.history, ledBy: confirmed.leader) ?? true }
            for source in try sources(in: reports) {
                do {
                    let copied = try await read(from: source.address, covering: confirmed, into: copy)
                    if copied.losses.isEmpty { await announce(to: reports) }
                    return copied
                } catch let error where error is JobboardError || error is EventLogError {
                    try Task.checkCancellation()
                    failure = Self.failure(error, of: source.name)
                    guard copy.canStartAgain, failure.status != .notAllowed else { throw failure }
                    if warnings.insert(failure.message).inserted { Console.report("warning: \(failure.message)", .warning) }
                }
            }
        }
        throw failure
    }

    private func confirmedStatus() async throws -> NodeStatus {
        do {
            return try await client.confirmedStatus()
        } catch {
            var failure = error
            if error.code == .unavailable { failure.message += "; without a quorum, back up a node's folder with --data" }
            throw failure
        }
    }

    /// Nodes that have all details first, and among them followers, since the leader has the most work.
    private func sources(in reports: [ClusterStatus.Report]) throws(CommandFailure) -> [ClusterStatus.Report] {
        if let node {
            let members = reports.flatMap { $0.status?.members ?? [] }
            guard members.isEmpty || members.contains(where: { $0.node == node }) else {
                let isMember = reports.contains { $0.status?.membership?.role(of: node).isMember == true }
                throw .usage("node \(node) is not \(isMember ? "a voter" : "in this cluster")")
            }
            return reports.first { $0.node == node }.map { [$0] } ?? []
        }
        func rank(_ report: ClusterStatus.Report) -> (Int, Int, UInt64) {
            (
                report.status?.backlog?.missing ?? 0 == 0 ? 1 : 0, report.status?.role == .leader ? 0 : 1,
                report.status?.applied ?? 0
            )
        }
        return reports.filter { $0.status.map { $0.role != .repairing } ?? false }.sorted { rank($0) > rank($1) }
    }

    private func read(from address: String, covering confirmed: NodeStatus, into copy: BackupCopy)
        async throws -> BackupCopy.Copied
    {
        let source = try client.pinned(to: address)
        let id = UInt64.random(in: .min ... .max)
        let result: Result<BackupCopy.Copied, any Error>
        do {
            try await source.backup(.start(id: id, covering: confirmed.applied, fromOldest: fromOldest, withArchive: withArchive))
            // Asked after the start, so its position is not before the backup's snapshot.
            let status = withArchive ? try await source.status() : confirmed
            let sizes = status.budgets.filter { [Budget.journalBytes.name, Budget.finishedBytes.name].contains($0.name) }
            let copied = try await copy.run(archiveBytes: sizes.reduce(0) { $0 + $1.used }) {
                try await source.backup(.read(id: id, offset: $0, maxBytes: UInt32($1)))
            } archive: { part, position in
                // The node may compact its log again.
                if position == 1 { try await source.backup(.close(id: id)) }
                return try await blocks(of: part, in: min(position, status.position + 1)..<status.position + 1, from: source)
            } losses: { header in
                var losses = BackupLosses(details: Int(header.lackingDetails))
                // Reading the archive may have revealed a loss.
                for archive in header.hasArchive ? [confirmed.archive, try await source.status().archive] : [] {
                    if case let lost = try AcknowledgeLossCommand.losses(in: archive), !lost.isEmpty { losses.lost = lost }
                }
                return losses
            }
            result = .success(copied)
        } catch {
            result = .failure(error)
        }
        // In a task of its own, since this one may be cancelled.
        await Task { _ = try? await source.backup(.close(id: id), timeout: .milliseconds(500)) }.value
        await source.shutdown()
        return try result.get()
    }

    private func blocks(of part: ArchivePart, in positions: Range<UInt64>, from source: JobboardClient) async throws -> [UInt8] {
        do {
            return try await source.backup(.archive(part, positions))
        } catch {
            var failure = error
            if error.code == .unavailable { failure.message += "; --no-archive leaves out finished jobs and events" }
            throw failure
        }
    }

    /// Tells every node that runs, so that the metric does not depend on the source.
    private func announce(to reports: [ClusterStatus.Report]) async {
        await withDiscardingTaskGroup { group in
            for report in reports where report.status != nil {
                guard let node = try? client.pinned(to: report.address) else { continue }
                group.addTask {
                    _ = try? await node.backup(.stored, timeout: .seconds(1))
                    await node.shutdown()
                }
            }
        }
    }

    private static func failure(_ error: any Error, of node: String) -> CommandFailure {
        var failure = CommandFailure(error)
        if (error as? JobboardError)?.code == .unsupported {
            failure.message = "its version can't serve backups; upgrade it, or back up its folder with --data"
        }
        if failure.status == .notFound { failure = .failed(failure.message) }
        failure.message = "the backup from \(node) failed: \(failure.message)"
        return failure
    }
}
