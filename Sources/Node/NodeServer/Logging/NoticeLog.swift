import BoardRules
import Consensus
import Logging
import NodeEngine
import WireFormat

/// Writes the engine's notices to the node's log, for operators. `Docs/LogLines.md` explains each line.
struct NoticeLog {
    let logger: Logger

    func write(_ notice: Notice) {
        switch notice {
        case .leader(let leader?, let term, let reason):
            logger.info(
                "leader known", metadata: [LogKey.leader: "\(leader)", LogKey.term: "\(term)", LogKey.change: "\(reason.name)"])
        case .leader(nil, let term, let reason):
            logger.info("no leader known", metadata: [LogKey.term: "\(term)", LogKey.change: "\(reason.name)"])
        case .format(let format): logger.info("the cluster has a new format", metadata: [LogKey.format: "\(format)"])
        case .notServing(let format, let reason):
            logger.warning(
                "not serving clients: the format is too old", metadata: [LogKey.format: "\(format)", LogKey.reason: "\(reason)"])
        // The node exits with a line of its own.
        case .tooOldToLead: break
        case .members(let new):
            let lists = [
                LogKey.voters: new.voters, LogKey.learners: new.learners.map(\.id),
                LogKey.leaving: new.leaving + new.oldVoters.filter { !new.voters.contains($0) },
            ]
            logger.info("members committed", metadata: lists.filter { !$1.isEmpty }.mapValues(Self.text))
        case .unlisted(let nodes):
            logger.warning(
                "the cluster file lacks members: add them and send SIGHUP", metadata: [LogKey.peers: Self.text(nodes)])
        case .fetchesSnapshot(let index, let peer):
            logger.info("fetching a snapshot", metadata: [LogKey.snapshot: "\(index)", LogKey.peer: "\(peer)"])
        case .blocksMissing(0): logger.info("all corrupt log blocks are repaired")
        case .blocksMissing(let count):
            logger.error(
                "found corrupt log blocks: fetching them from peers", metadata: [LogKey.missing: "\(count)"])
        case .blockCombined(let index, let succeeded):
            logger.log(
                level: succeeded ? .info : .error,
                succeeded
                    ? "reconstructed a block that was corrupt on every node"
                    : "a block is corrupt on every node and can't be reconstructed from the copies",
                metadata: [LogKey.index: "\(index)"])
        case .snapshotUnreadable(let index, let reason):
            logger.error(
                "a new snapshot is unreadable, so the log can't be compacted: install a fixed version before the disk fills up",
                metadata: [LogKey.snapshot: "\(index)", LogKey.reason: "\(reason)"])
        case .snapshotRepaired(let index):
            logger.info("the corrupt snapshot is repaired", metadata: [LogKey.snapshot: "\(index)"])
        case .snapshotLost(let index):
            logger.error(
                "no peer has a copy of the corrupt snapshot: a new snapshot will replace it",
                metadata: [LogKey.snapshot: "\(index)"])
        case .headroom(let headroom): write(headroom)
        case .archive(let part, let change): write(change, [LogKey.archivePart: "\(part.name)"])
        case .details(let change): write(change)
        case .snapshotSkipped(let index):
            logger.warning(
                "skipped a snapshot: the archive is not synced, so the log is kept", metadata: [LogKey.snapshot: "\(index)"])
        case .readOnly(true, let headroom):
            logger.warning(
                "refusing posts: the cluster's disks are low on space", metadata: [LogKey.headroom: "\(headroom.description)"])
        case .readOnly(false, _): logger.info("accepting posts again: disk space recovered, or this node is no longer the leader")
        case .memoryIsShort(let isShort, let used, let limit):
            let metadata: Logger.Metadata = [LogKey.memoryUsed: "\(used)", LogKey.memoryLimit: "\(limit)"]
            if isShort {
                logger.warning(
                    "refusing posts: jobs use nearly all of the memory reserved for them", metadata: metadata)
            } else {
                logger.info("accepting posts again: memory recovered, or this node is no longer the leader", metadata: metadata)
            }
        case .installedSnapshot(let index):
            logger.info("installed a fetched snapshot", metadata: [LogKey.snapshot: "\(index)"])
        case .logTimeAhead(let milliseconds):
            logger.warning(
                "log time is over a day ahead and has slowed down: wait for the clocks, or restore a backup with --log-time now",
                metadata: [LogKey.milliseconds: "\(milliseconds)"])
        case .scheduleStuck(let board, let name, let reason):
            logger.error(
                "a schedule can't run on this leader",
                metadata: [LogKey.board: "\(board)", LogKey.schedule: "\(name)", LogKey.reason: "\(reason)"])
        case .snapshotsDiffer(let peer, let index):
            logger.error(
                "snapshots differ at the same entry, and no majority shows which node is right",
                metadata: [LogKey.peer: "\(peer)", LogKey.snapshot: "\(index)"])
        case .health(let node, let sickness?):
            logger.warning("a node is sick", metadata: [LogKey.peer: "\(node)", LogKey.reason: "\(sickness.name)"])
        case .health(let node, nil): logger.info("a node is no longer sick", metadata: [LogKey.peer: "\(node)"])
        case .datagrams(let peer, let from, let to):
            let metadata: Logger.Metadata = [
                LogKey.peer: "\(peer)", LogKey.datagramsFrom: "\(from)", LogKey.datagramsTo: "\(to)",
            ]
            if from, to {
                logger.info("datagrams are arriving again", metadata: metadata)
            } else {
                logger.warning("datagrams from a peer are being lost: using TCP only", metadata: metadata)
            }
        }
    }

    private static func text(_ nodes: [NodeID]) -> Logger.MetadataValue { "\(nodes.map(\.description).joined(separator: ","))" }

    private func write(_ change: Notice.ArchiveChange, _ part: Logger.Metadata) {
        func counting(_ count: UInt64) -> Logger.Metadata { part.merging([LogKey.positions: "\(count)"]) { $1 } }
        switch change {
        case .lost(let count): logger.error("no member has a part of the archive: it is lost", metadata: counting(count))
        case .missing(0): logger.info("this node's archive is complete", metadata: part)
        case .missing(let count): logger.info("copying a part of the archive from peers", metadata: counting(count))
        case .ownShortage:
            logger.warning("the disk is nearly full: it has no room to spare for the archive", metadata: part)
        case .clusterShortage:
            logger.warning("all reachable disks are nearly full: posts will be refused to keep the archive", metadata: part)
        case .backlog(true): logger.warning("the disk is behind with the archive", metadata: part)
        case .backlog(false): logger.info("the disk has caught up with the archive", metadata: part)
        case .refusesWrites(true):
            logger.warning("too many disks are behind with the archive: posts and consumes wait", metadata: part)
        case .refusesWrites(false): logger.info("posts and consumes no longer wait for the archive", metadata: part)
        case .overflow:
            logger.error(
                "only the log has a part of the archive: restart this node when its disk works", metadata: part)
        // The node logs when it copies them.
        case .skipped: break
        }
    }

    private func write(_ change: Notice.DetailsChange) {
        switch change {
        case .damaged(let reason): logger.error("found damaged details", metadata: [LogKey.reason: "\(reason)"])
        case .missing(0): logger.info("this node has the details of all jobs")
        case .missing(let count): logger.info("copying details from peers", metadata: [LogKey.missing: "\(count)"])
        case .lost(let count):
            logger.error("no reachable member has the details of some jobs: they are held", metadata: [LogKey.count: "\(count)"])
        case .refusal(.limit): logger.warning("refusing large posts: details use nearly all of backlog_bytes")
        case .refusal(.disk): logger.warning("refusing large posts: too many disks are nearly full")
        case .refusal(.nothing): logger.info("accepting large posts again, or this node is no longer the leader")
        }
    }

    private func write(_ headroom: DiskHeadroom) {
        let metadata: Logger.Metadata = [LogKey.headroom: "\(headroom.description)"]
        switch headroom {
        case .ample: logger.info("the disk has space again", metadata: metadata)
        case .low: logger.warning("the disk is nearly full: no space for another spare segment", metadata: metadata)
        case .reserve: logger.warning("the disk is full: the reserve is kept for claims and consumes", metadata: metadata)
        case .exhausted:
            logger.error("the disk is full and its reserve is used up: writes are waiting for space", metadata: metadata)
        }
    }
}
