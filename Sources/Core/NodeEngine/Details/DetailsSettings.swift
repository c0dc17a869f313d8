/// How a node keeps large details. See `Docs/Design/Backlog.md`.
package struct DetailsSettings: Sendable {
    /// The newest details stay in memory, up to this many bytes.
    package var cacheBytes = 32 << 20
    /// If more bytes than this wait to be written, a leader refuses further large details. At twice as many, a follower stops
    /// taking entries.
    package var unwrittenBytes = Budget.unwrittenDetails.limit
    /// If more bytes than this wait to be read, claims and reads are refused. At most half as many are read at a time.
    package var unreadBytes = Budget.unreadDetails.limit
    /// How many bytes are fetched from a peer, or written, at a time.
    package var batchBytes = 1 << 20
    package var fileBytes = 64 << 20
    /// The files are compacted once their size exceeds 1.5 times their live records plus this many bytes.
    package var slackBytes: UInt64 = 128 << 20
    /// The least number of bytes that are scrubbed each millisecond.
    package var scrubRate: UInt64 = 1 << 10
    /// `backlog_bytes`; 0 for no limit.
    package var limit: UInt64 = 0
    /// Whether large details count against the memory limit, as they did before format 6.
    package var countAsMemory = false

    package init() {}
}
