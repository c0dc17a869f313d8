package import BoardState
package import Consensus
import WireFormat

/// Reads the bytes of a `SnapshotEncoder`, in pieces that can be cut anywhere.
///
/// It accepts arbitrary bytes: invalid ones cause a `SnapshotError`, and it never reserves more memory than the received bytes
/// can fill. A state that it returns was checked as a whole. After an error it only throws.
///
/// It can also check whether a state can be read from the bytes, with memory for a small part of the jobs at a time.
package struct SnapshotDecoder: Sendable {
    /// What is known of the state even if it is only checked.
    package struct Outline: Sendable {
        fileprivate var index: UInt64 = 0
        fileprivate var configuration: Configuration?
        /// The position of the last event.
        package fileprivate(set) var position: UInt64 = 0
        /// The position of the first event that the snapshot has, or else of the next one.
        package fileprivate(set) var firstEvent: UInt64 = 0
        package fileprivate(set) var archive: [ArchivePart: ArchivePlan] = [:]
        /// The details references of the jobs read so far; nil unless the decoder collects only those.
        package fileprivate(set) var references: [DetailsReference]?
        package fileprivate(set) var hasAllReferences = false
    }

    private enum Stage {
        case start
        case state
        case section(SavedSection)
        /// A section, with the number of items left.
        case items(SavedSection, UInt64)
        /// Keys left of the last board, then boards left.
        case keys(UInt64, boards: UInt64)
        /// Outcomes left of the last session, then sessions left.
        case outcomes(UInt64, sessions: UInt64)
        /// Entities left of the last session that owns claims, then such sessions left.
        case entities(UInt64, sessions: UInt64)
        case end
        case done
        case failed
    }

    /// The size of the magic and the format.
    private static let startLength = 8
    private static let jobsAtOnce = 64

    private let limits: BoardLimits
    private let rememberedEvents: Int
    /// Nil if the state is to be read.
    private let pageBytes: Int?
    private var stage = Stage.start
    /// Known after the first bytes.
    package private(set) var format = DataFormat.one
    package private(set) var outline = Outline()
    private var restorer: BoardRestorer?
    private var recentEvents: RecentEvents
    /// The received part of an incomplete record.
    private var pending: [UInt8] = []
    /// The number of whole records read, and their bytes.
    private var records: UInt64 = 0
    private var bytes: UInt64 = 0
    /// The largest calculated size of the state and its events that this node accepts.
    private let largest: UInt64
    /// The calculated size of the state and the events, according to the snapshot.
    private var accounted: (state: UInt64, events: UInt64) = (0, 0)
    /// The calculated size of the events received.
    private var eventBytes: UInt64 = 0
    /// The expected fingerprint of the state.
    private var fingerprint: UInt64 = 0

    /// `rememberedEvents`: the number of events that the state will remember, whatever the snapshot has. `largest`: snapshots
    /// with a larger calculated size are refused. `pageBytes`: if set, the state is only checked, in pages of about this size,
    /// and `finishCheck` takes the place of `finish`.
    package init(limits: BoardLimits, rememberedEvents: Int, largest: UInt64 = .max, pageBytes: Int? = nil) {
        self.largest = largest
        self.limits = limits
        self.pageBytes = pageBytes
        self.rememberedEvents = pageBytes == nil ? rememberedEvents : 1
        recentEvents = RecentEvents(capacity: self.rememberedEvents)
    }

    /// Reads only what the outline's `references` take, and ignores the bytes after that.
    package init(findingReferences limits: BoardLimits) {
        self.init(limits: limits, rememberedEvents: 1, pageBytes: 4 << 20)
        outline.references = []
    }

    /// Decodes the next bytes.
    package mutating func take(_ piece: [UInt8]) throws(SnapshotError) {
        do {
            var rest = piece[...]
            // Only a record that spans pieces is copied.
            while !pending.isEmpty, !rest.isEmpty {
                let missing = pendingLength - pending.count
                var record: [UInt8] = []
                swap(&record, &pending)
                record += rest.prefix(missing)
                rest = rest.dropFirst(missing)
                if try record.withUnsafeBytes({ try readRecords($0) }) == 0 { swap(&record, &pending) }
            }
            let read = try rest.withUnsafeBytes { try readRecords($0) }
            pending += rest.dropFirst(read)
        } catch {
            stage = .failed
            restorer = nil
            throw error as? SnapshotError ?? SnapshotError("\(error)")
        }
    }

    /// The size of the incomplete record, as far as its received part tells.
    private var pendingLength: Int {
        if case .start = stage { return Self.startLength }
        guard pending.count >= SnapshotFormat.prefixLength else { return SnapshotFormat.prefixLength }
        return SnapshotFormat.prefixLength
            + Int(UInt32(littleEndian: pending.withUnsafeBytes { $0.loadUnaligned(as: UInt32.self) }))
    }

    /// Returns the state, once all bytes are decoded. Only the fuzzer skips the fingerprint.
    package mutating func finish(checksFingerprint: Bool = true) throws(SnapshotError) -> AppliedState {
        var restorer = try takeRestorer()
        do throws(BrokenInvariant) {
            let machine = try restorer.finish()
            if checksFingerprint { try check(Fingerprint.of(machine)) }
            return AppliedState(
                machine: machine, recentEvents: recentEvents, index: outline.index, configuration: outline.configuration)
        } catch {
            throw SnapshotError(error.description)
        }
    }

    /// Returns the last entry in the state, once all bytes are decoded and a state can be read from them.
    package mutating func finishCheck() throws(SnapshotError) -> UInt64 {
        var restorer = try takeRestorer()
        do throws(BrokenInvariant) {
            try check(try restorer.finishCheck())
            return outline.index
        } catch {
            throw SnapshotError(error.description)
        }
    }

    private mutating func takeRestorer() throws(SnapshotError) -> BoardRestorer {
        guard case .done = stage, let restorer else {
            if case .failed = stage { throw SnapshotError("the snapshot was already rejected") }
            throw SnapshotError("the snapshot is truncated after \(bytes) bytes")
        }
        self.restorer = nil
        stage = .failed
        return restorer
    }

    /// Known after the first record.
    package var configuration: Configuration? { outline.configuration }

    private func check(_ found: UInt64) throws(BrokenInvariant) {
        guard found == fingerprint else { throw BrokenInvariant("the restored state differs from the saved state") }
    }

    /// Reads all whole records and returns the number of their bytes.
    private mutating func readRecords(_ all: UnsafeRawBufferPointer) throws -> Int {
        var offset = 0
        if case .start = stage {
            guard all.count >= Self.startLength else { return 0 }
            var reader = ByteReader(UnsafeRawBufferPointer(rebasing: all[..<Self.startLength]))
            guard try reader.u32() == SnapshotFormat.magic else { throw SnapshotError("not a snapshot") }
            let version = try reader.u32()
            guard let format = UInt16(exactly: version).flatMap(DataFormat.init) else {
                throw SnapshotError("the snapshot has format \(version), which this version does not know")
            }
            self.format = format
            stage = .state
            offset = Self.startLength
        }
        var jobs: [SavedJob] = []
        while all.count - offset >= SnapshotFormat.prefixLength {
            guard !outline.hasAllReferences else { return all.count }
            let length = Int(UInt32(littleEndian: all.loadUnaligned(fromByteOffset: offset, as: UInt32.self)))
            guard length <= SnapshotFormat.longestRecord else {
                throw SnapshotError("a record of \(length) bytes exceeds the maximum size")
            }
            let start = offset + SnapshotFormat.prefixLength
            guard length <= all.count - start else { break }
            var reader = ByteReader(UnsafeRawBufferPointer(rebasing: all[start..<start + length]))
            try read(&reader, at: bytes + UInt64(offset), jobs: &jobs)
            try reader.finish()
            records += 1
            offset = start + length
            // The list of purges is not accounted.
            let purges = format.has(.purgeLedger) ? UInt64((limits.listedPurges + 100) * (limits.boardNameBytes + 64)) : 0
            guard bytes + UInt64(offset) <= accounted.state &+ accounted.events &+ purges else {
                throw SnapshotError("the snapshot is longer than its declared \(accounted.state &+ accounted.events) bytes")
            }
        }
        try add(&jobs)
        if case .done = stage, offset < all.count { throw SnapshotError("unexpected bytes after the end") }
        bytes += UInt64(offset)
        return offset
    }

    private mutating func add(_ jobs: inout [SavedJob]) throws(BrokenInvariant) {
        try restorer?.add(jobs)
        jobs.removeAll(keepingCapacity: true)
    }

    /// `jobs`: those that were read and not yet added.
    private mutating func read(_ reader: inout ByteReader, at start: UInt64, jobs: inout [SavedJob]) throws {
        switch stage {
        case .state:
            try expect(SnapshotFormat.stateKind, try reader.u8())
            outline.index = try reader.varint()
            let counters = try reader.savedCounters()
            outline.position = counters.lastPosition
            accounted = (counters.accountedBytes, try reader.varint())
            if reader.remaining > 0 {
                accounted.state &+= UInt64(reader.remaining)
                outline.configuration = Configuration(bytes: ArraySlice(try reader.view(reader.remaining)))
                guard let found = outline.configuration, found.index <= outline.index, found.format == format,
                    format.has(.memberChanges)
                else {
                    throw SnapshotError("the snapshot's configuration is invalid")
                }
            }
            let (sum, isTooLarge) = accounted.state.addingReportingOverflow(accounted.events)
            guard !isTooLarge, sum <= largest else {
                throw SnapshotError(
                    "the state (\(accounted.state) bytes) and its events (\(accounted.events) bytes) exceed this node's "
                        + "limit of \(largest) bytes"
                )
            }
            restorer = try BoardRestorer(limits: limits, counters: counters, format: format, pageBytes: pageBytes)
            stage = .section(.boards)
        case .section(var section):
            let kind = try reader.u8()
            while section.isOptional, kind != section.rawValue {
                guard let next = section.next else {
                    try expect(SnapshotFormat.endKind, kind)
                    return try readEnd(&reader, at: start)
                }
                section = next
            }
            try expect(section.rawValue, kind)
            let count = try reader.varint()
            if section.isOptional, count == 0 { throw SnapshotError("an empty section of kind \(kind)") }
            if section == .events {
                guard count <= outline.position else { throw SnapshotError("more events than the event counter allows") }
                outline.firstEvent = outline.position - count + 1
                recentEvents = RecentEvents(capacity: rememberedEvents, nextPosition: outline.firstEvent)
            }
            goOn(section, left: count)
        case .items(let section, let left):
            try readItem(section, left: left - 1, &reader, jobs: &jobs)
        case .keys(let left, let boards):
            try restorer?.add(try reader.savedTimedKey())
            if left > 1 { stage = .keys(left - 1, boards: boards) } else { goOn(.boards, left: boards) }
        case .outcomes(let left, let sessions):
            try restorer?.add(try reader.savedOutcome())
            goOnWithOutcomes(left - 1, sessions: sessions)
        case .entities(let left, let sessions):
            try restorer?.add(try reader.savedEntity())
            goOnWithEntities(left - 1, sessions: sessions)
        case .end:
            try expect(SnapshotFormat.endKind, try reader.u8())
            try readEnd(&reader, at: start)
        case .done: throw SnapshotError("unexpected bytes after the end")
        case .start, .failed: throw SnapshotError("the snapshot was already rejected")
        }
    }

    private mutating func readEnd(_ reader: inout ByteReader, at start: UInt64) throws {
        guard try reader.varint() == records, try reader.varint() == start else {
            throw SnapshotError("the snapshot's totals don't match its contents")
        }
        fingerprint = try reader.u64()
        guard eventBytes == accounted.events else {
            throw SnapshotError("the events take \(eventBytes) bytes, not the declared \(accounted.events)")
        }
        stage = .done
    }

    private mutating func readItem(_ section: SavedSection, left: UInt64, _ reader: inout ByteReader, jobs: inout [SavedJob])
        throws
    {
        switch section {
        case .boards:
            let board = try reader.savedBoard()
            try restorer?.add(board)
            if board.timedKeys > 0 {
                stage = .keys(board.timedKeys, boards: left)
                return
            }
        case .jobs where outline.references != nil:
            if let reference = try reader.savedJob().job.detailsReference { outline.references?.append(reference) }
        case .jobs:
            jobs.append(try reader.savedJob())
            if left == 0 || jobs.count == Self.jobsAtOnce { try add(&jobs) }
        case .completed: try restorer?.addCompleted(try reader.savedJob())
        case .keys: try restorer?.add(try reader.savedKey())
        case .conversations: try restorer?.add(try reader.savedConversation())
        case .bulkOperations: try restorer?.add(try reader.bulkOperation())
        case .flow:
            let flow = try reader.savedFlow()
            if case .result(.archive(let part, let plan)) = flow { outline.archive[part] = plan }
            try restorer?.add(flow)
        case .sessions:
            try restorer?.add(try reader.savedSession())
            return goOnWithOutcomes(try reader.varint(), sessions: left)
        case .owningSessions:
            try restorer?.add(try reader.savedOwningSession())
            return goOnWithEntities(try reader.varint(), sessions: left)
        case .events:
            let event = try reader.event()
            guard event.position == recentEvents.nextPosition else {
                throw SnapshotError("found event \(event.position) instead of \(recentEvents.nextPosition)")
            }
            eventBytes += UInt64(event.byteCount)
            guard eventBytes <= accounted.events else {
                throw SnapshotError("the events exceed their declared \(accounted.events) bytes")
            }
            recentEvents.append([event])
        }
        goOn(section, left: left)
    }

    private mutating func goOnWithOutcomes(_ outcomes: UInt64, sessions: UInt64) {
        if outcomes > 0 { stage = .outcomes(outcomes, sessions: sessions) } else { goOn(.sessions, left: sessions) }
    }

    private mutating func goOnWithEntities(_ entities: UInt64, sessions: UInt64) {
        if entities > 0 { stage = .entities(entities, sessions: sessions) } else { goOn(.owningSessions, left: sessions) }
    }

    private mutating func goOn(_ section: SavedSection, left: UInt64) {
        if left == 0, section == .jobs { outline.hasAllReferences = outline.references != nil }
        if left > 0 { stage = .items(section, left) } else { stage = section.next.map { .section($0) } ?? .end }
    }

    private func expect(_ kind: UInt8, _ found: UInt8) throws {
        guard found == kind else { throw SnapshotError("found a record of kind \(found) instead of \(kind)") }
    }
}
