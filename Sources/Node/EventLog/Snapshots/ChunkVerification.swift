import Dispatch
import Synchronization

/// Decompresses and hashes a chunk of a snapshot in the background.
final class ChunkVerification: Sendable {
    private static let queue = DispatchQueue(label: "jobboard.chunks")

    private let raw = Mutex<[UInt8]?>(nil)
    private let done = DispatchGroup()

    init(_ stored: [UInt8], of chunk: SnapshotContents.Chunk) {
        Self.queue.async(group: done) { [self] in
            let result = stored.withUnsafeBytes { SnapshotChunk.raw($0, chunk) }
            raw.withLock { $0 = result }
        }
    }

    /// See `SnapshotChunk.raw`.
    func wait() -> [UInt8]? {
        done.wait()
        return raw.withLock { $0 }
    }
}
