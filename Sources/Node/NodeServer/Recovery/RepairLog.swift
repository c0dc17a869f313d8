import Consensus
import Dispatch
import Logging
import NodeStorage

/// Writes the log lines about a repair: at once what has changed, and every 5 s how far it is.
struct RepairLog {
    private static let pause: UInt64 = 5_000_000_000

    private let logger: Logger
    private var reportedAt = DispatchTime.now().uptimeNanoseconds
    private var headroom = DiskHeadroom.ample
    private var scarcityMessages = LineLimit(atOnce: 1)
    private var wasUnexplained: Bool

    init(_ repair: FolderRepair, logger: Logger) {
        self.logger = logger
        wasUnexplained = repair.state.isUnexplained
    }

    /// To be called after each step of the repair.
    mutating func stepped(_ state: NodeRepair) {
        guard wasUnexplained, !state.isUnexplained else { return }
        wasUnexplained = false
        logger.warning(
            "this node has lost its log, or never had it: asking the other nodes",
            metadata: [LogKey.reason: "\(state.reason)"])
    }

    /// To be called at each tick.
    mutating func report(_ repair: FolderRepair) {
        if let scarcity = repair.scarcity, scarcityMessages.take() != nil {
            logger.warning(
                "the repair waits: descriptors or memory are short", metadata: [LogKey.reason: "\(scarcity)"])
        }
        if repair.headroom != headroom {
            headroom = repair.headroom
            logger.log(
                level: headroom.isShort ? .error : .info,
                headroom.isShort
                    ? "the disk is full: the repair waits for space" : "the disk has space again: the repair continues",
                metadata: [LogKey.headroom: "\(headroom.description)"])
        }
        let now = DispatchTime.now().uptimeNanoseconds
        guard now - reportedAt > Self.pause else { return }
        reportedAt = now
        report(repair.state)
    }

    private func report(_ state: NodeRepair) {
        let waits = state.awaitedPeers.map { "\($0)" }.joined(separator: ",")
        guard !state.isUnexplained else {
            return logger.info("a cluster begins when all its nodes are there", metadata: [LogKey.waitsFor: "\(waits)"])
        }
        if let wayOut = state.wayOut { return logger.error("\(wayOut)", metadata: [LogKey.waitsFor: "\(waits)"]) }
        logger.info(
            "still damaged",
            metadata: [
                LogKey.missing: "\(state.missingCount)", LogKey.unobtainable: "\(state.unobtainableCount)",
                LogKey.waitsFor: "\(waits)",
            ])
    }
}
