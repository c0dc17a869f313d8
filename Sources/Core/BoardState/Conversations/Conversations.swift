/// The output of all jobs, and the requests to them. Each has a budget of its own. See `Docs/Design/Conversations.md`.
struct Conversations: Sendable {
    private struct Asked: Sendable, Comparable {
        let job: JobID
        let key: RequestKey

        static func < (left: Asked, right: Asked) -> Bool { (left.job, left.key) < (right.job, right.key) }
    }

    var counters = OutputCounters()
    /// By the job's posting position.
    private(set) var outputs = SplitDictionary<UInt64, JobOutput>()
    /// The posting positions of the complete jobs among them.
    private var ended = SplitDictionary<JobKey, UInt64>()
    private var outputShares = BoardShares<UInt64>()
    private(set) var requests = SplitDictionary<RequestKey, KeptRequest>()
    private var requestsByJob = SortedPages<Asked>()
    private var answerShares = BoardShares<RequestKey>()
    /// What belongs to unfinished jobs and can't be given up, so that it counts against the memory limit.
    private(set) var ownBytes = 0

    /// What the current block has changed, for the node to wake those who wait. Not part of the replicated state.
    var newOutput: [JobKey] = []
    var newAnswers: [RequestKey] = []

    var outputBytes: Int { outputShares.bytes }
    var answerBytes: Int { answerShares.bytes }

    mutating func nextPosition() -> UInt64 {
        counters.last += 1
        return counters.last
    }

    // MARK: Output

    func output(ofEnded job: JobKey) -> JobOutput? { ended[job].flatMap { outputs[$0] } }

    /// Removes a job's output, so that it can be changed without a copy.
    mutating func takeOutput(at position: UInt64) -> JobOutput? {
        guard let output = outputs.removeValue(forKey: position) else { return nil }
        count(output, -1)
        if output.endedOn != nil { ended[output.job.key] = nil }
        return output
    }

    mutating func insert(_ output: consuming JobOutput) {
        if output.endedOn != nil {
            // The id was used before, by a job that no one can ask for any more.
            if let earlier = ended[output.job.key] { _ = takeOutput(at: earlier) }
            ended[output.job.key] = output.job.position
        }
        count(output, 1)
        let position = output.job.position
        outputs[position] = output
    }

    private mutating func count(_ output: JobOutput, _ sign: Int) {
        ownBytes += sign * output.ownBytes
        guard output.sharedBytes > 0 else { return }
        outputShares.list(output.job.position, stamp: output.stamp, bytes: output.sharedBytes, on: output.job.board, sign)
    }

    mutating func trimOutput(to most: Int) {
        while outputBytes > most, let position = outputShares.loser {
            let excess = outputBytes - most
            guard var output = takeOutput(at: position) else { fatalError("the output of the job at \(position) is missing") }
            if let time = output.endedOn, excess >= output.entries.bytes {
                counters.droppedThrough = max(counters.droppedThrough, output.stamp)
                counters.droppedJobsEndedBy = max(counters.droppedJobsEndedBy, time)
                continue
            }
            output.trim(to: max(0, output.entries.bytes - excess))
            insert(output)
        }
    }

    // MARK: Requests

    mutating func takeRequest(_ key: RequestKey) -> KeptRequest? {
        guard let request = requests.removeValue(forKey: key) else { return nil }
        requestsByJob.remove(Asked(job: request.job.id, key: key))
        count(request, -1)
        return request
    }

    mutating func insert(_ request: KeptRequest) {
        requests[request.key] = request
        requestsByJob.insert(Asked(job: request.job.id, key: request.key))
        count(request, 1)
    }

    private mutating func count(_ request: KeptRequest, _ sign: Int) {
        if request.state == .pending {
            ownBytes += sign * request.bytes
        } else {
            answerShares.list(request.key, stamp: request.stamp, bytes: request.bytes, on: request.job.board, sign)
        }
    }

    mutating func trimAnswers(to most: Int) {
        while answerBytes > most, let key = answerShares.loser { _ = takeRequest(key) }
    }

    // MARK: Deleting

    /// Deletes what is kept of the job's runs that were posted before a position.
    mutating func delete(_ job: JobKey, before position: UInt64) {
        if let last = ended[job], last < position { _ = takeOutput(at: last) }
        let start = requestsByJob.location(after: Asked(job: job.id, key: RequestKey(board: job.board, id: "")))
        let keys = requestsByJob.elements(from: start).prefix { $0.job == job.id && $0.key.board == job.board }.map(\.key)
        for key in keys where requests[key]?.job.position ?? .max < position {
            _ = takeRequest(key)
            newAnswers.append(key)
        }
    }
}

/// The numbers that all jobs' output has in common.
package struct OutputCounters: Sendable, Equatable {
    /// The last position that was given.
    package var last: UInt64 = 0
    /// Of the complete jobs whose output has been given up altogether: the highest position, and the latest end.
    package var droppedThrough: UInt64 = 0
    package var droppedJobsEndedBy = JobTimestamp(milliseconds: 0)

    package init() {}
}
