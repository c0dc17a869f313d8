import Consensus

package struct EventLogOptions: Sendable {
    /// The size of a segment file; a multiple of 4096, from 8 KiB to 1 GiB. No entry may be larger.
    package let segmentBytes: UInt64
    /// The number of released segment files that are kept as spares for reuse; further ones are removed.
    package let maxSpares: Int
    /// The number of spares that should be ready. While the disk is too full to replace a used one, `headroom` is at most
    /// `reserve`.
    package let readySpares: Int

    package init(segmentBytes: UInt64 = 64 << 20, maxSpares: Int = 2, readySpares: Int = 1) {
        invariant(
            segmentBytes % pageBytes == 0 && (8 << 10...1 << 30).contains(segmentBytes), "segments of \(segmentBytes) bytes")
        invariant(maxSpares >= 0 && readySpares >= 0, "a negative number of spare segments")
        self.segmentBytes = segmentBytes
        self.maxSpares = maxSpares
        self.readySpares = readySpares
    }
}

/// The owner of a data folder; fixed when the folder is created.
package struct LogIdentity: Sendable, Equatable, CustomStringConvertible {
    /// The cluster's name, at most 255 bytes of UTF-8.
    package var cluster: String
    package var node: UInt64

    package init(cluster: String, node: UInt64) {
        self.cluster = cluster
        self.node = node
    }

    package var description: String { "node \(node) of cluster \"\(cluster)\"" }
}
