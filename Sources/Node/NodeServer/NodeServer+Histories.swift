import EventLog
import Logging

/// Keeps what the node knows of other histories in its data folder.
extension NodeServer {
    /// Throws if the node has learned that it is on the wrong side, in this run or an earlier one.
    func checkSide(of disk: any Disk) throws(NodeError) {
        var marker = context.histories.stop
        do {
            try marker?.set(on: disk)
            marker = try StopMarker.find(on: disk)
            context.histories.overrule(try StopMarker.overruledRivals(on: disk))
            context.histories.recall(HistoryNotes(names: try disk.list()))
        } catch {
            // Without a marker, opening the log reports the error, or waits until it has passed.
            if marker != nil { logger.error("can't record the stop in the data folder", metadata: [LogKey.reason: "\(error)"]) }
        }
        if let marker { throw NodeError(.usage, marker.text(node: own.id, folder: dataFolder)) }
    }

    /// An operator may have retired a generation while the node was running.
    func readNotes() async {
        await useNotes { [self] disk in context.histories.recall(HistoryNotes(names: try disk.list())) }
    }

    /// Runs until it is cancelled. Nothing is synced, since the next handshakes bring back a note that is lost.
    func writeNotes() async {
        for await notes in context.histories.changes.stream { await useNotes { try notes.write(to: $0) } }
    }

    private func useNotes(_ body: @escaping @Sendable (PosixDisk) throws -> Void) async {
        do {
            try await BlockingWork.run { [self] in try body(try PosixDisk(path: dataFolder, access: .selfChecking)) }
        } catch {
            logger.warning("can't update the notes about peers", metadata: [LogKey.reason: "\(error)"])
        }
    }
}
