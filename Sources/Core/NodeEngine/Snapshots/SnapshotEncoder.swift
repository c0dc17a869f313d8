import BoardState
import Consensus
import WireFormat

/// Encodes a copy of an applied state, piece by piece, on a separate thread while the engine continues with the original. See
/// `SnapshotFormat`.
///
/// The call that returns the last bytes releases the copy, so that memory held only by the copy is freed on the encoder's
/// thread. A caller that stops earlier must release the encoder on that thread, too.
package struct SnapshotEncoder: Sendable {
    /// The length of each piece; the last one can be shorter.
    package static let pieceBytes = 256 << 10

    private enum Stage {
        case start
        case section(SnapshotFormat.Section)
        case items(SnapshotFormat.Section)
        case end
        case done
    }

    private var stage = Stage.start
    private let index: UInt64
    private let format: DataFormat
    private let configuration: Configuration?
    private var saver: BoardSaver
    private var history: EventHistory
    /// The next event.
    private var position: UInt64
    private var output: [UInt8] = []
    private var records: UInt64 = 0
    /// The number of bytes returned.
    private var given: UInt64 = 0

    package init(_ state: AppliedState) {
        index = state.index
        format = state.machine.format
        configuration = state.configuration
        saver = BoardSaver(state.machine)
        history = state.history
        position = state.history.oldest
    }

    /// Returns the next bytes; nil at the end.
    package mutating func next() -> [UInt8]? {
        var writer = ByteWriter()
        while output.count + writer.count < Self.pieceBytes {
            if case .done = stage { break }
            write(to: &writer)
        }
        writer.append(to: &output)
        guard !output.isEmpty else { return nil }
        var piece: [UInt8] = []
        if output.count > Self.pieceBytes {
            piece = Array(output[..<Self.pieceBytes])
            output.removeFirst(Self.pieceBytes)
        } else {
            swap(&piece, &output)
        }
        given += UInt64(piece.count)
        return piece
    }

    /// Writes one record, or moves on to the next section.
    private mutating func write(to writer: inout ByteWriter) {
        switch stage {
        case .start:
            writer.u32(SnapshotFormat.magic)
            writer.u32(UInt32(format.rawValue))
            let frame = begin(&writer)
            writer.u8(SnapshotFormat.stateKind)
            writer.varint(index)
            writer.saved(saver.counters)
            writer.varint(UInt64(history.bytes))
            if let configuration { writer.raw(configuration.bytes) }
            writer.endFrame(frame)
            stage = .section(.boards)
        case .section(let section) where section.isOptional && count(section) == 0:
            stage = section.next.map { .section($0) } ?? .end
        case .section(let section):
            let frame = begin(&writer)
            writer.u8(section.rawValue)
            writer.varint(UInt64(count(section)))
            writer.endFrame(frame)
            stage = .items(section)
        case .items(let section):
            if !writeItem(section, to: &writer) { stage = section.next.map { .section($0) } ?? .end }
        case .end:
            let (records, bytes) = (records, given + UInt64(output.count + writer.count))
            let frame = begin(&writer)
            writer.u8(SnapshotFormat.endKind)
            writer.varint(records)
            writer.varint(bytes)
            writer.u64(saver.fingerprint())
            writer.endFrame(frame)
            stage = .done
            saver = BoardSaver(BoardMachine())
            history = EventHistory(capacity: 1)
        case .done: break
        }
    }

    private mutating func begin(_ writer: inout ByteWriter) -> Int {
        records += 1
        return writer.beginFrame()
    }

    private func count(_ section: SnapshotFormat.Section) -> Int {
        switch section {
        case .boards: saver.boardCount
        case .jobs: saver.jobCount
        case .completed: saver.completedCount
        case .sessions: saver.sessionCount
        case .owningSessions: saver.owningSessionCount
        case .events: history.count
        case .keys: saver.keyCount
        case .bulkOperations: saver.bulkCount
        case .flow: saver.flowCount
        }
    }

    /// Writes the next item of a section; false if there is none.
    private mutating func writeItem(_ section: SnapshotFormat.Section, to writer: inout ByteWriter) -> Bool {
        switch section {
        case .boards:
            if let key = saver.nextTimedKey() {
                let frame = begin(&writer)
                writer.saved(key)
                writer.endFrame(frame)
                return true
            }
            guard let board = saver.nextBoard() else { return false }
            let frame = begin(&writer)
            writer.saved(board)
            writer.endFrame(frame)
        case .jobs, .completed:
            guard let job = section == .jobs ? saver.nextJob() : saver.nextCompleted() else { return false }
            let frame = begin(&writer)
            writer.saved(job)
            writer.endFrame(frame)
        case .sessions:
            return writeSessionOrOutcome(to: &writer)
        case .owningSessions:
            return writeOwningSessionOrEntity(to: &writer)
        case .events:
            guard position < history.nextPosition else { return false }
            let frame = begin(&writer)
            writer.event(history[position])
            writer.endFrame(frame)
            position += 1
        case .keys:
            guard let key = saver.nextKey() else { return false }
            let frame = begin(&writer)
            writer.saved(key)
            writer.endFrame(frame)
        case .bulkOperations:
            guard let operation = saver.nextBulk() else { return false }
            let frame = begin(&writer)
            writer.bulkOperation(operation)
            writer.endFrame(frame)
        case .flow:
            guard let part = saver.nextFlow() else { return false }
            let frame = begin(&writer)
            writer.saved(part)
            writer.endFrame(frame)
        }
        return true
    }

    private mutating func writeOwningSessionOrEntity(to writer: inout ByteWriter) -> Bool {
        if let entity = saver.nextEntity() {
            let frame = begin(&writer)
            writer.saved(entity)
            writer.endFrame(frame)
            return true
        }
        guard let (session, entities) = saver.nextOwningSession() else { return false }
        let frame = begin(&writer)
        writer.saved(session)
        writer.varint(UInt64(entities))
        writer.endFrame(frame)
        return true
    }

    private mutating func writeSessionOrOutcome(to writer: inout ByteWriter) -> Bool {
        if let outcome = saver.nextOutcome() {
            let frame = begin(&writer)
            writer.saved(outcome)
            writer.endFrame(frame)
            return true
        }
        guard let (session, outcomes) = saver.nextSession() else { return false }
        let frame = begin(&writer)
        writer.saved(session)
        writer.varint(UInt64(outcomes))
        writer.endFrame(frame)
        return true
    }
}
