import BoardRules
import Primitives

extension NodeStatus: JSONObject {
    /// The schema leaves open what only operators' tools read.
    private static let open = Schemas.json
    private static let archiveNote = """
        For events and finished, each: how many positions are lost, unacknowledged, unavailable, under_replicated and missing \
        here; the lost_ranges; and whether this node is backlogged or holds_back_writes.
        """
    private static let memoryNote = """
        From the leader: what is refused (nothing, posts or work), the limit, the bytes used by each part, a summary and a remedy.
        """
    private static let backlogNote = """
        Large details on disk: their bytes, limit and file_bytes; how many are missing here or lost; the held_jobs; and from the \
        leader, why large posts are refused (nothing, limit or disk).
        """

    package static let jsonTable = JSONTable<Self>([
        .key("cluster") { $0.cluster },
        .key("node") { $0.node },
        .key("role") { $0.role.description },
        .key("leader") { $0.leader },
        .key("term") { $0.term },
        .key("last_index") { $0.lastIndex },
        .key("commit") { $0.commit },
        .key("applied") { $0.applied },
        .key("position") { $0.position },
        .key("raw_bytes") { $0.rawBytes },
        .key("stored_bytes") { $0.storedBytes },
        .key("disk_bytes") { $0.diskBytes },
        .key("syncs") { $0.syncs },
        .key("sync_p99_microseconds") { $0.syncP99Microseconds },
        .key("unclaimed") { $0.unclaimed },
        .key("claimed") { $0.claimed },
        .key("complete") { $0.complete },
        .key("trashed") { $0.trashed },
        .key("members", as: open) { $0.members },
        .key("snapshot_index") { $0.snapshotIndex },
        .key("snapshot_digest") { $0.snapshotDigest?.description },
        .key("headroom") { $0.headroom.description },
        .key("cluster_headroom") { $0.clusterHeadroom.description },
        .key("read_only") { $0.isReadOnly },
        .key("short_of_memory") { $0.isShortOfMemory },
        .key("repair", as: open) { $0.repair },
        .key("budgets") { JSONMap(members: $0.budgets.map { ($0.name, $0) }) },
        .key("leader_changes", as: open) { $0.leaderChanges.latest },
        .ifSet("security", as: open) { $0.security },
        .ifSet("format", "Omitted for format 1.") { $0.formats.cluster > 1 ? $0.formats.cluster : nil },
        .ifSet("voter", "Omitted unless false.") { $0.isVoter ? nil : false },
        .ifSet("member_change", as: open) { $0.membership?.phase == .stable ? nil : $0.membership },
        .ifSet("log_time_ahead_ms") { $0.clocks?.logTimeAhead },
        .ifSet("clocks", as: open) { $0.clocks?.offsets },
        .ifSet("generation", as: open) { $0.generation == 0 ? nil : $0.generation },
        .key("history", "The cluster's history, as in Jobboard-Cluster; null until the node knows it.") {
            $0.history?.description
        },
        .key("rivals", "Nodes of another history that this one has just met.") { $0.rivals.map(\.node) },
        .ifSet("last_backup") { $0.lastBackup == 0 ? nil : JobTimestamp(seconds: $0.lastBackup, atMost: 1 << 40) },
        .ifSet("finished_since", "The node has on disk all jobs that were consumed since then.") { $0.finishedSince },
        .ifSet("sick", as: open, "The voters that this node finds sick: node, reason and description.") {
            $0.health.sick.isEmpty ? nil : $0.health.sick
        },
        .ifSet("archive", as: open, archiveNote) { $0.archive == ArchiveStatus() ? nil : $0.archive },
        .ifSet("memory", as: open, memoryNote) { $0.memory },
        .ifSet("backlog", as: open, backlogNote) { $0.backlog },
    ])
    .documented(
        inOrder: """
            cluster role headroom cluster_headroom node term last_index commit applied position snapshot_index raw_bytes \
            stored_bytes disk_bytes syncs sync_p99_microseconds unclaimed claimed complete trashed read_only short_of_memory \
            members repair budgets leader_changes security member_change clocks leader snapshot_digest format voter \
            log_time_ahead_ms generation last_backup history rivals
            """
    )
    .named("NodeStatus")
}

extension NodeStatus.Member: JSONObject {
    package static let jsonTable = JSONTable<Self>([
        .key("node") { $0.node },
        .key("client_address") { $0.clientAddress },
        .key("reachable") { $0.reachable },
        .key("datagrams") { $0.datagrams },
        .key("durable") { $0.durable },
    ])
}

extension MemoryStatus: JSONObject {
    package static let jsonTable = JSONTable<Self>([
        .key("refused") { "\($0.refused)" },
        .key("limit") { $0.limit },
        .key("used") { status in JSONMap(members: MemoryUse.Part.allCases.map { ($0.rawValue, status.use[$0]) }) },
        .key("moved_result_bytes") { $0.use.movedResultBytes },
        .key("largest_board") { $0.use.largestBoard },
        .key("summary") { $0.summary },
        .key("remedy") { $0.remedy },
    ])
}

extension BacklogStatus: JSONObject {
    package static let jsonTable = JSONTable<Self>([
        .key("refused") { "\($0.refusal)" },
        .key("bytes") { $0.bytes },
        .key("limit") { $0.limit == 0 ? nil : $0.limit },
        .key("file_bytes") { $0.fileBytes },
        .key("missing") { $0.missing },
        .key("lost") { $0.lost },
        .key("held") { $0.heldCount },
        .key("held_jobs") { $0.heldJobs.map { JSONMap(members: [("board", $0.board), ("uuid", "\($0.id)")]) } },
        .key("problems") { [$0.refusalText, $0.heldText].compactMap(\.self) },
    ])
}

extension HealthStatus.SickNode: JSONObject {
    package static let jsonTable = JSONTable<Self>([
        .key("node") { $0.node },
        .key("reason") { $0.sickness.name },
        .key("description") { $0.sickness.text },
    ])
}

extension RepairStatus: JSONObject {
    package static let jsonTable = JSONTable<Self>([
        .key("missing_blocks") { $0.missingBlocks },
        .key("unobtainable_blocks") { $0.unobtainableBlocks },
        .key("repaired_blocks") { $0.repairedBlocks },
        .key("repaired_snapshots") { $0.repairedSnapshots },
        .key("unreadable_snapshots") { $0.unreadableSnapshots },
        .key("scrubbed_bytes") { $0.scrubbedBytes },
        .key("scrub_rounds") { $0.scrubRounds },
        .key("awaiting_peers") { $0.waitsFor },
        .key("reason") { $0.reason },
    ])
}

extension ArchiveStatus: JSONObject {
    package static let jsonTable = JSONTable<Self>(ArchivePart.allCases.map { part in .key(part.name) { $0[part] } })
}

extension ArchiveStatus.Part: JSONObject {
    package static let jsonTable = JSONTable<Self>([
        .key("first_position") { $0.first },
        .key("missing") { $0.missing },
        .key("unavailable") { $0.unavailable },
        .key("lost") { $0.lost },
        .key("short_of_space") { $0.isShort },
        .key("cluster_short_of_space") { $0.isClusterShort },
        .key("lower_limits") { $0.isLimited },
        .key("unacknowledged") { $0.unacknowledged },
        // Nodes of 0.4.0 don't tell the rest.
        .ifSet("lost_ranges") { $0.diagnostics.map { PositionRange.all(in: $0.lostPositions) } },
        .ifSet("under_replicated") { $0.diagnostics?.underReplicated },
        .ifSet("backlogged") { $0.diagnostics?.isBacklogged },
        .ifSet("holds_back_writes") { $0.diagnostics?.refusesWrites },
        .ifSet("oldest_held_position") { $0.diagnostics?.oldestReadable },
        .ifSet("max_bytes") { $0.diagnostics?.maxBytes },
        .ifSet("max_age_ms") { $0.diagnostics?.maxAge },
    ])
}

extension BudgetReading: JSONObject {
    package static let jsonTable = JSONTable<Self>([
        .key("used") { $0.used },
        .key("limit") { $0.limit },
        .key("refused") { $0.refused },
    ])
}

extension LeaderChange: JSONObject {
    package static let jsonTable = JSONTable<Self>([
        .key("at") { JobTimestamp(milliseconds: Int64(clamping: $0.at)) },
        .key("term") { $0.term },
        .key("leader") { $0.leader },
        .key("reason") { $0.reason.name },
    ])
}

extension SecurityStatus: JSONObject {
    package static let jsonTable = JSONTable<Self>([
        .key("certificate_expires") { JobTimestamp(seconds: $0.certificateEnd, atMost: UInt64(UInt32.max)) },
        .key("authority_expires") { JobTimestamp(seconds: $0.authorityEnd, atMost: UInt64(UInt32.max)) },
        .key("access_digest") { $0.accessDigestText },
        .key("reload_failed") { $0.isStale },
        .key("plain_clients") { $0.plainClients },
        .key("plain_peers") { $0.plainPeers },
        .key("refused") { status in JSONMap(members: Refusal.allCases.map { ($0.rawValue, status.refusals[$0]) }) },
    ])
}

extension MembershipStatus: JSONObject {
    package static let jsonTable = JSONTable<Self>([
        .key("phase") { $0.phase.name },
        .key("voters") { $0.wanted },
        .key("waits_for") { $0.waitsFor },
    ])
}

extension ClockStatus.Offset: JSONObject {
    package static let jsonTable = JSONTable<Self>([
        .key("node") { $0.node },
        .key("offset_ms") { RawJSON(bytes: Array("\($0.milliseconds)".utf8)) },
    ])
}

extension JobTimestamp {
    fileprivate init(seconds: UInt64, atMost limit: UInt64) { self.init(milliseconds: Int64(Swift.min(seconds, limit)) * 1000) }
}
