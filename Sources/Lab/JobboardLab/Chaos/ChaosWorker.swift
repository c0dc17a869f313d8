import Consensus
import BoardRules
import Jobboard
import Simulation

/// A client that posts and works, forgets jobs, dies, and returns under the same name.
struct ChaosWorker {
    static let board = "work"
    let name: String
    let harness: ChaosHarness
    let recorder: HistoryRecorder
    let pool: JobPool
    let notes: ChaosNotes
    /// The average time between two operations.
    let pause: Duration
    /// How long a call may take.
    let timeout: Duration
    var random: SplitMix64

    var client: JobboardClient
    private var offset: Int
    var held: [Simulation.Operation.Claim] = []
    /// A claim that the worker has given up or lost.
    var stale: Simulation.Operation.Claim?
    /// A post with an unknown outcome, to be repeated unchanged.
    var doubtful: NewJob?

    init(
        number: Int, _ harness: ChaosHarness, _ recorder: HistoryRecorder, _ pool: JobPool, _ notes: ChaosNotes, pause: Duration,
        seed: UInt64
    ) throws {
        name = "client-\(number)"
        self.harness = harness
        self.recorder = recorder
        self.pool = pool
        self.notes = notes
        self.pause = pause
        // Every third worker has a short timeout, so that many of its outcomes are unknown.
        timeout = number.isMultiple(of: 3) ? .milliseconds(250) : .seconds(number.isMultiple(of: 2) ? 2 : 6)
        random = SplitMix64(seed: seed)
        offset = number
        client = try harness.makeClient(beginningWith: offset, timeout: timeout)
    }

    /// Runs until the meter is over or the task is cancelled.
    mutating func live(until meter: ProgressMeter) async throws {
        while !meter.isOver, !Task.isCancelled {
            try await Task.sleep(for: pause * (0.5 + Double(random.below(1000)) / 1000))
            try await act()
        }
        await client.shutdown()
    }

    private mutating func act() async throws {
        let dice = random.below(1000)
        if dice < 6 {
            try await die()
        } else if let doubtful, dice < 300 {
            self.doubtful = nil
            await post([doubtful])
        } else if let offset = held.indices.last, dice < 620 {
            await hold(held.remove(at: offset))
        } else if let stale, dice < 650 {
            self.stale = nil
            await use(stale, dice)
        } else if dice < 720, let job = pool.any(&random) {
            await look(at: job, dice)
        } else if dice < 770, let job = pool.any(&random) {
            await claim(job)
        } else if pool.outstanding < 40, random.below(2) == 0 {
            await post((0..<(random.below(8) == 0 ? 3 : 1)).map { _ in newJob() })
        } else {
            await claimNext()
        }
    }

    /// Shuts the client down during a call and while it owns jobs, whose leases then have to expire.
    private mutating func die() async throws {
        notes.count(.clientDeaths)
        let dying = client
        let wait: Duration = .milliseconds(Int64(random.below(30)))
        let death = Task {
            try? await Task.sleep(for: wait)
            await dying.shutdown()
        }
        await claimNext()
        await death.value
        stale = held.last ?? stale
        held = []
        doubtful = nil
        offset += 1
        client = try harness.makeClient(beginningWith: offset, timeout: timeout)
    }
}
