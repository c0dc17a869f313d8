package import Consensus
package import EventLog
import BoardRules
package import NodeEngine
package import PeerProtocol
import WireFormat

/// Writes a node's own snapshots, gives pieces of them to peers, and receives the peers' snapshots.
///
/// It takes the engine's effects and returns the engine's inputs; the caller decides on which thread. Only one thread may use
/// it at a time. If that is not the log's thread, it needs a `Disk` of its own.
package final class SnapshotService {
    private let disk: any Disk
    private let store: SnapshotStore
    private let settings: EngineSettings
    /// See `SnapshotDecoder`.
    private let pageBytes: Int
    private var receiver: SnapshotReceiver?
    private var scrubber: SnapshotScrubber
    /// The snapshot that peers requested last, kept open.
    private var reading: SnapshotFile?

    /// `pageBytes`: how much of a state is in memory at a time while a snapshot is checked.
    /// `cluster`: its number in blocks, if `settings` may lack its name.
    package init(
        on disk: any Disk, settings: EngineSettings, cluster: UInt64? = nil, chunkBytes: Int = SnapshotContents.usualChunkBytes,
        pageBytes: Int = 4 << 20, reserve: DiskReserve? = nil
    ) {
        let disk = DiskShare(of: disk, reserve, for: .freeing)
        self.disk = disk
        self.pageBytes = pageBytes
        self.settings = settings
        store = SnapshotStore(on: disk, cluster: cluster ?? BlockCodec.clusterTag(settings.cluster), chunkBytes: chunkBytes)
        scrubber = SnapshotScrubber(store)
    }

    /// For a folder that is read without its cluster file.
    package convenience init(on disk: any Disk, of log: LogReport) {
        self.init(on: disk, settings: EngineSettings(cluster: log.identity.cluster, clientAddresses: [:]), cluster: log.cluster)
    }

    // MARK: Our own

    /// Writes a state as a snapshot and returns its reference once it is durable.
    ///
    /// The log is released behind it, on all nodes alike. If a rule for snapshots were wrong, no node could start again. So the
    /// snapshot is read from its file once more before it gets its name, and removed if no state can be restored from it.
    package func write(_ state: AppliedState, upTo last: EntrySummary) throws(EventLogError) -> EngineInput {
        let writer = try store.write(upTo: last)
        do throws(EventLogError) {
            try SnapshotEncoder.encode(state, to: writer.add)
            if case .failure(let fault) = try format(upTo: last.index, { try writer.readAgain($0) }) {
                writer.cancel()
                return .snapshotUnreadable(last.index, reason: fault.description)
            }
            let snapshot = try writer.finish()
            return .snapshotTaken(snapshot, storedBytes: try storedBytes(of: snapshot))
        } catch {
            writer.cancel()
            throw error
        }
    }

    /// The format of a snapshot, or why no state can be restored from it. `read` passes on all of its bytes, in order.
    private func format(
        upTo index: LogIndex, _ read: (([UInt8]) throws -> Void) throws -> Void
    ) throws(EventLogError) -> Result<DataFormat, SnapshotError> {
        var decoder = decoder(pageBytes: pageBytes)
        do {
            try read { try decoder.take($0) }
            let found = try decoder.finishCheck()
            return found == index ? .success(decoder.format) : .failure(SnapshotError("it holds the state at entry \(found)"))
        } catch let error as EventLogError {
            throw error
        } catch {
            return .failure(SnapshotError("\(error)"))
        }
    }

    private func decoder(pageBytes: Int?) -> SnapshotDecoder {
        SnapshotDecoder(
            limits: settings.limits, rememberedEvents: settings.rememberedEvents, largest: settings.loadableBytes,
            pageBytes: pageBytes)
    }

    /// Returns the format of another node's snapshot, and throws `damaged` if no state can be restored from it. To be called
    /// before the log is emptied for it.
    @discardableResult
    package func check(_ snapshot: SnapshotReference) throws(EventLogError) -> DataFormat {
        let file = try store.open(snapshot.index)
        defer { file.close() }
        let result = try format(upTo: snapshot.index) { take in
            for number in file.contents.chunks.indices { try take(try file.chunk(number)) }
        }
        return try result.mapError {
            EventLogError(.damaged, "the fetched snapshot up to entry \(snapshot.index) can't be read, so the log is kept: \($0)")
        }.get()
    }

    private func storedBytes(of snapshot: SnapshotReference) throws(EventLogError) -> UInt64 {
        let file = try store.open(snapshot.index)
        defer { file.close() }
        return file.storedByteCount
    }

    /// Removes the snapshots of entries before `index`.
    package func removeOlder(than index: LogIndex) throws(EventLogError) {
        closeOlder(than: index)
        try store.removeOlder(than: index)
    }

    /// An open file would keep its space on the disk after it is removed.
    package func closeOlder(than index: LogIndex) {
        if let reading, reading.contents.last.index < index { stopReading() }
        if let receiver, receiver.contents.last.index < index { self.receiver.take()?.close() }
    }

    /// Checks the next part of the snapshots. Returns the snapshot if it is corrupt.
    package func scrub(maxBytes: UInt64) throws(EventLogError) -> SnapshotCorruption? {
        guard let found = try scrubber.step(maxBytes: maxBytes) else { return nil }
        return SnapshotCorruption(found.index, found.snapshot, faults: found.faults)
    }

    // MARK: For peers

    /// The answer to a request about snapshots. If the requested snapshot is found corrupt, the result says so, so that it is
    /// repaired before the scrubber gets there. Nil if the request is about something else, or if descriptors or memory are
    /// short: "no snapshot" would be wrong then, and the peer asks again.
    package func answer(_ question: Transfer) -> (answer: Transfer, corruption: SnapshotCorruption?)? {
        switch question {
        case .askContents(let wanted):
            return answer(about: wanted) { .contents($0.contents.reference, table: $0.contents.encoded()) }
        case .askContentsAt(let index):
            return answer(at: index, refusal: .noSnapshot(nil)) { .contents($0.contents.reference, table: $0.contents.encoded()) }
        case .askChunk(let wanted, let number):
            return answer(about: wanted) { (file) throws(EventLogError) in
                guard number < file.contents.chunks.count else { return nil }
                return .chunk(wanted, number: number, stored: try file.storedChunk(Int(number)))
            }
        case .askBlock, .askCorruptBlock, .contents, .chunk, .noSnapshot, .block, .noBlock, .corruptBlock, .tookSnapshot,
            .askLogEnd, .logEnd, .grewOlder, .archive, .details:
            return nil
        }
    }

    /// Answers about the newest snapshot if `wanted` is nil.
    private func answer(
        about wanted: SnapshotReference?, _ give: (SnapshotFile) throws(EventLogError) -> Transfer?
    ) -> (answer: Transfer, corruption: SnapshotCorruption?)? {
        let newest: LogIndex?
        do throws(EventLogError) {
            newest = wanted == nil ? try store.indexes().first : nil
        } catch {
            return error.code == .transient ? nil : (.noSnapshot(wanted), nil)
        }
        guard let index = wanted?.index ?? newest else { return (.noSnapshot(wanted), nil) }
        return answer(at: index, refusal: .noSnapshot(wanted)) { (file) throws(EventLogError) in
            wanted == nil || file.contents.reference == wanted ? try give(file) : nil
        }
    }

    private func answer(
        at index: LogIndex, refusal: Transfer, _ give: (SnapshotFile) throws(EventLogError) -> Transfer?
    ) -> (answer: Transfer, corruption: SnapshotCorruption?)? {
        var name: SnapshotReference?
        do throws(EventLogError) {
            let file = try file(at: index)
            name = file.contents.reference
            return (try give(file) ?? refusal, nil)
        } catch {
            stopReading()
            guard error.code != .transient else { return nil }
            return (refusal, error.code == .damaged ? SnapshotCorruption(index, name, faults: ["\(error)"]) : nil)
        }
    }

    /// Returns a snapshot's file, which stays open for the next request.
    private func file(at index: LogIndex) throws(EventLogError) -> SnapshotFile {
        if let reading, reading.contents.last.index == index { return reading }
        stopReading()
        let file = try store.open(index)
        reading = file
        return file
    }

    private func stopReading() {
        reading?.close()
        reading = nil
    }

    // MARK: From peers

    /// Prepares for receiving the chunks of a snapshot. Intact chunks that are already here are not requested again, even if
    /// the rest of that snapshot is corrupt.
    package func open(_ snapshot: SnapshotReference, table: [UInt8]) throws(EventLogError) -> EngineInput {
        guard let contents = SnapshotContents(table), contents.reference == snapshot else {
            throw EventLogError(.damaged, "a peer's table of contents does not match the snapshot up to \(snapshot.index)")
        }
        receiver?.close()
        receiver = nil
        let check = try? store.check(snapshot.index)
        if let check, check.snapshot == snapshot, check.faults.isEmpty {
            return .snapshotOpened(snapshot, missing: [], count: contents.chunks.count)
        }
        let receiver = try SnapshotReceiver(on: disk, contents: contents)
        if check?.snapshot == snapshot { try copyIntactChunks(into: receiver) }
        self.receiver = receiver
        return .snapshotOpened(snapshot, missing: receiver.missing, count: contents.chunks.count)
    }

    /// Takes over the intact chunks of a corrupt snapshot.
    private func copyIntactChunks(into receiver: SnapshotReceiver) throws(EventLogError) {
        let file = try store.open(receiver.contents.last.index)
        defer { file.close() }
        for number in receiver.missing {
            guard let stored = try? file.storedChunk(Int(number)) else { continue }
            _ = try receiver.put(stored, number: number)
        }
    }

    package func put(
        _ snapshot: SnapshotReference, number: UInt32, _ stored: [UInt8]
    ) throws(EventLogError) -> EngineInput {
        guard let receiver, receiver.contents.last == snapshot.last else {
            return .chunkStored(snapshot, number: number, isRight: false)
        }
        do {
            return .chunkStored(snapshot, number: number, isRight: try receiver.put(stored, number: number))
        } catch {
            // The node's own next snapshot may fit.
            if error.code == .noSpace { self.receiver.take()?.discard() }
            throw error
        }
    }

    /// Makes the fetched snapshot durable and reads its state, unless it only replaces a corrupt file. Throws `EventLogError`,
    /// or the decoder's errors.
    package func finish(_ snapshot: SnapshotReference, readingState: Bool) throws -> EngineInput {
        // The file that it replaces may be open.
        if reading?.contents.last.index == snapshot.index { stopReading() }
        if let receiver {
            self.receiver = nil
            do throws(EventLogError) {
                _ = try receiver.finish()
            } catch {
                if error.code == .noSpace { receiver.discard() } else { receiver.close() }
                throw error
            }
        }
        guard readingState else { return .snapshotRepaired(snapshot) }
        let file = try store.open(snapshot.index)
        defer { file.close() }
        return .snapshotReady(snapshot, try state(in: file), storedBytes: file.storedByteCount)
    }

    private func state(in file: SnapshotFile) throws -> AppliedState {
        var decoder = decoder(pageBytes: nil)
        try file.forEachChunk { try decoder.take($0) }
        let state = try decoder.finish()
        guard state.index == file.contents.last.index else {
            throw EventLogError(.damaged, "the snapshot up to \(file.contents.last.index) holds the state at \(state.index)")
        }
        return state
    }

    // MARK: At the start

    /// The newest intact snapshot that the log continues from, and why newer ones were skipped. Throws `transient` instead of
    /// skipping a snapshot that can't be opened at the moment.
    package func newest(
        fitting log: RecoveredLog
    ) throws(EventLogError) -> (found: RecoveredSnapshot?, damaged: [String]) {
        try first(of: try store.indexes(), fitting: log.summary(at:))
    }

    /// The oldest intact snapshot, for callers that want to read as much of the log as possible. `summary` returns the log's
    /// entries.
    package func oldest(
        fitting summary: (LogIndex) -> EntrySummary?
    ) throws(EventLogError) -> (found: RecoveredSnapshot?, damaged: [String]) {
        try first(of: try store.indexes().reversed(), fitting: summary)
    }

    private func first(
        of indexes: [LogIndex], fitting summary: (LogIndex) -> EntrySummary?
    ) throws(EventLogError) -> (found: RecoveredSnapshot?, damaged: [String]) {
        var damaged: [String] = []
        for index in indexes {
            guard let last = summary(index) else { continue }
            do {
                let file = try store.open(index)
                defer { file.close() }
                guard file.contents.last == last else { continue }
                let state = try state(in: file)
                return (
                    RecoveredSnapshot(snapshot: file.contents.reference, state: state, storedBytes: file.storedByteCount), damaged
                )
            } catch let error as EventLogError where error.code == .newer || error.code == .transient {
                throw error
            } catch {
                damaged.append("\(error)")
            }
        }
        return (nil, damaged)
    }
}
