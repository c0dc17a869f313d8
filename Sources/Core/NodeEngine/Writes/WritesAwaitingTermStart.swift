import BoardRules
import WireFormat

/// Writes that await the first committed entry of a new leader's term, limited in number and in encoded bytes.
struct WritesAwaitingTermStart: Sendable {
    private var writes: [Write] = []
    private(set) var byteCount = 0
    /// The requests that were not cancelled. Only looked up, never walked.
    private var clients: Set<ClientReference> = []

    var isEmpty: Bool { writes.isEmpty }
    var count: Int { writes.count }

    /// False if a limit is exceeded. A write with the number of an open request is dropped.
    mutating func add(_ write: Write, maxCount: Int, maxBytes: Int) -> Bool {
        guard writes.count < maxCount else { return false }
        var size = ByteWriter()
        CommandCodec.append(write.call, to: &size)
        guard byteCount + size.count <= maxBytes else { return false }
        guard clients.insert(write.client).inserted else { return true }
        byteCount += size.count
        writes.append(write)
        return true
    }

    mutating func cancel(_ client: ClientReference) { clients.remove(client) }

    /// In the order of arrival, without those that were cancelled.
    mutating func removeAll() -> [Write] {
        defer { self = WritesAwaitingTermStart() }
        return writes.filter { clients.contains($0.client) }
    }
}
