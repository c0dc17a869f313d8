package import BoardRules

/// The `OutputBuffer` of a script's run. Each `jobboard emit` is a process of its own, so it goes on from what the last one has
/// saved.
package struct ScriptOutput: Sendable {
    private var buffer: OutputBuffer

    /// - Parameter saved: empty if nothing was emitted so far.
    package init(_ claim: ClaimCredential, saved: [UInt8]) {
        buffer = OutputBuffer(claim, steps: [])
        if let tally = try? JSONCoding.decode(OutputBuffer.Tally.self, from: saved, what: "") { buffer.tally = tally }
    }

    /// At the start of a run; nil if no earlier run has emitted anything that this one must skip.
    package init?(_ claim: ClaimCredential, steps: StepList) {
        buffer = OutputBuffer(claim, steps: steps)
        if buffer.tally.skips.isEmpty { return nil }
    }

    /// Only after `takeBatches`, since it leaves out the values.
    package var saved: [UInt8] { (try? JSONCoding.encode(buffer.tally, what: "")) ?? [] }

    package static func check(topic: String) throws(JobboardError) { try OutputBuffer.check(topic, json: Array("null".utf8)) }

    package mutating func emit(_ topic: String, json: [UInt8], step: String?) throws(JobboardError) {
        try OutputBuffer.check(topic, json: json)
        try buffer.append(EmitRequest.Value(topic, json: json, step: step))
    }

    package mutating func log(_ line: JobLogLine, step: String?) throws(JobboardError) {
        try buffer.append(EmitRequest.Value(OutputEntry.logTopic, json: line.json, step: step))
    }

    /// Whether the job has emitted outside steps since its last checkpoint.
    package var hasCounts: Bool { !buffer.tally.counts.isEmpty }

    /// Makes the values outside steps final.
    package mutating func finish() { buffer.finish() }

    package mutating func takeBatches() -> [EmitRequest] {
        var batches: [EmitRequest] = []
        while let batch = buffer.nextBatch() { batches.append(batch) }
        return batches
    }
}
