import BoardRules
import CommandSupport
import Consensus
import Jobboard
import ProcessHarness
import Synchronization
import WireFormat

/// Reads the workers' finished jobs from each node's archive. The answer must be what was consumed or `unavailable`, unless the
/// job was purged, or dropped because most disks were full.
final class ChaosReader: Sendable {
    /// At the end, each node is asked for this many.
    private static let finalReads = 2000

    private let harness: ChaosHarness
    private let ledger: EventLedger
    private let notes: ChaosNotes
    /// The CONSUMED events of the jobs that a node has denied.
    private let misses = Mutex<[JobEvent]>([])

    init(_ harness: ChaosHarness, _ ledger: EventLedger, _ notes: ChaosNotes) {
        (self.harness, self.ledger, self.notes) = (harness, ledger, notes)
    }

    static func result(of job: JobID) -> [UInt8] { Array("\"\(job)\"".utf8) }

    func run(until meter: ProgressMeter, seed: UInt64) async throws {
        var random = SplitMix64(seed: seed)
        while !meter.isOver {
            let events = (0..<200).compactMap { _ in ledger.event(at: 1 + random.below(1 + UInt64(ledger.count))) }
            try await asking(harness.voters.randomElement(using: &random) ?? 1, timeout: .seconds(1)) { client in
                for event in events.filter(Self.isRead).prefix(10) where await !read(event, from: client) { break }
            }
            try await Task.sleep(for: .milliseconds(200))
        }
    }

    /// Called after the last fault. Every node must answer for the jobs, and must give all events that are kept.
    func checkNodes(through end: UInt64, _ pulse: LabPulse) async throws {
        let archive = try await completeArchive(pulse)
        if let parts = archive.parts(where: { $0.lost > 0 }) { notes.find("the cluster has lost \(parts)") }
        let consumed = ledger.events.filter(Self.isRead)
        for node in harness.voters {
            try await asking(node, timeout: .seconds(10)) { client in
                for offset in stride(from: 0, to: consumed.count, by: 1 + consumed.count / Self.finalReads)
                where await !read(consumed[offset], from: client) {
                    return notes.find("machine \(node) can't read the job of event \(consumed[offset].position)")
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
        notes.tell("every node has the events from \(archive[.events].first) and the jobs from \(archive[.finished].first) on")
    }

    private static func isRead(_ event: JobEvent) -> Bool { event.kind == .consumed && event.board == ChaosWorker.board }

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
            // The id may have been posted again.
            let isRight = job.position > event.position || job.fence == event.fence && job.result == Self.result(of: id)
            if !isRight { notes.find("the job that was consumed at \(event.position) is served as \(job)") }
            notes.count(.archiveReads)
        } catch {
            guard error.code == .notFound else { return false }
            misses.withLock { $0.append(event) }
        }
        return true
    }
}
