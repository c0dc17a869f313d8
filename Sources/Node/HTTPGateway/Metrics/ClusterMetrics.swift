import BoardRules
import Primitives
package import WireFormat

/// How the nodes of a cluster stand, as Prometheus text (its exposition format, version 0.0.4): for `status --metrics` of all
/// nodes, and for each node's own `/metrics`.
package enum ClusterMetrics {
    /// A node that was asked.
    package struct Report: Sendable {
        var address: String
        /// Nil when it did not answer.
        var status: NodeStatus?

        package init(address: String, status: NodeStatus? = nil) {
            self.address = address
            self.status = status
        }
    }

    private struct Metric: Sendable {
        var name: String
        var kind: String
        var help: String
        /// A node that repairs itself can tell it; of anything else it would say zero.
        var isOfRepair = false
        /// Values, each with labels of its own besides those of the node.
        var values: @Sendable (NodeStatus) -> [(labels: [(String, String)], value: Double)]

        static func gauge(_ name: String, _ help: String, _ value: @escaping @Sendable (NodeStatus) -> UInt64) -> Metric {
            Metric(name: name, kind: "gauge", help: help) { [([], Double(value($0)))] }
        }

        /// A gauge for each part of the archive.
        static func archive(_ name: String, _ help: String, _ value: @escaping @Sendable (ArchiveStatus.Part) -> UInt64) -> Metric
        {
            Metric(name: "archive_" + name, kind: "gauge", help: help) { status in
                ArchivePart.allCases.map { ([("part", $0.name)], Double(value(status.archive[$0]))) }
            }
        }

        /// The same of what a node that repairs itself can tell.
        var ofRepair: Metric {
            var metric = self
            metric.isOfRepair = true
            return metric
        }

        static func counter(_ name: String, _ help: String, _ value: @escaping @Sendable (NodeStatus) -> UInt64) -> Metric {
            Metric(name: name, kind: "counter", help: help) { [([], Double(value($0)))] }
        }
    }

    private static let metrics: [Metric] = [
        .gauge("raft_term", "The node's current term.") { $0.term },
        .gauge("raft_is_leader", "1 if the node is the leader.") { $0.role == .leader ? 1 : 0 },
        Metric(
            name: "raft_leader_changes_total", kind: "counter",
            help: "Leader changes seen by the node, by reason."
        ) { status in
            LeaderChangeReason.allCases.map { ([("reason", $0.name)], Double(status.leaderChanges.count($0))) }
        },
        .gauge("raft_last_index", "The last entry of the node's log.") { $0.lastIndex },
        .gauge("raft_commit_index", "The last entry that the node knows to be committed.") { $0.commit },
        .gauge("raft_applied_index", "The last entry that the node has applied.") { $0.applied },
        .gauge("event_position", "The position of the last event.") { $0.position },
        Metric(name: "jobs", kind: "gauge", help: "Jobs on all boards, by state.") {
            [("UNCLAIMED", $0.unclaimed), ("CLAIMED", $0.claimed), ("COMPLETE", $0.complete), ("TRASHED", $0.trashed)]
                .map { ([("state", $0.0)], Double($0.1)) }
        },
        .gauge("log_raw_bytes", "Size of the commands in the log, before compression.") { $0.rawBytes },
        .gauge("log_stored_bytes", "Size of the log's blocks after compression, with headers.") { $0.storedBytes },
        .gauge("log_disk_bytes", "Disk space used by the log's blocks.") { $0.diskBytes },
        .counter("log_syncs_total", "Syncs of the log.") { $0.syncs },
        Metric(name: "log_sync_p99_seconds", kind: "gauge", help: "99th percentile of recent log sync times.") {
            [([], Double($0.syncP99Microseconds) / 1_000_000)]
        },
        .gauge("log_headroom", "Headroom on the node's disk: 3 ample, 2 low, 1 reserve, 0 exhausted.") {
            UInt64($0.headroom.rawValue)
        }.ofRepair,
        .gauge("read_only", "1 while the leader refuses posts because disk space or memory is low.") {
            $0.isReadOnly ? 1 : 0
        },
        .gauge("refuses_work", "1 while the leader also refuses results, follow-ups or steps because memory is full.") {
            $0.memory?.refused == .work ? 1 : 0
        },
        Metric(name: "memory_used_bytes", kind: "gauge", help: "What counts against memory_bytes, by part; from the leader.") {
            status in MemoryUse.Part.allCases.map { ([("part", $0.rawValue)], Double(status.memory?.use[$0] ?? 0)) }
        },
        .gauge("details_bytes", "The large details of unfinished and trashed jobs, which count against backlog_bytes.") {
            $0.backlog?.bytes ?? 0
        },
        .gauge("details_file_bytes", "What the files of large details take on this node's disk.") { $0.backlog?.fileBytes ?? 0 },
        .gauge("details_missing", "Jobs whose large details this node has yet to copy from its peers.") {
            $0.backlog?.missing ?? 0
        },
        .gauge("jobs_held", "Jobs that are held because no reachable node has their details.") { $0.backlog?.heldCount ?? 0 },
        .gauge("repairing", "1 while the node repairs itself and serves no clients.") { $0.role == .repairing ? 1 : 0 }
            .ofRepair,
        .gauge("log_missing_blocks", "Blocks of the node's log that are damaged and not yet fetched.") {
            $0.repair.missingBlocks
        }.ofRepair,
        .gauge("log_unobtainable_blocks", "Missing blocks of which no other node has an intact copy.") {
            $0.repair.unobtainableBlocks
        }.ofRepair,
        .counter("log_repaired_blocks_total", "Missing blocks that were fetched from other nodes.") { $0.repair.repairedBlocks }
            .ofRepair,
        .counter("snapshots_repaired_total", "Missing snapshots that were fetched from other nodes.") {
            $0.repair.repairedSnapshots
        }
        .ofRepair,
        .gauge("snapshots_unreadable", "Consecutive snapshots that the node could not read back; its log keeps growing.") {
            $0.repair.unreadableSnapshots
        },
        .gauge("format", "The cluster's format; it rises with 'jobboard upgrade finalize'.") { UInt64($0.formats.cluster) },
        .gauge("is_voter", "0 while the node is being added to the cluster or removed from it.") { $0.isVoter ? 1 : 0 }
            .ofRepair,
        .gauge("voters", "The number of voters, as far as the node knows.") { UInt64($0.members.count) },
        .gauge("members_changing", "1 while a change of members is in progress.") {
            $0.membership?.phase ?? .stable == .stable ? 0 : 1
        },
        .gauge("rival_nodes", "Nodes that this one refuses because they have its cluster's name but another history.") {
            UInt64($0.rivals.count)
        }.ofRepair,
        .gauge("last_backup_timestamp_seconds", "When the last backup was stored, in seconds since 1970; 0 for never.") {
            $0.lastBackup
        },
        .gauge("finished_since_timestamp_seconds", "Since when the node has all finished jobs on disk; 0 if it has none.") {
            UInt64(clamping: ($0.finishedSince?.milliseconds ?? 0) / 1000)
        },
        .archive("missing_positions", "Event positions that the node has yet to copy from its peers.") { $0.missing },
        .archive("unavailable_positions", "Event positions that only silent members may have.") { $0.unavailable },
        .archive("lost_positions", "Event positions that no member has.") { $0.lost },
        .archive("unacknowledged_positions", "Lost positions that no operator has acknowledged.") { $0.unacknowledged },
        .archive("under_replicated_positions", "Event positions that fewer than a majority of the voters have.") {
            $0.diagnostics?.underReplicated ?? 0
        },
        .archive("short_of_space", "1 while the node has no room to spare for the archive, 2 while no reachable node has.") {
            $0.isClusterShort ? 2 : $0.isShort ? 1 : 0
        },
        .archive("backlogged", "1 while the node's disk is behind with the archive, or fails to store it.") {
            $0.diagnostics?.isBacklogged == true ? 1 : 0
        },
        .archive("holds_back_writes", "1 while posts and consumes are refused because too few nodes can store the archive.") {
            $0.diagnostics?.refusesWrites == true ? 1 : 0
        },
        .archive("max_age_seconds", "The node's journal_days; 0 if unknown.") { ($0.diagnostics?.maxAge ?? 0) / 1000 },
        .counter("log_scrubbed_bytes_total", "Bytes of the log that the scrubber has read to find corrupt blocks.") {
            $0.repair.scrubbedBytes
        },
        .counter("log_scrub_rounds_total", "Completed scrubs of the whole log.") { $0.repair.scrubRounds },
        budget(.used), budget(.limit), budget(.refused),
        Metric(name: "peer_reachable", kind: "gauge", help: "1 if the node has heard from the peer recently.") { status in
            status.members.map { ([("peer", "\($0.node)")], $0.reachable ? 1 : 0) }
        },
        Metric(name: "peer_sick", kind: "gauge", help: "1 for each voter that the node finds sick, itself included.") { status in
            status.health.sick.map { ([("peer", "\($0.node)"), ("reason", $0.sickness.name)], 1) }
        },
        Metric(name: "peer_datagrams", kind: "gauge", help: "0 if the peer's datagrams are being lost.") { status in
            status.members.map { ([("peer", "\($0.node)")], $0.datagrams ? 1 : 0) }
        },
        Metric(
            name: "peer_clock_offset_seconds", kind: "gauge",
            help: "How far the peer's clock is ahead of the median of the voters' clocks; only the leader reports it."
        ) { status in
            (status.clocks?.offsets ?? []).map { ([("peer", "\($0.node)")], Double($0.milliseconds) / 1000) }
        },
        Metric(
            name: "log_time_ahead_seconds", kind: "gauge",
            help: "How far log time is ahead of the median of the voters' clocks; 0 unless the node is the leader."
        ) { [([], Double($0.clocks?.logTimeAhead ?? 0) / 1000)] },
    ]

    /// Only nodes with TLS have these.
    private static let security: [Metric] = [
        secure("certificate_expiry_seconds", "gauge", "When the certificate expires, in seconds since 1970.") {
            [([("kind", "node")], $0.certificateEnd), ([("kind", "authority")], $0.authorityEnd)]
        },
        secure("access_file_digest", "gauge", "A digest of the access file in force; 0 without one.") { [([], $0.accessDigest)] },
        secure("security_reload_failed", "gauge", "1 while a certificate or the access file can't be reloaded.") {
            [([], $0.isStale ? 1 : 0)]
        },
        secure("plain_connections", "gauge", "Open connections without TLS.") {
            [([("port", "client")], $0.plainClients), ([("port", "peer")], $0.plainPeers)]
        },
        secure("access_refused_total", "counter", "Refused connections and requests, by reason.") { status in
            SecurityStatus.Refusal.allCases.map { ([("reason", $0.rawValue)], status.refusals[$0] ?? 0) }
        },
    ]

    private static func secure(
        _ name: String, _ kind: String, _ help: String,
        _ values: @escaping @Sendable (SecurityStatus) -> [([(String, String)], UInt64)]
    ) -> Metric {
        Metric(name: name, kind: kind, help: help, isOfRepair: true) {
            ($0.security.map(values) ?? []).map { ($0.0, Double($0.1)) }
        }
    }

    private struct Histogram: Sendable {
        var name: String
        var help: String
        var times: @Sendable (NodeStatus) -> TimeHistogram
    }

    private static let histograms: [Histogram] = [
        Histogram(
            name: "commit_seconds", help: "Time until an entry is durable on a majority, measured on the leader."
        ) { $0.commitTimes },
        Histogram(name: "log_sync_seconds", help: "Duration of log writes, including the sync.") { $0.syncTimes },
    ]

    private static func budget(_ series: BudgetSeries) -> Metric {
        Metric(name: series.name, kind: series.kind, help: series.help, isOfRepair: true) { status in
            status.budgets.map { ([("budget", $0.name)], Double(series.value($0))) }
        }
    }

    package static func text(_ reports: [Report]) -> String {
        let up = Metric(name: "up", kind: "gauge", help: "1 if the node answered.") { _ in [([], 1)] }
        var text = MetricsText()
        text.head(up.name, up.kind, up.help)
        for report in reports { text.line(up.name, [("address", report.address)], report.status == nil ? 0 : 1) }
        for metric in metrics + (reports.contains { $0.status?.security != nil } ? security : []) {
            text.head(metric.name, metric.kind, metric.help)
            for report in reports {
                guard let status = report.status, status.role != .repairing || metric.isOfRepair else { continue }
                for (labels, value) in metric.values(status) {
                    text.line(metric.name, Self.labels(report, status) + labels, value)
                }
            }
        }
        for histogram in histograms {
            text.head(histogram.name, "histogram", histogram.help)
            for report in reports {
                guard let status = report.status, status.role != .repairing else { continue }
                text.histogram(histogram.name, Self.labels(report, status), histogram.times(status))
            }
        }
        return text.text
    }

    private static func labels(_ report: Report, _ status: NodeStatus) -> [(String, String)] {
        [("address", report.address), ("cluster", status.cluster), ("node", "\(status.node)")]
    }
}
