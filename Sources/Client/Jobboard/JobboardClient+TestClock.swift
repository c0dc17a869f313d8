package import BoardRules
import WireFormat

/// The clock of a node that was started with `--test-clock`.
extension JobboardClient {
    package func clockTime() async throws(JobboardError) -> JobTimestamp { try await askClock(0) }

    /// Moves the clock to the next timer before the target, unless a job has changed since the last call. Returns its time once
    /// the timers up to there have fired.
    package func advanceClock(toward target: JobTimestamp) async throws(JobboardError) -> JobTimestamp {
        _ = try await askClock(UInt64(clamping: target.milliseconds))
        return try await clockTime()
    }

    private func askClock(_ target: UInt64) async throws(JobboardError) -> JobTimestamp {
        let deadline = ContinuousClock.now + .seconds(30)
        while .now < deadline, !Task.isCancelled {
            let response = try await ask(.read(.maintenance(.advanceClock(toward: target)), fresh: false), timeout: nil)
                .response()
            if case .count(let time) = response { return JobTimestamp(milliseconds: Int64(clamping: time)) }
            try? await Task.sleep(for: .milliseconds(1))
        }
        throw JobboardError(.unavailable, "the node is still busy with timers that are due")
    }
}
