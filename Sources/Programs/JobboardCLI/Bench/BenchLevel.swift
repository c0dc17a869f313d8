import CommandSupport
import Consensus
import BoardRules
import Jobboard
import Synchronization

/// One measurement: `inFlight` tasks, each of which runs one round after the other.
struct BenchLevel: Sendable {
    enum Limit: Sendable {
        case time(Duration)
        /// Start this many rounds.
        case rounds(Int)
    }

    let mode: BenchMode
    let inFlight: Int
    let batch: Int
    let details: BenchDetails
    let warmUp: Duration
    let limit: Limit

    func run(on measured: MeasuredCluster, watch: BenchWatch?, target: JobID?) async throws -> BenchResult {
        let taken = RoundCounter()
        let begin = ContinuousClock.now + warmUp
        let beginsAt = BenchRound.Done.now + warmUp.wholeNanoseconds
        let recorders = measured.clients.map { _ in BenchRecorder(operations: mode.operations.count) }
        let (before, steal) = try await withThrowingTaskGroup(of: Void.self) { group in
            for offset in 0..<inFlight {
                let client = offset % measured.clients.count
                let round = BenchRound(
                    mode: mode, client: measured.clients[client], who: "bench-\(offset)", details: details, batch: batch,
                    watch: watch, target: target)
                group.addTask(executorPreference: measured.executors[client]) {
                    try await loop(round, beginsAt, taken, recorders[client])
                }
            }
            try await Task.sleep(until: begin)
            watch?.record(in: recorders[0])
            let before = await measured.spending()
            let steal = Machine.stolen()
            try await group.waitForAll()
            return (before, steal)
        }
        let elapsed: Duration =
            switch limit {
            case .time(let time): time
            case .rounds: ContinuousClock.now - begin
            }
        watch?.record(in: nil)
        let after = await measured.spending()
        var notes = BenchRecorder.Notes(operations: mode.operations.count)
        for recorder in recorders { notes.add(recorder.notes) }
        return BenchResult(
            seconds: elapsed.inSeconds, notes: notes,
            costs: BenchCosts(from: before, to: after, count: notes.count, commands: mode.commands(batch: batch)),
            stolen: Machine.stolen().share(since: steal))
    }

    /// Rounds that begin before `begin` are the warm-up. With a limit of time, rounds that end after it don't count either.
    private func loop(
        _ round: BenchRound, _ begin: UInt64, _ taken: RoundCounter, _ recorder: BenchRecorder
    ) async throws {
        var random = SplitMix64(seed: .random(in: 0 ... .max))
        var done = BenchRound.Done()
        let end: UInt64 = if case .time(let time) = limit { begin + time.wholeNanoseconds } else { .max }
        while true {
            let counts = done.last >= begin
            if counts, case .rounds(let count) = limit, taken.take() >= count { return }
            try await round.run(&random, &done)
            if done.last > end { return }
            if counts { recorder.note(done) }
        }
    }
}

/// Counts the rounds that were started, if their number is limited.
private final class RoundCounter: Sendable {
    private let next = Atomic(0)

    func take() -> Int {
        next.wrappingAdd(1, ordering: .relaxed).oldValue
    }
}
