import Consensus
import BoardRules
import Jobboard
import Simulation

/// A client that posts and works, forgets jobs, dies, and returns under the same name. It makes lone calls, and calls at once,
/// which the library shares as exchanges.
struct ChaosWorker {
    static let board = "work"
    let name: String
    let harness: ChaosHarness
    let recorder: HistoryRecorder
    let pool: JobPool
    let notes: ChaosNotes
    let bodies: ChaosBodies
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
        number: Int, _ harness: ChaosHarness, _ recorder: HistoryRecorder, _ pool: JobPool, _ notes: ChaosNotes,
        _ bodies: ChaosBodies, pause: Duration, seed: UInt64
    ) throws {
        name = "client-\(number)"
        self.harness = harness
        self.recorder = recorder
        self.pool = pool
        self.notes = notes
        self.bodies = bodies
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
            let calls = random.below(8) == 0 ? 3 + Int(random.below(6)) : 1
            try await Task.sleep(for: pause * calls * (0.5 + Double(random.below(1000)) / 1000))
            if random.below(1000) < 6 * calls { try await die(during: calls) } else { await act(atOnce: calls) }
        }
        await client.shutdown()
    }

    /// Each call is made by a copy of the worker, which has the same client and some of the claims.
    private mutating func act(atOnce calls: Int) async {
        guard calls > 1 else { return await act() }
        notes.count(.concurrentCalls, calls)
        let copies = (0..<calls).map { _ in
            var copy = self
            copy.random = SplitMix64(seed: random.next())
            copy.held = held.popLast().map { [$0] } ?? []
            copy.stale = stale.take()
            copy.doubtful = doubtful.take()
            return copy
        }
        let finished = await withTaskGroup(of: ChaosWorker.self) { group in
            for copy in copies {
                group.addTask {
                    var copy = copy
                    await copy.act()
                    return copy
                }
            }
            return await group.reduce(into: [ChaosWorker]()) { $0.append($1) }
        }
        for copy in finished {
            held = held + copy.held
            stale = copy.stale ?? stale
            doubtful = copy.doubtful ?? doubtful
        }
    }

    private mutating func act() async {
        let dice = random.below(1000)
        if let doubtful, dice < 300 {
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

    /// Shuts the client down during its calls and while it owns jobs, whose leases then have to expire.
    private mutating func die(during calls: Int) async throws {
        notes.count(.clientDeaths)
        let dying = client
        let wait: Duration = .milliseconds(Int64(random.below(30)))
        let death = Task {
            try? await Task.sleep(for: wait)
            await dying.shutdown()
        }
        if calls > 1 { await act(atOnce: calls) } else { await claimNext() }
        await death.value
        stale = held.last ?? stale
        held = []
        doubtful = nil
        offset += 1
        client = try harness.makeClient(beginningWith: offset, timeout: timeout)
    }
}
