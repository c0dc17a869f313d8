package import Consensus
package import WireFormat

/// The encoding of messages between nodes: frames on TCP, or a body alone in a datagram.
package enum PeerCodec {
    private enum Tag: UInt8 {
        case preVote = 1
        case preVoteReply = 2
        case requestVote = 3
        case requestVoteReply = 4
        case appendEntries = 5
        case durable = 6
        case conflict = 7
        case heartbeat = 8
        case heartbeatReply = 9
        case readIndex = 10
        case readIndexReply = 11
        case snapshotOffer = 12
        case installing = 13
        /// A heartbeat's reply from a node whose disk headroom is not ample.
        case shortReply = 14
        /// RequestVote for a leadership transfer.
        case requestVoteForTransfer = 15
        case timeoutNow = 16
        case health = 17
    }

    /// Appends the whole TCP frame. The caller must keep the entries' size within `Framing.maximumPeerFrame`.
    package static func append(_ frame: PeerFrame, to writer: inout ByteWriter) {
        let offset = writer.beginFrame()
        appendBody(frame, to: &writer)
        writer.endFrame(offset)
    }

    package static func append(_ frame: PeerFrame, to output: inout [UInt8]) {
        ByteWriter.onStack { writer in
            append(frame, to: &writer)
            writer.append(to: &output)
        }
    }

    /// The body alone, for a datagram.
    package static func encodeBody(_ frame: PeerFrame) -> [UInt8] {
        var writer = ByteWriter()
        appendBody(frame, to: &writer)
        return writer.bytes
    }

    private static let maximumTerm: Term = 1 << 62

    /// Reads a body. `parseBlock` makes an entry from a block's bytes, which it must not keep. Errors that it throws are passed
    /// on; all others are `WireError`.
    package static func decodeBody(
        _ body: UnsafeRawBufferPointer, parseBlock: (UnsafeRawBufferPointer) throws -> Entry
    ) throws -> PeerFrame {
        var reader = ByteReader(body)
        let tag: Tag = try reader.tag("peer message")
        let flags = try reader.flags(known: 0b1)
        let from = NodeID(try reader.varint())
        let term = try reader.varint()
        // No cluster reaches this term by elections. The limit leaves enough space for computing later terms without an
        // overflow.
        guard term <= maximumTerm else { throw WireError("term \(term)") }
        let message =
            switch tag {
            case .appendEntries: Message.appendEntries(try decodeAppend(term, &reader, parseBlock))
            default: try decodeSmall(tag, term, &reader)
            }
        try reader.finish()
        return PeerFrame(from: from, hearsDatagrams: flags.has(0), message: message)
    }

    private static func appendBody(_ frame: PeerFrame, to writer: inout ByteWriter) {
        func head(_ tag: Tag, _ term: Term) {
            writer.u8(tag.rawValue)
            writer.varint(flag(frame.hearsDatagrams, 0))
            writer.varint(frame.from.rawValue)
            writer.varint(term)
        }
        switch frame.message {
        case .preVote(let ask):
            head(.preVote, ask.term)
            writer.varint(ask.lastIndex)
            writer.varint(ask.lastTerm)
        case .preVoteReply(let reply):
            head(.preVoteReply, reply.term)
            writer.varint(reply.askedTerm)
            writer.bool(reply.granted)
        case .requestVote(let ask):
            head(ask.isLeadershipTransfer ? .requestVoteForTransfer : .requestVote, ask.term)
            writer.varint(ask.lastIndex)
            writer.varint(ask.lastTerm)
        case .requestVoteReply(let reply):
            head(.requestVoteReply, reply.term)
            writer.bool(reply.granted)
            writer.varint(reply.wall)
        case .appendEntries(let append):
            head(.appendEntries, append.term)
            self.append(append, to: &writer)
        case .appendEntriesReply(let reply):
            switch reply.result {
            case .durable(let index):
                head(.durable, reply.term)
                writer.varint(index)
            case .conflict(let index, let hintIndex, let hintTerm):
                head(.conflict, reply.term)
                writer.varint(index)
                writer.varint(hintIndex)
                writer.varint(hintTerm)
            case .installing(let pieces):
                head(.installing, reply.term)
                writer.varint(pieces)
            }
        case .heartbeat(let heartbeat):
            head(.heartbeat, heartbeat.term)
            writer.varint(heartbeat.round)
            writer.varint(heartbeat.commit)
            writer.varint(UInt64(heartbeat.oldestWriteAge))
        case .heartbeatReply(let reply):
            head(reply.headroom == .ample ? .heartbeatReply : .shortReply, reply.term)
            writer.varint(reply.round)
            writer.varint(reply.durable)
            writer.varint(reply.wall)
            writer.varint(reply.memory)
            if reply.headroom != .ample { writer.u8(reply.headroom.rawValue) }
        case .readIndex(let ask):
            head(.readIndex, ask.term)
            writer.varint(ask.nonce)
        case .readIndexReply(let reply):
            head(.readIndexReply, reply.term)
            writer.varint(reply.nonce)
            writer.varint(reply.index)
        case .snapshotOffer(let offer):
            head(.snapshotOffer, offer.term)
            SnapshotReferenceCodec.append(offer.snapshot, to: &writer)
        case .timeoutNow(let order):
            head(.timeoutNow, order.term)
            writer.varint(order.lastIndex)
        case .health(let report):
            head(.health, report.term)
            HealthCodec.append(report, to: &writer)
        }
    }

    private static func append(_ append: AppendEntries, to writer: inout ByteWriter) {
        writer.varint(append.previousIndex)
        writer.varint(append.previousTerm)
        writer.pair(high: append.previousDigest.high, low: append.previousDigest.low)
        writer.varint(append.commit)
        writer.varint(UInt64(append.entries.count))
        for entry in append.entries { writer.longByteString(entry.block) }
    }

    private static func decodeAppend(
        _ term: Term, _ reader: inout ByteReader, _ parseBlock: (UnsafeRawBufferPointer) throws -> Entry
    ) throws -> AppendEntries {
        let previousIndex = try reader.varint()
        let previousTerm = try reader.varint()
        let (high, low) = try reader.pair()
        let commit = try reader.varint()
        var entries: [Entry] = []
        // Don't reserve memory for the announced count: an entry in memory is far larger than the few bytes that can announce
        // one.
        for _ in 0..<(try reader.count(minimumSize: Framing.prefixLength, maximum: AnswerBounds.entries)) {
            entries.append(try parseBlock(reader.longView()))
        }
        return AppendEntries(
            term: term, previousIndex: previousIndex, previousTerm: previousTerm,
            previousDigest: Digest(high: high, low: low), commit: commit, entries: entries)
    }

    /// `ample` is invalid here, since it has a message tag of its own.
    private static func headroom(_ reader: inout ByteReader) throws(WireError) -> DiskHeadroom {
        let headroom: DiskHeadroom = try reader.tag("headroom")
        guard headroom != .ample else { throw WireError("ample headroom in a reply for less") }
        return headroom
    }

    private static func heartbeatReply(
        _ term: Term, isShort: Bool, _ reader: inout ByteReader
    ) throws(WireError) -> HeartbeatReply {
        let round = try reader.varint()
        let durable = try reader.varint()
        let wall = try reader.varint()
        let memory = try reader.varint()
        return HeartbeatReply(
            term: term, round: round, durable: durable, wall: wall, headroom: try isShort ? headroom(&reader) : .ample,
            memory: memory)
    }

    /// Reads every message except AppendEntries.
    private static func decodeSmall(_ tag: Tag, _ term: Term, _ reader: inout ByteReader) throws(WireError) -> Message {
        switch tag {
        case .preVote:
            return .preVote(PreVote(term: term, lastIndex: try reader.varint(), lastTerm: try reader.varint()))
        case .preVoteReply:
            return .preVoteReply(PreVoteReply(term: term, askedTerm: try reader.varint(), granted: try reader.bool()))
        case .requestVote:
            return .requestVote(RequestVote(term: term, lastIndex: try reader.varint(), lastTerm: try reader.varint()))
        case .requestVoteReply:
            return .requestVoteReply(RequestVoteReply(term: term, granted: try reader.bool(), wall: try reader.varint()))
        case .durable:
            return .appendEntriesReply(AppendEntriesReply(term: term, result: .durable(try reader.varint())))
        case .conflict:
            let index = try reader.varint()
            let hintIndex = try reader.varint()
            let hintTerm = try reader.varint()
            return .appendEntriesReply(
                AppendEntriesReply(term: term, result: .conflict(at: index, hintIndex: hintIndex, hintTerm: hintTerm)))
        case .installing:
            return .appendEntriesReply(AppendEntriesReply(term: term, result: .installing(pieces: try reader.varint())))
        case .snapshotOffer:
            return .snapshotOffer(SnapshotOffer(term: term, snapshot: try SnapshotReferenceCodec.decode(&reader)))
        case .heartbeat:
            return .heartbeat(
                Heartbeat(
                    term: term, round: try reader.varint(), commit: try reader.varint(), oldestWriteAge: try reader.varint32()))
        case .heartbeatReply:
            return .heartbeatReply(try heartbeatReply(term, isShort: false, &reader))
        case .shortReply:
            return .heartbeatReply(try heartbeatReply(term, isShort: true, &reader))
        case .requestVoteForTransfer:
            return .requestVote(
                RequestVote(term: term, lastIndex: try reader.varint(), lastTerm: try reader.varint(), isLeadershipTransfer: true)
            )
        case .timeoutNow:
            return .timeoutNow(TimeoutNow(term: term, lastIndex: try reader.varint()))
        case .readIndex:
            return .readIndex(ReadIndex(term: term, nonce: try reader.varint()))
        case .readIndexReply:
            return .readIndexReply(ReadIndexReply(term: term, nonce: try reader.varint(), index: try reader.varint()))
        case .health:
            return .health(try HealthCodec.decode(term, &reader))
        case .appendEntries:
            fatalError("an append is not a small message")
        }
    }
}
