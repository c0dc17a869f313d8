import ArgumentParser
import BoardRules
import CommandSupport
import Jobboard
import Primitives
import WireFormat

/// `jobboard erase-purged`.
struct ErasePurgedCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "erase-purged",
        abstract: "Remove the data of purged jobs from every node's files.",
        discussion: """
            It covers the jobs that were purged before it started. All members must be serving. The cluster keeps serving, and \
            interrupting the command is harmless. The jobs' events lose their names, owners and texts. Earlier backups stay as \
            they are.

            Example:
              jobboard bulk purge 'state=complete tag=customer:7' --wait --yes
              jobboard erase-purged --yes

            Manual: Docs/Jobs.md#erasing-a-customers-data
            """)

    private static let pause = Duration.milliseconds(250)

    @OptionGroup var confirmation: ConfirmationOptions
    @OptionGroup var cluster: ClusterOptions
    @OptionGroup var output: OutputOptions

    func run() async throws {
        let reports = ClusterStatus.ofMembers(try await ClusterStatus.ask(cluster))
        if let failure = ClusterStatus.failure(reports) { throw failure }
        for report in reports {
            guard let trouble = report.status?.role == .repairing ? "repairing" : report.troubleText else { continue }
            throw CommandFailure(.unavailable, code: "unavailable", "\(report.name): \(trouble); its files can't be erased now")
        }
        guard try confirmation.allows("erase purged jobs and compact all logs, after which no purge can be undone") else {
            return
        }
        let (position, hasErasedEvents) = try await cluster.withClient { client in
            let confirmed = try await client.confirmedStatus()
            // Events first, since snapshots have the recent ones.
            let erasesEvents = confirmed.formats.cluster >= DataFormat.seven.rawValue
            if erasesEvents {
                try await cluster.repeatUntilDone(.eraseEvents(through: confirmed.position), recording: "the erasure of events")
            }
            // Then the log, since a replay of it would write the jobs to the archive again.
            try await complete(.eraseLog(through: try await client.confirmedStatus().applied), on: reports, through: client)
            try await complete(.eraseArchive(through: confirmed.position), on: reports, through: client)
            return (confirmed.position, erasesEvents)
        }
        guard hasErasedEvents else {
            throw CommandFailure(
                .refused, code: "erasure_refused",
                "the jobs are erased, but their events keep their texts; run this again after 'jobboard upgrade finalize'")
        }
        try output.print(["no node has data of the jobs that were purged through position \(position)"], ids: ["\(position)"]) {
            $0.field("through_position", position)
        }
    }

    private func complete(_ step: MaintenanceStep, on reports: [ClusterStatus.Report], through client: JobboardClient)
        async throws
    {
        var left = reports
        var told = ContinuousClock.now
        // The pause grows, so that one slow node doesn't keep all others writing snapshots.
        var snapshot = (due: ContinuousClock.now, pause: Self.pause)
        while true {
            var waiting: [ClusterStatus.Report] = []
            for report in left where try await !isDone(step, at: report.address, through: client) { waiting.append(report) }
            guard !waiting.isEmpty else { return }
            left = waiting
            if .now - told > .seconds(10) {
                Console.note("waiting for \(left.map(\.name).joined(separator: " and "))")
                told = .now
            }
            try await Task.sleep(for: Self.pause)
            guard case .eraseLog = step, .now >= snapshot.due else { continue }
            _ = try await client.maintain(.snapshot)
            snapshot = (.now + snapshot.pause, min(snapshot.pause * 2, .seconds(60)))
        }
    }

    private func isDone(_ step: MaintenanceStep, at address: String, through client: JobboardClient) async throws -> Bool {
        let node = try client.pinned(to: address)
        let result: Result<Bool, JobboardError>
        do { result = .success(try await node.maintain(step)) } catch { result = .failure(error) }
        await node.shutdown()
        return try result.get()
    }
}
