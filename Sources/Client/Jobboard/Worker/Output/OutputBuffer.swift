import BoardRules
import DequeModule

/// What a run has emitted and not sent yet. It leaves out the values that earlier runs have made final, and forms the batches.
struct OutputBuffer: Sendable {
    private static let limits = BoardLimits()

    private let claim: ClaimCredential
    private var values: Deque<EmitRequest.Value> = []
    private var bytes = 0
    /// The number of values that have left the buffer, in a batch or for lack of room.
    private(set) var taken: UInt64 = 0
    /// For each topic, how many values outside steps are still to be skipped.
    private var skips: [String: Int] = [:]
    /// For each topic, the values outside steps that earlier runs have made final or that have left the buffer.
    private var counts: [String: Int] = [:]
    /// The most that `counts` can take as JSON.
    private(set) var countsBytes = 2
    private var hasNewCounts = false
    /// The number of values after which a batch must say that they are final.
    private var finalAfter: UInt64?

    init(_ claim: ClaimCredential, steps: some BidirectionalCollection<JobStep>) {
        self.claim = claim
        let mark = steps.last { $0.name.utf8.starts(with: JobStep.emittedPrefix.utf8) }
        let marked = mark.flatMap { try? $0.value(as: [String: UInt32].self) } ?? [:]
        counts = marked.mapValues(Int.init)
        countsBytes += counts.keys.reduce(0) { $0 + Self.bytes(ofCountOf: $1) }
        skips = counts
    }

    /// The number of all values so far, without the skipped ones.
    var total: UInt64 { taken + UInt64(values.count) }

    private static func bytes(ofCountOf topic: String) -> Int {
        ((try? JSONCoding.encode(topic, what: "a topic"))?.count ?? 0) + 12
    }

    /// Refuses what the cluster would refuse, since that would lose the whole batch.
    static func check(_ topic: String, json: [UInt8]) throws(JobboardError) {
        if let problem = Replay.problem(withName: topic, "a topic") { throw JobboardError(.invalidArgument, problem) }
        guard topic.utf8.first != UInt8(ascii: "$") else {
            throw JobboardError(.invalidArgument, "topics that begin with $ are reserved")
        }
        guard json.count <= limits.outputValueBytes else {
            throw JobboardError(
                .tooLarge, "the value on topic '\(topic)' has \(json.count) bytes; the limit is \(limits.outputValueBytes)")
        }
        guard JSONSyntax.isValid(json) else {
            throw JobboardError(
                .invalidArgument, "the value on topic '\(topic)' must be JSON, nested at most \(JSONSyntax.maxDepth) deep")
        }
    }

    mutating func append(_ value: EmitRequest.Value) throws(JobboardError) {
        if let topic = value.countedTopic {
            if counts[topic] == nil { try addCount(of: topic) }
            if let left = skips[topic], left > 0 {
                skips[topic] = left - 1
                return
            }
        }
        values.append(value)
        bytes += value.byteCount
        while bytes > Self.limits.jobOutputBytes { _ = takeFirst() }
    }

    private mutating func addCount(of topic: String) throws(JobboardError) {
        let needed = countsBytes + Self.bytes(ofCountOf: topic)
        guard needed <= Self.limits.outputCountsBytes else {
            throw JobboardError(.tooLarge, "the job emits on too many topics outside steps; use fewer, or emit inside a step")
        }
        countsBytes = needed
        counts[topic] = 0
    }

    /// Makes the values outside steps final, and starts to count again.
    mutating func finish() {
        guard !counts.isEmpty else { return }
        finalAfter = total
        skips = [:]
        counts = [:]
        countsBytes = 2
    }

    var isFinishing: Bool { finalAfter != nil }

    /// Nil if there is nothing to send.
    mutating func nextBatch() -> EmitRequest? {
        var batch = EmitRequest(claim, first: taken, values: [])
        var room = Self.limits.emitBytes
        while let size = values.first?.byteCount, size <= room, batch.values.count < Self.limits.emitValues,
            taken < finalAfter ?? .max
        {
            room -= size
            batch.values.append(takeFirst())
        }
        batch.isFinal = taken >= finalAfter ?? .max
        guard batch.isFinal || !batch.values.isEmpty else { return nil }
        if batch.isFinal { finalAfter = nil }
        if hasNewCounts { batch.counts = try? JSONCoding.encode(counts, what: "the counts") }
        hasNewCounts = false
        return batch
    }

    private mutating func takeFirst() -> EmitRequest.Value {
        let value = values.removeFirst()
        bytes -= value.byteCount
        taken += 1
        if let topic = value.countedTopic, taken > finalAfter ?? 0 {
            counts[topic, default: 0] += 1
            hasNewCounts = true
        }
        return value
    }
}

extension OutputBuffer {
    /// What an empty buffer knows.
    struct Tally: Sendable, Codable {
        let taken: UInt64
        let skips: [String: Int]
        let counts: [String: Int]
        let countsBytes: Int
    }

    var tally: Tally {
        get { Tally(taken: taken, skips: skips, counts: counts, countsBytes: countsBytes) }
        set {
            taken = newValue.taken
            skips = newValue.skips
            counts = newValue.counts
            countsBytes = newValue.countsBytes
        }
    }
}

extension EmitRequest.Value {
    /// Nil unless a replay would emit the value again.
    fileprivate var countedTopic: String? { step == nil && topic != OutputEntry.logTopic ? topic : nil }
}
