import BoardRules
import Consensus

/// How much the log has grown since the last snapshot mark, and how much of that a snapshot would only copy.
struct LogGrowth: Sendable {
    private(set) var bytes: UInt64 = 0
    private(set) var entries: UInt64 = 0
    /// The part of `bytes` that is posts which have enlarged the backlog.
    private(set) var backlogBytes: UInt64 = 0
    /// The accounted size of all jobs: at the mark, now, and the largest since.
    let firstJobBytes: Int
    private(set) var jobBytes: (now: Int, peak: Int)
    /// By how much entries with purges have shrunk a large backlog.
    private(set) var purgedBytes = 0

    init(jobBytes: Int) {
        firstJobBytes = jobBytes
        self.jobBytes = (jobBytes, jobBytes)
    }

    /// Counts an applied entry. `jobBytes`: the size of all jobs after it.
    mutating func add(_ entry: Entry, events: [JobEvent], jobBytes: Int, _ backlog: EngineSettings.Backlog) {
        let block = entry.block.count
        let rise = jobBytes - self.jobBytes.peak
        bytes += UInt64(block)
        entries += 1
        if self.jobBytes.peak >= backlog.bytes, jobBytes < self.jobBytes.now,
            events.indices.contains(where: { events[$0].kind == .purged })
        {
            purgedBytes += self.jobBytes.now - jobBytes
        }
        self.jobBytes = (jobBytes, max(jobBytes, self.jobBytes.peak))
        guard rise > 0, block >= backlog.minBlockBytes, !events.isEmpty else { return }
        let posts = events.indices.count { events[$0].kind == .posted }
        backlogBytes += UInt64(min(rise, block * posts / events.count))
    }
}
