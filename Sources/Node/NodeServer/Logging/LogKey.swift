import Consensus
import BoardRules
import Logging
import NIOCore
import NodeEngine
import WireFormat

/// The keys of this module's structured logs.
enum LogKey {
    static let leader = "raft.leader"
    static let term = "raft.term"
    static let change = "raft.reason"
    static let peer = "peer.id"
    static let peers = "peer.ids"
    static let address = "net.address"
    static let reason = "error.reason"
    static let datagramsFrom = "datagrams.from"
    static let datagramsTo = "datagrams.to"
    static let node = "node"
    static let cluster = "cluster.name"
    static let format = "cluster.format"
    static let voters = "cluster.voters"
    static let learners = "cluster.learners"
    static let leaving = "cluster.leaving"
    static let entries = "log.entries"
    static let index = "log.index"
    static let base = "log.base"
    static let snapshot = "snapshot.index"
    static let milliseconds = "duration_ms"
    static let missing = "log.missing_blocks"
    static let unobtainable = "log.unobtainable_blocks"
    static let waitsFor = "peers.awaiting"
    static let headroom = "log.headroom"
    static let memoryUsed = "memory.used"
    static let memoryLimit = "memory.limit"
    static let commit = "log.commit"
    static let count = "count"
    static let suppressed = "suppressed"
    static let cut = "log.torn_bytes"
    static let folder = "log.folder"
    static let descriptors = "descriptors"
    static let port = "net.port"
    static let budget = "budget"
    static let principal = "principal"
    static let action = "action"
    static let board = "board"
    static let job = "job"
    static let schedule = "schedule"
    static let group = "group"
    static let jobName = "job.name"
    static let dryRun = "dry_run"
    static let bulk = "bulk"
}
