public import BoardRules

extension JobboardClient {
    /// Puts a job on a board. When this returns, the job is durable on a majority of the cluster's disks.
    ///
    /// The parameters are those of `NewJob`. To set its other fields, use the overload that takes `configure`.
    /// - Throws: `invalid_argument` if the details can't be encoded; `duplicate` if the id was posted before with other content;
    ///   `read_only` while the cluster is short of disk space or memory; `too_large`, `overloaded`.
    @discardableResult
    public func post(
        _ name: String, details: some Encodable & Sendable, id: JobID? = nil, priority: JobPriority = .normal,
        book: JobBook? = nil, key: String? = nil, notBefore: JobTimestamp? = nil, delay: Duration? = nil,
        expiresAfter: Duration? = nil, lease: Duration? = nil, maxFailures: Int? = nil, maxLostClaims: Int? = nil,
        tags: [String] = [], board: String? = nil, timeout: Duration? = nil
    ) async throws(JobboardError) -> PostedJob {
        let job = try NewJob(
            name, details: details, id: id, priority: priority, book: book, key: key, notBefore: notBefore, delay: delay,
            expiresAfter: expiresAfter, lease: lease, maxFailures: maxFailures, maxLostClaims: maxLostClaims, tags: tags)
        return try await post(job, board: board, timeout: timeout)
    }

    /// Puts a job on a board, after `configure` has set any of its fields.
    ///
    /// ```swift
    /// try await client.post("reindex", details: shop) { job in
    ///     job.key = "shop-7"
    ///     job.keyUntil = .claimed
    ///     job.onConflict = .replace
    /// }
    /// ```
    /// - Throws: the errors of the other `post` methods.
    @discardableResult
    public func post(
        _ name: String, details: some Encodable & Sendable, board: String? = nil, timeout: Duration? = nil,
        configure: (inout NewJob) -> Void
    ) async throws(JobboardError) -> PostedJob {
        var job = try NewJob(name, details: details)
        configure(&job)
        return try await post(job, board: board, timeout: timeout)
    }
}
