import BoardRules
import CommandSupport
import Consensus
import Jobboard
import ProcessHarness
import Synchronization
import WireFormat

/// Reads the finished jobs of workers and bursts from each node's archive. The answer must be what was posted and consumed, or
/// `unavailable`, unless the job was purged or is older than what the cluster keeps.
final class ChaosReader: Sendable {
    /// At the end, each node is asked for this many small and large jobs.
    private static let finalReads = (small: 2000, large: 1000)

    private let harness: ChaosHarness
    private let ledger: EventLedger
    private let notes: ChaosNotes
    private let bodies: ChaosBodies
    /// The CONSUMED events of the jobs that a node has denied.
    private let misses = Mutex<[JobEvent]>([])

    init(_ harness: ChaosHarness, _ ledger: EventLedger, _ notes: ChaosNotes, _ bodies: ChaosBodies) {
        self.harness = harness
        self.ledger = ledger
        self.notes = notes
        self.bodies = bodies
    }

    func run(until meter: ProgressMeter, seed: UInt64) async throws {
        var random = SplitMix64(seed: seed)
        while !meter.isOver {
            let events = (0..<200).compactMap { _ in ledger.event(at: 1 + random.below(1 + UInt64(ledger.count))) }
            // Reading the bursts all the time would be most of the load.
            let consumed = events.filter { $0.kind == .consumed && $0.board == ChaosWorker.board }
            try await asking(harness.voters.randomElement(using: &random) ?? 1, timeout: .seconds(1)) { client in
                for event in consumed.prefix(10) where await !read(event, from: client) { break }
            }
            try await Task.sleep(for: .milliseconds(200))
        }
    }

    /// Called after the last fault. Every node must answer for the jobs, and must give all events that are kept.
    func checkNodes(through end: UInt64, _ pulse: LabPulse) async throws {
        let archive = try await completeArchive(pulse)
        if let parts = archive.parts(where: { $0.lost > 0 }) { notes.find("the cluster has lost \(parts)") }
        let consumed = ledger.events.filter { $0.kind == .consumed && [ChaosWorker.board, ChaosBursts.board].contains($0.board) }
        let small = consumed.filter { !isLarge($0) }
        let large = consumed.filter(isLarge)
        notes.count(.largeJobs, large.count)
        let chosen = Self.sample(small, atMost: Self.finalReads.small) + Self.sample(large, atMost: Self.finalReads.large)
        for node in harness.voters {
            try await asking(node, timeout: .seconds(10)) { client in
                for event in chosen where await !read(event, from: client) {
                    return notes.find("machine \(node) can't read the job of event \(event.position)")
                }
                guard archive[.events].first <= end, archive[.events].lost == 0 else { return }
                for try await event in client.watchAllBoards(from: archive[.events].first) {
                    ledger.note(event, from: "the archive of machine \(node)")
                    if event.position >= end { break }
                }
            }
        }
        let purged = Set(ledger.events.filter { $0.kind == .purged }.map(\.job))
        for event in misses.withLock({ $0 }) where event.position >= archive[.finished].first && !purged.contains(event.job) {
            notes.find("a node has denied the job that was consumed at \(event.position)")
        }
        for count in [ChaosNotes.Count.bursts, .largeReads] where notes.times(count) == 0 {
            notes.find("the run had no \(count.rawValue)")
        }
        notes.tell("every node has the events from \(archive[.events].first) and the jobs from \(archive[.finished].first) on")
    }

    private func isLarge(_ event: JobEvent) -> Bool { event.job.map { bodies.isLarge($0, on: event.board) } ?? false }

    private static func sample(_ events: [JobEvent], atMost most: Int) -> [JobEvent] {
        stride(from: 0, to: events.count, by: 1 + events.count / most).map { events[$0] }
    }

    private func completeArchive(_ pulse: LabPulse) async throws -> ArchiveStatus {
        let deadline = ContinuousClock.now + .seconds(60)
        while .now < deadline {
            var all: [ArchiveStatus] = []
            for node in harness.voters { if let archive = await pulse.look(node)?.archive { all.append(archive) } }
            let isComplete = all.allSatisfy { $0.parts { $0.first == 0 || $0.missing > 0 } == nil }
            if all.count == harness.voters.count, isComplete { return all[0] }
            try await Task.sleep(for: .milliseconds(200))
        }
        throw CommandFailure.failed("the nodes did not complete their archives within 60 s after the last fault")
    }

    private func asking(_ node: Int, timeout: Duration, _ body: (JobboardClient) async throws -> Void) async throws {
        let any = try harness.cluster.makeClient(board: ChaosWorker.board, at: node, timeout: timeout)
        let client = try any.pinned(to: harness.cluster.addresses[node - 1])
        var failure: (any Error)?
        do { try await body(client) } catch { failure = error }
        for each in [client, any] { await each.shutdown() }
        if let failure { throw failure }
    }

    /// Returns false if the node can't tell.
    private func read(_ event: JobEvent, from client: JobboardClient) async -> Bool {
        guard let id = event.job else { return true }
        do {
            let job = try await client.storedJob(id, board: event.board)
            notes.count(.archiveReads)
            // The id may have been posted again.
            guard job.position <= event.position else { return true }
            let checks = [
                ("fence", job.fence == event.fence), ("details", job.details == bodies.details(of: id, on: event.board)),
                ("result", job.result == bodies.result(of: id, on: event.board)),
            ]
            for (field, isRight) in checks where !isRight {
                notes.find("job \(id), which was consumed at \(event.position), is served with the wrong \(field)")
            }
            if isLarge(event) { notes.count(.largeReads) }
        } catch {
            guard error.code == .notFound else { return false }
            misses.withLock { $0.append(event) }
        }
        return true
    }
}
