import BoardRules
import Jobboard
import Synchronization

/// Watchers of the board. They measure the time from the start of a post until its event arrives.
final class BenchWatch: Sendable {
    private struct State {
        var postings: [JobID: (at: ContinuousClock.Instant, left: Int)] = [:]
        /// Set while a measurement is running.
        var recorder: BenchRecorder?
    }

    private let watchers: Int
    /// The offset of the operation "told" among the mode's operations.
    private let operation: Int
    private let state = Mutex(State())

    init(watchers: Int, operation: Int) {
        self.watchers = watchers
        self.operation = operation
    }

    func posting(_ job: JobID) {
        state.withLock { $0.postings[job] = (.now, watchers) }
    }

    func record(in recorder: BenchRecorder?) {
        state.withLock { $0.recorder = recorder }
    }

    /// Runs one watcher until the task is cancelled.
    func run(_ client: JobboardClient) async throws {
        for try await event in client.watch() where event.kind == .posted { if let job = event.job { told(job) } }
    }

    private func told(_ job: JobID) {
        let now = ContinuousClock.now
        let (recorder, start) = state.withLock { state -> (BenchRecorder?, ContinuousClock.Instant?) in
            guard let posting = state.postings[job] else { return (nil, nil) }
            state.postings[job] = posting.left > 1 ? (posting.at, posting.left - 1) : nil
            return (state.recorder, posting.at)
        }
        guard let recorder, let start else { return }
        recorder.note(BenchRound.Done(count: 0, times: [(operation, (now - start).wholeNanoseconds)]))
    }
}
