import Primitives

// The encoding of requests and answers about the cluster's members.

extension ByteWriter {
    mutating func memberChange(_ change: MemberChange) {
        varint(flag(change.isDryRun, 0))
        varint(change.seen)
        varint(UInt64(change.voters.count))
        for voter in change.voters { varint(voter) }
    }

    mutating func membership(_ status: MembershipStatus) {
        varint(status.index)
        u8(status.phase.rawValue)
        optionalString(status.waitsFor)
        varint(UInt64(status.nodes.count))
        for node in status.nodes {
            varint(flag(node.isWanted, 0) | flag(node.isConnected, 1) | flag(node.silence != nil, 2))
            varint(node.id)
            string(node.clientAddress)
            u8(node.role.rawValue)
            varint(node.durable)
            if let silence = node.silence { varint(silence) }
        }
    }

    mutating func health(_ status: HealthStatus) {
        bool(status.hasHealthyMajority)
        varint(UInt64(status.sick.count))
        for sick in status.sick {
            varint(sick.node)
            u8(sick.sickness.rawValue)
        }
    }

    mutating func brokenLinks(_ links: [BrokenLink]) {
        varint(UInt64(links.count))
        for link in links {
            varint(link.from)
            varint(link.to)
        }
    }

    mutating func clocks(_ status: ClockStatus) {
        varint(status.logTimeAhead)
        varint(UInt64(status.offsets.count))
        for offset in status.offsets {
            varint(offset.node)
            u64(UInt64(bitPattern: offset.milliseconds))
        }
    }
}

extension ByteReader {
    mutating func memberChange() throws(WireError) -> MemberChange {
        let isDryRun = try flags(known: 0b1).has(0)
        var change = MemberChange(voters: [], seen: try varint(), isDryRun: isDryRun)
        for _ in 0..<(try count(minimumSize: 1, maximum: AnswerBounds.members)) { change.voters.append(try varint()) }
        return change
    }

    mutating func membership() throws(WireError) -> MembershipStatus {
        var status = MembershipStatus(index: try varint(), phase: try tag("phase"), nodes: [], waitsFor: try optionalString())
        for _ in 0..<(try count(minimumSize: 5, maximum: AnswerBounds.members)) {
            let flags = try flags(known: 0b111)
            var node = MembershipStatus.Node(id: try varint(), clientAddress: try string(), role: try tag("member's role"))
            node.isWanted = flags.has(0)
            node.isConnected = flags.has(1)
            node.durable = try varint()
            if flags.has(2) { node.silence = try varint() }
            status.nodes.append(node)
        }
        return status
    }

    mutating func health() throws(WireError) -> HealthStatus {
        var status = HealthStatus(hasHealthyMajority: try bool())
        for _ in 0..<(try count(minimumSize: 2, maximum: AnswerBounds.members)) {
            status.sick.append(HealthStatus.SickNode(node: try varint(), sickness: try tag("sickness")))
        }
        guard !status.sick.isEmpty else { throw WireError("no sick nodes") }
        return status
    }

    mutating func brokenLinks() throws(WireError) -> [BrokenLink] {
        var links: [BrokenLink] = []
        for _ in 0..<(try count(minimumSize: 2, maximum: AnswerBounds.members * AnswerBounds.members)) {
            links.append(BrokenLink(from: try varint(), to: try varint()))
        }
        guard !links.isEmpty else { throw WireError("no broken links") }
        return links
    }

    mutating func clocks() throws(WireError) -> ClockStatus {
        var status = ClockStatus(offsets: [], logTimeAhead: try varint())
        for _ in 0..<(try count(minimumSize: 9, maximum: AnswerBounds.members)) {
            status.offsets.append(ClockStatus.Offset(node: try varint(), milliseconds: Int64(bitPattern: try u64())))
        }
        return status
    }
}
