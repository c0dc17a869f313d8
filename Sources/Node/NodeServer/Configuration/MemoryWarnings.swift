import Logging

/// Warns of a memory limit that a starting node can't keep. The node starts anyway, since it may have run like this for long.
struct MemoryWarnings: Sendable {
    /// The node's limit for its state; 0 for none.
    let limit: UInt64
    let system: MemoryLimit.Found?
    let logger: Logger

    func checkLimit() {
        guard let system, limit > system.bytes / 2 else { return }
        logger.warning(
            "memory_bytes is more than half of the memory that the system allows: lower it, or a large backlog may stop the node",
            metadata: [
                LogKey.memoryLimit: "\(limit)", LogKey.memoryAllowed: "\(system.bytes)", LogKey.memorySource: "\(system.source)",
            ])
    }

    /// While the log is replayed, since the system may end the process before that is done.
    func loadsTooMuch(_ bytes: Int) {
        logger.warning("the log holds more jobs than memory_bytes allows: loading them anyway", metadata: sizes(bytes))
    }

    func check(loaded bytes: Int) {
        guard limit > 0, bytes > limit else { return }
        logger.warning(
            "the jobs take more memory than memory_bytes allows: give the node more memory, or drain the backlog",
            metadata: sizes(bytes))
    }

    private func sizes(_ bytes: Int) -> Logger.Metadata {
        var metadata: Logger.Metadata = [LogKey.memoryUsed: "\(bytes)", LogKey.memoryLimit: "\(limit)"]
        if let system { metadata[LogKey.memoryAllowed] = "\(system.bytes)" }
        return metadata
    }
}
