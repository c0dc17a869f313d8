import BoardState
import Consensus
import WireFormat

/// Encodes an applied state as `SnapshotFormat` describes. A node does that on a separate thread, with a copy of the state.
package struct SnapshotEncoder: ~Copyable {
    /// The length of each piece; the last one can be shorter.
    package static let pieceBytes = 256 << 10

    package typealias Sink<Failure: Error> = ([UInt8]) throws(Failure) -> Void

    /// The bytes that the sink has yet to get.
    private var writer = ByteWriter()
    private var records: UInt64 = 0
    /// The number of bytes that the sink has got.
    private var given = 0

    /// Gives the bytes to `sink`, piece by piece.
    package static func encode<Failure>(_ state: AppliedState, to sink: Sink<Failure>) throws(Failure) {
        var encoder = SnapshotEncoder()
        encoder.begin(state)
        try state.machine.save { part throws(Failure) in
            if case .section(let section, _) = part, section == SavedSection.events.next {
                try encoder.write(state.recentEvents, to: sink)
            }
            encoder.write(part)
            try encoder.givePieces(to: sink)
        }
        encoder.end(fingerprint: Fingerprint.of(state.machine))
        try encoder.givePieces(to: sink)
        if encoder.writer.count > 0 { try sink(encoder.writer.bytes) }
    }

    private mutating func begin(_ state: AppliedState) {
        writer.u32(SnapshotFormat.magic)
        writer.u32(UInt32(state.machine.format.rawValue))
        record { writer in
            writer.u8(SnapshotFormat.stateKind)
            writer.varint(state.index)
            writer.saved(state.machine.savedCounters)
            writer.varint(UInt64(state.recentEvents.bytes))
            if let configuration = state.configuration { writer.raw(configuration.bytes) }
        }
    }

    private mutating func write(_ part: SavedPart) {
        if case .section(let section, 0) = part, section.isOptional { return }
        record { writer in
            switch part {
            case .section(let section, let count):
                writer.u8(section.rawValue)
                writer.varint(UInt64(count))
            case .board(let board): writer.saved(board)
            case .timedKey(let key): writer.saved(key)
            case .owningSession(let session, let entities):
                writer.saved(session)
                writer.varint(UInt64(entities))
            case .entity(let entity): writer.saved(entity)
            case .bulk(let operation): writer.bulkOperation(operation)
            case .flow(let part): writer.saved(part)
            case .job(let job), .completed(let job): writer.saved(job)
            case .session(let session, let outcomes):
                writer.saved(session)
                writer.varint(UInt64(outcomes))
            case .outcome(let outcome): writer.saved(outcome)
            case .key(let key): writer.saved(key)
            case .conversation(let part): writer.saved(part)
            }
        }
    }

    private mutating func write<Failure>(_ recentEvents: RecentEvents, to sink: Sink<Failure>) throws(Failure) {
        write(.section(.events, count: recentEvents.count))
        for position in recentEvents.oldest..<recentEvents.nextPosition {
            record { $0.event(recentEvents[position]) }
            try givePieces(to: sink)
        }
    }

    private mutating func end(fingerprint: UInt64) {
        let records = records
        let bytes = UInt64(given + writer.count)
        record { writer in
            writer.u8(SnapshotFormat.endKind)
            writer.varint(records)
            writer.varint(bytes)
            writer.u64(fingerprint)
        }
    }

    private mutating func record(_ body: (inout ByteWriter) -> Void) {
        records += 1
        let frame = writer.beginFrame()
        body(&writer)
        writer.endFrame(frame)
    }

    /// Gives out all whole pieces.
    private mutating func givePieces<Failure>(to sink: Sink<Failure>) throws(Failure) {
        while writer.count >= Self.pieceBytes {
            var piece = writer.bytes
            writer = ByteWriter()
            writer.raw(Array(piece[Self.pieceBytes...]))
            piece.removeSubrange(Self.pieceBytes...)
            given += piece.count
            try sink(piece)
        }
    }
}
