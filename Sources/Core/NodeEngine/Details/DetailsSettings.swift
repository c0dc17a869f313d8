/// How a node keeps large details. See `Docs/Design/Backlog.md`.
package struct DetailsSettings: Sendable {
    /// The newest details stay in memory, up to this length.
    package var cacheBytes = 32 << 20
    /// Beyond this much that waits for the disk, a leader refuses more. A follower takes no entries beyond twice as much.
    package var unwrittenBytes = Budget.unwrittenDetails.limit
    /// Beyond this much that waits to be read, claims and reads are refused. Half of it is read at a time.
    package var unreadBytes = Budget.unreadDetails.limit
    /// How much is fetched from a peer, or written, at a time.
    package var batchBytes = 1 << 20
    package var fileBytes = 64 << 20
    /// The files are compacted once they take this much more than one and a half times their live records.
    package var slackBytes: UInt64 = 128 << 20
    /// The least number of bytes that are scrubbed each millisecond.
    package var scrubRate: UInt64 = 1 << 10
    /// `backlog_bytes`; 0 for no limit.
    package var limit: UInt64 = 0
    /// Whether they count against the memory limit, as they did before format 6.
    package var countAsMemory = false

    package init() {}
}
