import BoardRules
import Consensus
import Jobboard
import Simulation

/// From time to time posts and claims many large jobs, and then consumes them all at once. `ChaosReader` checks their results.
struct ChaosBursts {
    static let board = "bursts"
    /// The jobs of the first bursts, so that a short run stays cheap. The last are more than a node's queue for its archive
    /// holds. Later bursts have any size in between.
    private static let firstSizes = [8, 32, 128, 400]
    private static let look: Duration = .milliseconds(100)

    private let client: JobboardClient
    private let probe: ChaosProbe
    private let bodies: ChaosBodies
    private let notes: ChaosNotes
    private var random: SplitMix64

    init(_ harness: ChaosHarness, _ recorder: HistoryRecorder, _ bodies: ChaosBodies, _ notes: ChaosNotes, seed: UInt64) throws {
        client = try harness.makeClient(beginningWith: 1, timeout: .seconds(10), board: Self.board)
        probe = ChaosProbe(Self.board, client, recorder, seed: seed)
        self.bodies = bodies
        self.notes = notes
        random = SplitMix64(seed: seed)
    }

    /// Runs until the meter is over or the task is cancelled.
    mutating func run(until meter: ProgressMeter) async throws {
        var sizes = Self.firstSizes[...]
        var due = ContinuousClock.now + .milliseconds(Int64(random.below(8000)))
        while !meter.isOver, !Task.isCancelled {
            try await Task.sleep(for: Self.look)
            guard .now >= due else { continue }
            let size = sizes.first ?? 8 + Int(random.below(393))
            // A burst that a fault has spoiled is repeated at once.
            guard await burst(of: size, until: meter) else { continue }
            sizes = sizes.dropFirst()
            due = .now + .seconds(Int64(20 + random.below(20)))
        }
        await client.shutdown()
    }

    /// Returns true if most of the jobs have ended together.
    private mutating func burst(of size: Int, until meter: ProgressMeter) async -> Bool {
        // Results that stayed in memory would make snapshots larger, and so rarer.
        var settings = BoardSettings()
        settings.keepComplete = 2
        do { try await client.configure(settings) } catch { return false }
        // What earlier bursts have left counts, so that the board can't grow without bound.
        var claims = await claimAll()
        for _ in min(claims.count, size)..<size where !meter.isOver {
            let id = JobID.random(using: &random)
            _ = await probe.post([NewJob(id: id, name: "burst", details: bodies.details(of: id, on: Self.board))])
        }
        claims += await claimAll()
        let ended = await withTaskGroup(of: Bool.self) { [claims, probe, bodies] group in
            for claim in claims {
                group.addTask { await probe.consume(claim, result: bodies.result(of: claim.job, on: Self.board)) }
            }
            return await group.reduce(0) { $0 + ($1 ? 1 : 0) }
        }
        guard 2 * ended > size else { return false }
        notes.count(.bursts)
        notes.tell("\(ended) large jobs ended together")
        return true
    }

    private func claimAll() async -> [ChaosProbe.Claim] {
        var claims: [ChaosProbe.Claim] = []
        while let more = await probe.claimNext(), !more.isEmpty { claims += more }
        return claims
    }
}
