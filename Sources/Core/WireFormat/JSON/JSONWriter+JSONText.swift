import Primitives
package import BoardRules

// The names and the order of fields in JSON output. People and scripts read it, so neither changes after a release.

extension JSONWriter {
    /// An event. An event of a whole board has no job.
    package mutating func write(_ event: JobEvent) {
        beginObject()
        field("position", event.position)
        field("event", event.kind.name)
        field("at", event.time)
        field("board", event.board)
        field("uuid", event.job?.description)
        field("job", event.job?.description)
        field("name", event.name)
        field("owner", event.owner)
        field("fence", event.fence)
        field("failure", event.failure)
        write(event.flow)
        if let bulk = event.bulk { field("bulk", bulk) }
        field("cursor", event.cursor.text)
        endObject()
    }

    /// What was paused or resumed, as two fields; nothing for other events.
    package mutating func write(_ flow: BoardFlow?) {
        guard let flow else { return }
        field("in", flow.contains(.posts))
        field("out", flow.contains(.claims))
    }

    /// A session that owns claims.
    package mutating func write(_ session: SessionSummary) {
        beginObject()
        field("session", session.number)
        field("who", session.worker)
        field("ttl_ms", UInt64(session.ttlMilliseconds))
        field("claims", UInt64(session.claims))
        field("opened_on", session.openedOn)
        field("silent_ms", session.silentMilliseconds)
        endObject()
    }

    /// A worker that announced itself.
    package mutating func write(_ entity: Entity) {
        beginObject()
        field("kind", entity.content.kind)
        field("name", entity.content.name)
        field("board", entity.content.board)
        field("session", entity.session)
        field("who", entity.worker)
        field("registered_on", entity.registeredOn)
        key("details")
        raw(entity.content.details)
        endObject()
    }

    /// An error, as the only field of an object.
    package mutating func write(_ error: JobboardError) {
        beginObject()
        key("error")
        beginObject()
        field("code", error.code.rawValue)
        field("message", error.message)
        field("outcome", error.outcome.name)
        field("owner", error.owner)
        if let fence = error.fence { field("fence", fence) }
        if let end = error.leaseUntil { field("lease_until", end) }
        if let reason = error.reason { field("reason", reason.rawValue) }
        if let oldest = error.oldest { field("oldest", oldest) }
        endObject()
        endObject()
    }

    /// A node's status.
    package mutating func write(_ status: NodeStatus) {
        beginObject()
        field("cluster", status.cluster)
        field("node", status.node)
        field("role", status.role.description)
        field("leader", status.leader)
        field("term", status.term)
        field("last_index", status.lastIndex)
        field("commit", status.commit)
        field("applied", status.applied)
        field("position", status.position)
        field("raw_bytes", status.rawBytes)
        field("stored_bytes", status.storedBytes)
        field("disk_bytes", status.diskBytes)
        field("syncs", status.syncs)
        field("sync_p99_microseconds", status.syncP99Microseconds)
        field("unclaimed", status.unclaimed)
        field("claimed", status.claimed)
        field("complete", status.complete)
        field("trashed", status.trashed)
        key("members")
        beginArray()
        for member in status.members { write(member) }
        endArray()
        field("snapshot_index", status.snapshotIndex)
        field("snapshot_digest", status.snapshotDigest?.description)
        field("headroom", status.headroom.description)
        field("cluster_headroom", status.clusterHeadroom.description)
        field("read_only", status.isReadOnly)
        field("short_of_memory", status.isShortOfMemory)
        key("repair")
        write(status.repair)
        key("budgets")
        beginObject()
        for budget in status.budgets {
            key(budget.name)
            write(budget)
        }
        endObject()
        key("leader_changes")
        write(status.leaderChanges.latest)
        if let security = status.security {
            key("security")
            write(security)
        }
        if status.formats.cluster > 1 { field("format", UInt64(status.formats.cluster)) }
        if !status.isVoter { field("voter", false) }
        if let membership = status.membership, membership.phase != .stable {
            key("member_change")
            beginObject()
            field("phase", membership.phase.name)
            key("voters")
            beginArray()
            for voter in membership.wanted { number(voter) }
            endArray()
            field("waits_for", membership.waitsFor)
            endObject()
        }
        if let clocks = status.clocks { write(clocks) }
        if status.generation != 0 { field("generation", status.generation) }
        field("history", status.history?.description)
        key("rivals")
        beginArray()
        for rival in status.rivals { number(rival.node) }
        endArray()
        if status.lastBackup != 0 {
            key("last_backup")
            time(JobTimestamp(milliseconds: Int64(min(status.lastBackup, 1 << 40)) * 1000))
        }
        if let since = status.finishedSince { field("finished_since", RFC3339.text(since)) }
        endObject()
    }

    /// Changes of the leader, in their order.
    package mutating func write(_ changes: [LeaderChange]) {
        beginArray()
        for change in changes {
            beginObject()
            field("at", JobTimestamp(milliseconds: Int64(clamping: change.at)))
            field("term", change.term)
            field("leader", change.leader)
            field("reason", change.reason.name)
            endObject()
        }
        endArray()
    }

    private mutating func write(_ clocks: ClockStatus) {
        field("log_time_ahead_ms", clocks.logTimeAhead)
        key("clocks")
        beginArray()
        for offset in clocks.offsets {
            beginObject()
            field("node", offset.node)
            key("offset_ms")
            raw(Array("\(offset.milliseconds)".utf8))
            endObject()
        }
        endArray()
    }

    private mutating func write(_ budget: BudgetReading) {
        beginObject()
        field("used", budget.used)
        field("limit", budget.limit)
        field("refused", budget.refused)
        endObject()
    }

    private mutating func write(_ repair: RepairStatus) {
        beginObject()
        field("missing_blocks", repair.missingBlocks)
        field("unobtainable_blocks", repair.unobtainableBlocks)
        field("repaired_blocks", repair.repairedBlocks)
        field("repaired_snapshots", repair.repairedSnapshots)
        field("unreadable_snapshots", repair.unreadableSnapshots)
        field("scrubbed_bytes", repair.scrubbedBytes)
        field("scrub_rounds", repair.scrubRounds)
        key("awaiting_peers")
        beginArray()
        for node in repair.waitsFor { number(node) }
        endArray()
        field("reason", repair.reason)
        endObject()
    }

    private mutating func write(_ member: NodeStatus.Member) {
        beginObject()
        field("node", member.node)
        field("client_address", member.clientAddress)
        field("reachable", member.reachable)
        field("datagrams", member.datagrams)
        field("durable", member.durable)
        endObject()
    }

    mutating func field(_ name: String, _ time: JobTimestamp?) {
        field(name, time.map(RFC3339.text))
    }

    /// A number as a string of 16 hex digits, since not every JSON reader keeps all 64 bits of a number.
    package static func hex(_ value: UInt64) -> String {
        let digits = String(value, radix: 16)
        return String(repeating: "0", count: 16 - digits.count) + digits
    }
}
