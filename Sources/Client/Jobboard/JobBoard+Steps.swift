public import BoardRules

extension JobBoard {
    /// Sends a signal whose value is encoded as JSON, in at most 64 KiB. The job's oldest pending wait for that name takes it, or
    /// else its next one.
    /// - Throws: `not_found`; `unclaimable` if the job has ended; `quota_exceeded` if its inbox is full; `too_large`,
    ///   `unsupported`; `invalid_argument` if the value can't be encoded.
    @discardableResult
    public func signal(
        _ target: SignalTarget, _ name: String, value: some Encodable & Sendable, board: String? = nil, timeout: Duration? = nil
    ) async throws(JobboardError) -> Job {
        let json = try JSONCoding.encode(value, what: "the value of signal '\(name)'")
        return try await signal(target, name, json: json, board: board, timeout: timeout)
    }

    /// Sends a signal without a value.
    @discardableResult
    public func signal(_ target: SignalTarget, _ name: String) async throws(JobboardError) -> Job {
        try await signal(target, name, json: [], board: nil, timeout: nil)
    }

    /// All steps of a job, in the order in which they were recorded; see `stepsPage`.
    public func steps(of id: JobID, board: String? = nil) async throws(JobboardError) -> [JobStep] {
        var steps = [JobStep]()
        var next = Int?.some(0)
        while let offset = next {
            let page = try await stepsPage(of: id, from: offset, limit: 1000, board: board, timeout: nil)
            steps += page.steps
            next = page.next
        }
        return steps
    }
}
