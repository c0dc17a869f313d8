import BoardState
import Consensus
import EventLog
import NodeEngine

/// The large details of a backup that is being replayed: the records that its snapshot names, and those that its log sets.
struct RestoredDetails {
    /// Writes a marked folder, which is opened only if there is something to write.
    private final class Files: DetailsRecorder {
        private let settings: EngineSettings
        private let open: BackupReplay.FolderOpener
        private(set) var writer: DetailsWriter?

        init(_ settings: EngineSettings, open: @escaping BackupReplay.FolderOpener) {
            self.settings = settings
            self.open = open
        }

        var hasFiles: Bool { writer != nil }

        func append(_ records: [DetailsRecord]) throws(EventLogError) {
            if writer == nil {
                writer = try DetailsWriter(on: try open(), cluster: BlockCodec.clusterTag(settings.cluster), settings.details)
            }
            try writer?.append(records)
        }

        func store(_ details: [LargeDetails]) throws -> [UInt64] {
            try append(details.map(DetailsRecord.init))
            return details.map(\.key)
        }

        func read(_ reference: DetailsReference) throws -> [UInt8]? { try writer?.source.details(reference) }
    }

    /// Nil if the backup is only verified.
    private let files: Files?
    private var replay: DetailsReplay
    /// What the snapshot names after the last record so far.
    private var expected: ArraySlice<DetailsReference> = []
    private var lacking: Set<UInt64> = []
    private var batch: (records: [DetailsRecord], bytes: Int) = ([], 0)

    init(_ settings: EngineSettings, folder: BackupReplay.FolderOpener?) {
        files = folder.map { Files(settings, open: $0) }
        replay = DetailsReplay(settings.details, files: files)
    }

    var hasFiles: Bool { files?.hasFiles == true }

    /// To be called with the snapshot's state.
    mutating func begin(_ state: inout AppliedState) {
        expected = state.machine.detailsReferences[...]
        if files != nil { state.collectDetails() }
    }

    mutating func add(_ record: DetailsRecord) throws(EventLogError) {
        while let first = expected.first, first.key < record.reference.key { lacking.insert(expected.removeFirst().key) }
        guard expected.popFirst() == record.reference, record.details() != nil else {
            throw EventLogError(.damaged, "the backup has other details for position \(record.reference.key) than its snapshot")
        }
        guard files != nil else { return }
        batch.records.append(record)
        batch.bytes += record.bytes.count
        if batch.bytes >= 1 << 20 { try writeBatch() }
    }

    /// Takes what the state has set since the last call. No record may follow.
    mutating func record(_ state: inout AppliedState) throws(EventLogError) {
        try writeBatch()
        if !expected.isEmpty { lacking.formUnion(exchange(&expected, with: []).map(\.key)) }
        try Self.writing { try replay.take(from: &state) }
    }

    /// Makes the files durable. Returns the number of the state's jobs whose details the backup lacks.
    mutating func finish(_ state: AppliedState) throws(EventLogError) -> Int {
        try Self.writing { try replay.flush() }
        try files?.writer?.close()
        // A node would have them repaired, but a restore must not begin that way.
        if let fault = files?.writer?.catalog.with(\.fault) { throw EventLogError(.disk, fault) }
        return lacking.isEmpty ? 0 : state.machine.detailsReferences.count { lacking.contains($0.key) }
    }

    private mutating func writeBatch() throws(EventLogError) {
        if !batch.records.isEmpty { try files?.append(exchange(&batch, with: ([], 0)).records) }
    }

    private static func writing(_ work: () throws -> Void) throws(EventLogError) {
        do { try work() } catch { throw error as? EventLogError ?? EventLogError(.disk, "\(error)") }
    }
}
