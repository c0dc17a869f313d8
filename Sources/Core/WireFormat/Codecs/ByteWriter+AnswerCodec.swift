import Primitives
package import BoardRules

// The encoding of the parts of responses other than jobs: events, errors and a node's status.

extension ByteWriter {
    package mutating func optionalString(_ value: String?) {
        bool(value != nil)
        if let value { string(value) }
    }

    package mutating func error(_ error: JobboardError) {
        varint(
            flag(error.owner != nil, 0) | flag(error.fence != nil, 1) | flag(error.leaseUntil != nil, 2)
                | flag(error.reason != nil, 3) | flag(error.oldest != nil, 4))
        u8(error.outcome.rawValue)
        string(error.code.rawValue)
        string(error.message)
        if let owner = error.owner { string(owner) }
        if let fence = error.fence { varint(fence) }
        if let end = error.leaseUntil { timestamp(end) }
        if let reason = error.reason { string(reason.rawValue) }
        if let oldest = error.oldest { varint(oldest) }
    }

    mutating func events(_ batch: EventBatch) {
        string(batch.after.text)
        string(batch.through.text)
        events(batch.events)
    }

    mutating func events(_ events: [JobEvent]) {
        varint(UInt64(events.count))
        for event in events {
            let item = beginFrame()
            // Clients of 0.4.0 skip the step, but would show it if it came as a failure.
            self.event(event, failure: event.failure, step: event.step)
            endFrame(item)
        }
    }

    /// An event as it is stored and sent to peers, with its step in the field for a failure.
    package mutating func event(_ event: JobEvent) { self.event(event, failure: event.text, step: nil) }

    @inline(__always)
    private mutating func event(_ event: JobEvent, failure: String?, step: String?) {
        varint(
            flag(event.owner != nil, 0) | flag(event.fence != nil, 1) | flag(failure != nil, 2)
                | flag(event.job == nil, 3) | flag(event.name == nil, 4) | flag(event.flow != nil, 5)
                | flag(event.previous != nil, 6) | flag(event.bulk != nil, 7) | flag(step != nil, 8)
                | flag(event.group != nil, 9) | flag(!event.tags.isEmpty, 10))
        u8(event.kind.rawValue)
        varint(event.position)
        timestamp(event.time)
        string(event.board)
        if let job = event.job { jobID(job) }
        if let name = event.name { string(name) }
        if let owner = event.owner { string(owner) }
        if let fence = event.fence { varint(fence) }
        if let failure { string(failure) }
        if let flow = event.flow { u8(flow.rawValue) }
        if let previous = event.previous { varint(previous) }
        if let bulk = event.bulk { varint(bulk) }
        if let step { string(step) }
        if let group = event.group { string(group) }
        if !event.tags.isEmpty { tags(event.tags) }
    }

    /// The headroom as two bits; 0 means ample.
    private static func lack(of headroom: DiskHeadroom) -> UInt64 { UInt64(DiskHeadroom.ample.rawValue - headroom.rawValue) }

    mutating func status(_ status: NodeStatus) {
        varint(
            flag(status.leader != nil, 0) | flag(status.snapshotDigest != nil, 1) | Self.lack(of: status.headroom) << 2
                | Self.lack(of: status.clusterHeadroom) << 4 | flag(status.repair != RepairStatus(), 6)
                | flag(status.isShortOfMemory, 7) | flag(status.leaderChanges != LeaderChanges(), 8)
                | flag(status.commitTimes != TimeHistogram(), 9) | flag(status.syncTimes != TimeHistogram(), 10))
        u8(status.role.rawValue)
        string(status.cluster)
        varint(status.node)
        if let leader = status.leader { varint(leader) }
        if let digest = status.snapshotDigest {
            varint(status.snapshotIndex)
            pair(high: digest.high, low: digest.low)
        }
        varint(status.term)
        varint(status.lastIndex)
        varint(status.commit)
        varint(status.applied)
        varint(status.position)
        varint(status.rawBytes)
        varint(status.storedBytes)
        varint(status.diskBytes)
        varint(status.syncs)
        varint(status.syncP99Microseconds)
        varint(status.unclaimed)
        varint(status.claimed)
        varint(status.complete)
        varint(status.trashed)
        varint(UInt64(status.members.count))
        for member in status.members {
            varint(flag(member.reachable, 0) | flag(member.datagrams, 1))
            varint(member.node)
            string(member.clientAddress)
            varint(member.durable)
        }
        if status.repair != RepairStatus() { repair(status.repair) }
        varint(UInt64(status.budgets.count))
        for budget in status.budgets {
            string(budget.name)
            varint(budget.used)
            varint(budget.limit)
            varint(budget.refused)
        }
        if status.leaderChanges != LeaderChanges() { leaderChanges(status.leaderChanges) }
        if status.commitTimes != TimeHistogram() { histogram(status.commitTimes) }
        if status.syncTimes != TimeHistogram() { histogram(status.syncTimes) }
        // Clients of 0.1.0 skip the rest.
        let hasBackups = status.generation != 0 || status.lastBackup != 0
        let later =
            flag(status.security != nil, 0) | flag(hasBackups, 1) | flag(status.formats != FormatStatus(), 2)
            | flag(status.membership != nil, 3) | flag(status.clocks != nil, 4) | flag(status.history != nil, 5)
            | flag(!status.rivals.isEmpty, 6) | flag(status.finishedSince != nil, 7) | flag(status.archive != ArchiveStatus(), 8)
            | flag(status.archive.hasDetails, 9) | flag(!status.health.sick.isEmpty, 10) | flag(!status.brokenLinks.isEmpty, 11)
            | flag(status.memory != nil, 12) | flag(status.backlog != nil, 13)
        if later != 0 { varint(later) }
        if let security = status.security { self.security(security) }
        if hasBackups { for number in [status.generation, status.lastBackup] { varint(number) } }
        if later.has(2) {
            string(status.formats.version)
            for number in [status.formats.cluster, status.formats.folder, status.formats.newest] { u16(number) }
        }
        if let membership = status.membership { self.membership(membership) }
        if let clocks = status.clocks { self.clocks(clocks) }
        if let history = status.history { string(history.description) }
        if later.has(6) { varint(UInt64(status.rivals.count)) }
        for rival in status.rivals {
            varint(rival.node)
            u8(rival.isServing ? 1 : 0)
        }
        if let time = status.finishedSince { timestamp(time) }
        if later.has(8) { archiveStatus(status.archive) }
        if later.has(9) { archiveDetails(status.archive) }
        if later.has(10) { health(status.health) }
        if later.has(11) { brokenLinks(status.brokenLinks) }
        if let memory = status.memory { memoryStatus(memory) }
        if let backlog = status.backlog { backlogStatus(backlog) }
    }

    private mutating func repair(_ repair: RepairStatus) {
        varint(repair.missingBlocks)
        varint(repair.unobtainableBlocks)
        varint(repair.repairedBlocks)
        varint(repair.repairedSnapshots)
        varint(repair.unreadableSnapshots)
        varint(repair.scrubbedBytes)
        varint(repair.scrubRounds)
        varint(UInt64(repair.waitsFor.count))
        for node in repair.waitsFor { varint(node) }
        optionalString(repair.reason)
    }
}

extension ByteReader {
    /// The size of the smallest event in bytes: its length, flags, kind, position, time and the length of the board's name.
    private static let smallestEvent = 9
    /// The size of the smallest member in bytes: flags, node, a length and an index.
    private static let smallestMember = 4
    /// The size of the smallest budget reading in bytes: a length and three numbers.
    private static let smallestBudget = 4

    package mutating func optionalString() throws(WireError) -> String? {
        try bool() ? string() : nil
    }

    package mutating func error() throws(WireError) -> JobboardError {
        let flags = try flags(known: 0b1_1111)
        let outcome: JobboardError.Outcome = try tag("effect")
        let code = JobboardError.Code(rawValue: try string())
        let message = try string()
        return JobboardError(
            code, message, outcome: outcome, owner: try flags.has(0) ? string() : nil, fence: try flags.has(1) ? varint() : nil,
            leaseUntil: try flags.has(2) ? timestamp() : nil,
            reason: try flags.has(3) ? JobboardError.Reason(rawValue: string()) : nil,
            oldest: try flags.has(4) ? varint() : nil)
    }

    mutating func events() throws(WireError) -> EventBatch {
        let after = JobEvent.Cursor(text: try string())
        let through = JobEvent.Cursor(text: try string())
        return EventBatch(after: after, events: try eventList(), through: through)
    }

    mutating func eventList() throws(WireError) -> [JobEvent] {
        let count = try count(minimumSize: Self.smallestEvent, maximum: AnswerBounds.events)
        var events: [JobEvent] = []
        events.reserveCapacity(count)
        for _ in 0..<count {
            var item = try item()
            events.append(try item.event(knownFlags: 0b111_1111_1111))
            try item.finish()
        }
        return events
    }

    /// An event as it is stored and sent to peers.
    package mutating func event() throws(WireError) -> JobEvent { try event(knownFlags: 0b110_1111_1111) }

    private mutating func event(knownFlags: UInt64) throws(WireError) -> JobEvent {
        let flags = try flags(known: knownFlags)
        let kind = JobEvent.Kind(rawValue: try u8())
        guard kind.isKnown || skipsUnknown else { throw .newer("unknown event \(kind.rawValue)") }
        let position = try varint()
        let time = try timestamp()
        let board = try string()
        let job = try flags.has(3) ? nil : jobID()
        let name = try flags.has(4) ? nil : string()
        let owner = try flags.has(0) ? string() : nil
        let fence = try flags.has(1) ? varint() : nil
        var text = try flags.has(2) ? string() : nil
        let flow = try flags.has(5) ? flow() : nil
        let previous = try flags.has(6) ? varint() : nil
        let bulk = try flags.has(7) ? varint() : nil
        if flags.has(8), case let step = try string(), kind.namesSteps { text = step }
        guard !flags.has(8) || kind.namesSteps || skipsUnknown else { throw WireError("a step in an event without steps") }
        let group = try flags.has(9) ? string() : nil
        let tags = try flags.has(10) ? tags() : []
        guard flags.has(10) != tags.isEmpty else { throw WireError("an empty list of tags") }
        return JobEvent(
            position: position, kind: kind, time: time, board: board, job: job, name: name, owner: owner, fence: fence,
            failure: text, flow: flow, previous: previous, bulk: bulk, group: group, tags: tags)
    }

    private static func headroom(lacking lack: UInt64) -> DiskHeadroom {
        DiskHeadroom(rawValue: DiskHeadroom.ample.rawValue - UInt8(lack))!
    }

    mutating func status() throws(WireError) -> NodeStatus {
        let flags = try flags(known: 0b111_1111_1111)
        let role: NodeStatus.Role = try tag("role")
        var status = NodeStatus(cluster: try string(), node: try varint(), role: role, term: 0)
        status.headroom = Self.headroom(lacking: flags >> 2 & 0b11)
        status.clusterHeadroom = Self.headroom(lacking: flags >> 4 & 0b11)
        status.isShortOfMemory = flags.has(7)
        if flags.has(0) { status.leader = try varint() }
        if flags.has(1) {
            status.snapshotIndex = try varint()
            let (high, low) = try pair()
            status.snapshotDigest = Digest(high: high, low: low)
        }
        status.term = try varint()
        status.lastIndex = try varint()
        status.commit = try varint()
        status.applied = try varint()
        status.position = try varint()
        status.rawBytes = try varint()
        status.storedBytes = try varint()
        status.diskBytes = try varint()
        status.syncs = try varint()
        status.syncP99Microseconds = try varint()
        status.unclaimed = try varint()
        status.claimed = try varint()
        status.complete = try varint()
        status.trashed = try varint()
        for _ in 0..<(try count(minimumSize: Self.smallestMember, maximum: AnswerBounds.members)) {
            status.members.append(try member())
        }
        if flags.has(6) { status.repair = try repair() }
        for _ in 0..<(try count(minimumSize: Self.smallestBudget, maximum: AnswerBounds.budgets)) {
            status.budgets.append(
                BudgetReading(name: try string(), used: try varint(), limit: try varint(), refused: try varint()))
        }
        if flags.has(8) { status.leaderChanges = try leaderChanges() }
        if flags.has(9) { status.commitTimes = try histogram() }
        if flags.has(10) { status.syncTimes = try histogram() }
        // The fields of unknown flags come last, and are skipped.
        let later = remaining > 0 ? try varint() : 0
        if later.has(0) { status.security = try security() }
        if later.has(1) {
            status.generation = try varint()
            status.lastBackup = try varint()
        }
        if later.has(2) {
            status.formats.version = try string()
            status.formats.cluster = try u16()
            status.formats.folder = try u16()
            status.formats.newest = try u16()
        }
        if later.has(3) { status.membership = try membership() }
        if later.has(4) { status.clocks = try clocks() }
        if later.has(5) { status.history = ClusterHistory(try string()) }
        for _ in 0..<(later.has(6) ? try count(minimumSize: 2, maximum: AnswerBounds.members) : 0) {
            status.rivals.append(Rival(node: try varint(), isServing: try bool()))
        }
        if later.has(7) { status.finishedSince = try timestamp() }
        if later.has(8) { status.archive = try archiveStatus() }
        if later.has(9) { try archiveDetails(into: &status.archive) }
        if later.has(10) { status.health = try health() }
        if later.has(11) { status.brokenLinks = try brokenLinks() }
        if later.has(12) { status.memory = try memoryStatus() }
        if later.has(13) { status.backlog = try backlogStatus() }
        return status
    }

    private mutating func repair() throws(WireError) -> RepairStatus {
        var repair = RepairStatus()
        repair.missingBlocks = try varint()
        repair.unobtainableBlocks = try varint()
        repair.repairedBlocks = try varint()
        repair.repairedSnapshots = try varint()
        repair.unreadableSnapshots = try varint()
        repair.scrubbedBytes = try varint()
        repair.scrubRounds = try varint()
        for _ in 0..<(try count(minimumSize: 1, maximum: AnswerBounds.members)) { repair.waitsFor.append(try varint()) }
        repair.reason = try optionalString()
        guard repair != RepairStatus() else { throw WireError("an empty repair status") }
        return repair
    }

    private mutating func member() throws(WireError) -> NodeStatus.Member {
        let flags = try flags(known: 0b11)
        return NodeStatus.Member(
            node: try varint(), clientAddress: try string(), reachable: flags.has(0), datagrams: flags.has(1),
            durable: try varint())
    }
}
