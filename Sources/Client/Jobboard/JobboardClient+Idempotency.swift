extension JobboardClient {
    /// This client under an idempotency key: your name for one request, which then has one effect however often you make it.
    ///
    /// ```swift
    /// let posted = try await client.withIdempotencyKey("order-4711").post("invoice", details: order)
    /// ```
    ///
    /// It does not matter from which process the request is repeated, through which node, or whether the cluster has another
    /// leader by then. The answer has the same jobs, fences and outcome as the first time. If the first request is still
    /// pending, the second one waits for it. If it asks for something else, it is refused with `idempotency_key_reused`; ids
    /// that the library has chosen for new jobs make no difference.
    ///
    /// Each kind of write has its own keys, so a job can be posted and later claimed under the same one. Reads ignore the key.
    /// The cluster keeps a key for a day, and under the heaviest load for 15 minutes. A request that is refused and a claim
    /// that finds no job don't use it up.
    ///
    /// If a task is cancelled while it claims, the jobs are not given back: claim again under the same key to get them.
    /// A claim for a session can be repeated for that session only; for another one it is refused with `idempotency_key_reused`.
    ///
    /// The returned client shares the connection of this one. To shut down either shuts down both.
    /// - Parameter key: 1 to 128 printable ASCII characters. Writes under any other key are refused with `invalid_argument`.
    public func withIdempotencyKey(_ key: String) -> JobboardClient {
        JobboardClient(sharing: self, idempotencyKey: key)
    }
}
