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
            "this node's log is lost or was never created: recovering from peers",
            metadata: [LogKey.reason: "\(state.reason)"])
    }

    /// To be called at each tick.
    mutating func report(_ repair: FolderRepair) {
        if let scarcity = repair.scarcity, scarcityMessages.take() != nil {
            logger.warning(
                "repair is waiting: descriptors or memory are low", metadata: [LogKey.reason: "\(scarcity)"])
        }
        if repair.headroom != headroom {
            headroom = repair.headroom
            logger.log(
                level: headroom.isShort ? .error : .info,
                headroom.isShort
                    ? "the disk is full: repair is waiting for space" : "the disk has space again: repair continues",
                metadata: [LogKey.headroom: "\(headroom.description)"])
        }
        let now = DispatchTime.now().uptimeNanoseconds
        guard now - reportedAt > Self.pause else { return }
        reportedAt = now
        report(repair.state)
    }

    private func report(_ state: NodeRepair) {
        let waits = state.awaitedPeers.map { "\($0)" }.joined(separator: ",")
        guard !state.isOutside else { return logger.info("waiting to be added with 'jobboard members add' or 'replace'") }
        guard !state.isUnexplained else {
            return logger.info("waiting for all nodes before bootstrapping the cluster", metadata: [LogKey.waitsFor: "\(waits)"])
        }
        guard state.wayOut == nil else {
            return logger.error(
                "too many data folders are lost or old: stop all nodes, save the rest with 'jobboard backup --data', and restore",
                metadata: [LogKey.waitsFor: "\(waits)"])
        }
        logger.info(
            "still damaged",
            metadata: [
                LogKey.missing: "\(state.missingCount)", LogKey.unobtainable: "\(state.unobtainableCount)",
                LogKey.waitsFor: "\(waits)",
            ])
    }
}
