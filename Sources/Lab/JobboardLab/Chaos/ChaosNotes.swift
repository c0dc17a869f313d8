import CommandSupport
import Synchronization

/// Progress messages, counters and violations of a run. Shared by all its tasks.
final class ChaosNotes: Sendable {
    private static let maxFindings = 100

    enum Count: String, CaseIterable, Sendable {
        case kills
        case stops
        case restarts
        case cuts
        case diskFull = "full disks"
        case leftBehind = "nodes left behind"
        case endedForDisk = "nodes stopped by a full disk"
        case memberChanges = "changes of members"
        case disturbedChanges = "changes hit by another fault"
        case transfers = "leadership transfers"
        case backups = "backups verified"
        case clientDeaths = "clients that crashed"
        case concurrentCalls = "calls made at once"
        case resumes = "watches resumed"
        case compacted = "watches that hit compaction"
        case watched = "events watched"
        case archiveReads = "finished jobs read from disk"
        case largeJobs = "large jobs ended"
        case bursts = "bursts of large jobs"
        case largeReads = "large jobs read from disk"
        case promptPosts = "posts completed on time in calm periods"
    }

    private struct State {
        var counts: [Count: Int] = [:]
        var cuts: [CutShape: Int] = [:]
        var findings: [String] = []
    }

    let start = ContinuousClock.now
    private let toErrors: Bool
    private let state = Mutex(State())

    /// - Parameter toErrors: print to standard error, since standard output is for the JSON summary.
    init(toErrors: Bool) {
        self.toErrors = toErrors
    }

    func tell(_ text: String) {
        let time = Figures.fixed((ContinuousClock.now - start).inSeconds, 1)
        let line = String(repeating: " ", count: max(0, 6 - time.count)) + time + " s  " + text
        // Ignore write errors: the run must continue to clean up its processes even if its output is closed.
        _ = Console.write(Array((line + "\n").utf8), to: toErrors ? 2 : 1)
    }

    func count(_ what: Count, _ times: Int = 1) {
        state.withLock { $0.counts[what, default: 0] += times }
    }

    func count(_ shape: CutShape) {
        state.withLock { state in
            state.counts[.cuts, default: 0] += 1
            state.cuts[shape, default: 0] += 1
        }
    }

    /// Records a violation.
    func find(_ text: String) {
        let isNew = state.withLock { state in
            guard state.findings.count < Self.maxFindings, !state.findings.contains(text) else { return false }
            state.findings.append(text)
            return true
        }
        if isNew { tell("VIOLATION: \(text)") }
    }

    func times(_ what: Count) -> Int { state.withLock { $0.counts[what] ?? 0 } }

    var counts: [(Count, Int)] {
        state.withLock { state in Count.allCases.map { ($0, state.counts[$0] ?? 0) } }
    }

    var cuts: [(CutShape, Int)] {
        state.withLock { state in CutShape.allCases.map { ($0, state.cuts[$0] ?? 0) } }
    }

    var findings: [String] { state.withLock { $0.findings } }
}
