package import Consensus
package import WireFormat

/// What a node says about itself in the extensions of its hello. The receiver trusts it only after the sender has proved that
/// it knows the cluster's secret.
package struct PeerFacts: Sendable, Equatable {
    /// What the sender's cluster file says about a node.
    package struct FileEntry: Sendable, Equatable {
        package var isMissing = false
        /// The sender last met a node of that id at another address.
        package var hasMoved = false
    }

    /// The digest of the founders of shard 0, as in `Membership`, and their ids.
    package var membership: Digest
    package var members: [UInt64]
    /// A random number, chosen each time the process starts. Datagrams are accepted only with the epoch of the sender's present
    /// run.
    package var epoch: UInt64
    /// The openings of the sender's data folder; nil if the sender only checks its files.
    package var openings: OpeningHistory?
    /// The last opening of the receiver's data folder that the sender has recorded; nil for none.
    package var met: OpeningMark?
    /// The sender only checks its files: it sends no messages, and disconnects after the handshake.
    package var isCheck: Bool
    /// The key of the sender's datagrams to the receiver in this run. Sent only inside TLS.
    package var datagramKey: [UInt8]?
    /// The restore that the sender's data comes from; 0 for none. It is part of `membership`, too.
    package var generation: UInt64 = 0
    /// The sender's log is empty, so it will adopt a later generation or other founders.
    package var isEmpty = false
    /// A committed configuration lists the receiver as removed.
    package var isReceiverRemoved = false
    /// The sender's data folder has format 2, so its founders are not just what its cluster file lists.
    package var knowsFounders = false
    /// Nil if the sender has no log yet, or only checks its files.
    package var nodeHistory: NodeHistory?
    package var receiverEntry = FileEntry()
    /// The generations that an operator has given up.
    package var retired: [UInt64] = []

    /// From the hello itself, not from an extension.
    package var formats = PeerHello.formats

    package static let datagramKeyBytes = 32

    /// The maximum number of members in a hello.
    package static let maxMembers = 64
    package static let maxRetired = 16

    package init(
        membership: Digest, members: [UInt64], epoch: UInt64, openings: OpeningHistory? = nil, met: OpeningMark? = nil,
        isCheck: Bool = false
    ) {
        precondition(members.count <= Self.maxMembers, "\(members.count) members")
        self.membership = membership
        self.members = members
        self.epoch = epoch
        self.openings = openings
        self.met = met
        self.isCheck = isCheck
    }

    /// The extensions' types.
    private enum Kind: UInt64 {
        /// A count, then for each shard its number and the digest.
        case memberships = 1
        /// A count and the ids.
        case members = 2
        case epoch = 3
        /// Empty.
        case check = 4
        /// The number of the newest opening, a count, and the `stamp` of each opening, the newest last.
        case openings = 5
        /// The number and the `stamp` of an opening.
        case met = 6
        case datagramKey = 7
        case generation = 8
        /// Empty.
        case emptyLog = 9
        /// Empty.
        case removed = 10
        /// Empty.
        case knowsFounders = 11
        case nodeHistory = 12
        /// Empty.
        case unlisted = 13
        /// Empty.
        case moved = 14
        /// A count and the generations.
        case retired = 15
    }

    package var extensions: [GreetingExtension] {
        var all = [
            Self.made(.memberships) {
                $0.varint(1)
                $0.varint(0)
                $0.pair(high: membership.high, low: membership.low)
            },
            Self.made(.members) {
                $0.varint(UInt64(members.count))
                for member in members { $0.varint(member) }
            },
            Self.made(.epoch) { $0.u64(epoch) },
        ]
        if isCheck { all.append(GreetingExtension(type: Kind.check.rawValue, value: [])) }
        if let openings {
            all.append(
                Self.made(.openings) {
                    $0.varint(UInt64(openings.last))
                    $0.varint(UInt64(openings.stamps.count))
                    for stamp in openings.stamps { $0.u32(stamp) }
                })
        }
        if let met {
            all.append(
                Self.made(.met) {
                    $0.varint(UInt64(met.number))
                    $0.u32(met.stamp)
                })
        }
        if let datagramKey { all.append(GreetingExtension(type: Kind.datagramKey.rawValue, value: datagramKey)) }
        if generation != 0 { all.append(Self.made(.generation) { $0.u64(generation) }) }
        if isEmpty { all.append(GreetingExtension(type: Kind.emptyLog.rawValue, value: [])) }
        if isReceiverRemoved { all.append(GreetingExtension(type: Kind.removed.rawValue, value: [])) }
        if knowsFounders { all.append(GreetingExtension(type: Kind.knowsFounders.rawValue, value: [])) }
        if let nodeHistory { all.append(Self.made(.nodeHistory, nodeHistory.write)) }
        if receiverEntry.isMissing { all.append(GreetingExtension(type: Kind.unlisted.rawValue, value: [])) }
        if receiverEntry.hasMoved { all.append(GreetingExtension(type: Kind.moved.rawValue, value: [])) }
        if !retired.isEmpty {
            all.append(
                Self.made(.retired) {
                    $0.varint(UInt64(retired.count))
                    for generation in retired { $0.u64(generation) }
                })
        }
        return all
    }

    private static func made(_ kind: Kind, _ write: (inout ByteWriter) -> Void) -> GreetingExtension {
        var writer = ByteWriter()
        write(&writer)
        return GreetingExtension(type: kind.rawValue, value: writer.bytes)
    }

    package init(_ hello: PeerHello) throws(WireError) {
        try self.init(hello.extensions)
        formats = hello.formats
    }

    /// Throws if a fact is missing or invalid. Extensions of unknown types are ignored.
    package init(_ extensions: [GreetingExtension]) throws(WireError) {
        membership = try Self.read(.memberships, of: extensions) { reader throws(WireError) in
            let count = try reader.count(minimumSize: 17, maximum: 64)
            for _ in 0..<count {
                let shard = try reader.varint()
                let halves = try reader.pair()
                if shard == 0 {
                    _ = try reader.view(reader.remaining)
                    return Digest(high: halves.high, low: halves.low)
                }
            }
            throw WireError("its greeting has no digest for shard 0")
        }
        members = try Self.read(.members, of: extensions) { reader throws(WireError) in
            var members: [UInt64] = []
            for _ in 0..<(try reader.count(minimumSize: 1, maximum: Self.maxMembers)) { members.append(try reader.varint()) }
            return members
        }
        epoch = try Self.read(.epoch, of: extensions) { reader throws(WireError) in try reader.u64() }
        isCheck = extensions.contains { $0.type == Kind.check.rawValue }
        isEmpty = extensions.contains { $0.type == Kind.emptyLog.rawValue }
        isReceiverRemoved = extensions.contains { $0.type == Kind.removed.rawValue }
        knowsFounders = extensions.contains { $0.type == Kind.knowsFounders.rawValue }
        receiverEntry.isMissing = extensions.contains { $0.type == Kind.unlisted.rawValue }
        receiverEntry.hasMoved = extensions.contains { $0.type == Kind.moved.rawValue }
        let generations: [UInt64]? = try Self.readIfThere(.retired, of: extensions) { reader throws(WireError) in
            var all: [UInt64] = []
            for _ in 0..<(try reader.count(minimumSize: 8, maximum: Self.maxRetired)) { all.append(try reader.u64()) }
            return all
        }
        retired = generations ?? []
        nodeHistory = try Self.readIfThere(.nodeHistory, of: extensions) { reader throws(WireError) in
            try NodeHistory(from: &reader)
        }
        generation = try Self.readIfThere(.generation, of: extensions) { reader throws(WireError) in try reader.u64() } ?? 0
        datagramKey = try Self.readIfThere(.datagramKey, of: extensions) { reader throws(WireError) in
            try reader.raw(Self.datagramKeyBytes)
        }
        openings = try Self.readIfThere(.openings, of: extensions) { reader throws(WireError) in
            let last = try Self.number(&reader)
            var stamps: [UInt32] = []
            for _ in 0..<(try reader.count(minimumSize: 4, maximum: OpeningHistory.most)) { stamps.append(try reader.u32()) }
            guard let history = OpeningHistory(last: last, stamps: stamps) else {
                throw WireError("its greeting lists more openings than its data folder can have had")
            }
            return history
        }
        met = try Self.readIfThere(.met, of: extensions) { reader throws(WireError) in
            OpeningMark(number: try Self.number(&reader), stamp: try reader.u32())
        }
    }

    private static func number(_ reader: inout ByteReader) throws(WireError) -> UInt32 {
        let number = try reader.varint()
        guard (1...UInt64(OpeningMark.lastNumber)).contains(number) else {
            throw WireError("its greeting names opening \(number), which is out of range")
        }
        return UInt32(number)
    }

    private static func readIfThere<Value>(
        _ kind: Kind, of extensions: [GreetingExtension], _ read: (inout ByteReader) throws(WireError) -> Value
    ) throws(WireError) -> Value? {
        guard extensions.contains(where: { $0.type == kind.rawValue }) else { return nil }
        return try Self.read(kind, of: extensions, read)
    }

    private static func read<Value>(
        _ kind: Kind, of extensions: [GreetingExtension], _ read: (inout ByteReader) throws(WireError) -> Value
    ) throws(WireError) -> Value {
        guard let value = extensions.first(where: { $0.type == kind.rawValue })?.value else {
            throw WireError("its greeting lacks extension \(kind.rawValue)")
        }
        let result = value.withUnsafeBytes { bytes in
            Result { () throws(WireError) in
                var reader = ByteReader(bytes)
                let result = try read(&reader)
                try reader.finish()
                return result
            }
        }
        return try result.get()
    }
}
