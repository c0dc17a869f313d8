import BoardRules
public import Logging

/// Runs `body` with a new client and shuts the client down afterwards, also if `body` throws.
///
/// ```swift
/// let configuration = JobboardClient.Configuration(endpoints: [.hostname("jobs.internal")])
/// try await withJobboardClient(configuration) { client in
///     try await client.post("resize", details: Resize(file: "cat.png", width: 320))
/// }
/// ```
/// - Throws: `invalid_argument` if the configuration has no valid endpoint, and any error of `body`.
public func withJobboardClient<Result>(
    _ configuration: JobboardClient.Configuration, logger: Logger? = nil, _ body: (JobboardClient) async throws -> Result
) async throws -> Result {
    let client = try JobboardClient(configuration, logger: logger)
    do {
        let result = try await body(client)
        await client.shutdown()
        return result
    } catch {
        await client.shutdown()
        throw error
    }
}
