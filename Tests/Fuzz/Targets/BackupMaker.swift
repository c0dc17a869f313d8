import BoardState
import Consensus
package import DiskSimulation
package import EventLog
package import NodeEngine
import NodeStorage
import WireFormat

/// Creates the backups that fuzzing starts from.
package enum BackupMaker {
    package static let settings = EngineSettings(cluster: Digests.cluster, clientAddresses: [:])
    package static let options = EventLogOptions(segmentBytes: 16 << 10)

    /// A snapshot of entry 2, and entries 3 and 4.
    package static let withSnapshot = backup(fromOldest: false)
    /// Entries 1 to 4.
    package static let logOnly = backup(fromOldest: true)

    /// The first one, with the archive of its events.
    package static let withArchive: [UInt8] = {
        do {
            let disk = try folder()
            let files = SimulatedDisk()
            let journal = try ArchiveService(
                on: files, cluster: Digests.cluster, options: ArchiveOptions(), finished: ArchiveOptions())
            var state = AppliedState()
            let blocks = BlockDecoder { try? BlockCodec.payload(of: $0) }
            state.record(in: journal)
            let (log, _) = try EventLog.open(on: disk, identity: LogIdentity(cluster: Digests.cluster, node: 2), options: options)
            for entry in try log.read(from: 1, through: 4, maxBytes: .max) { _ = try state.replay(entry, blockDecoder: blocks) }
            state.endRecording(in: journal)
            try log.raise(to: .four)
            log.close()
            let source = try BackupSource(
                on: disk, end: .last, fromOldest: false, withArchive: true, version: "0.4.0", time: 2000
            ) { _ in nil }
            return try FolderArchive(on: files, cluster: source.header.cluster).appended(to: source.read(maxBytes: .max))
        } catch {
            preconditionFailure("\(error)")
        }
    }()

    /// A snapshot with two jobs of large details, and their records.
    package static let withDetails: [UInt8] = {
        do {
            let disk = SimulatedDisk()
            var state = AppliedState()
            var configuration = Configuration(voters: [NodeID(1)])
            configuration.format = .six
            state.configure(configuration)
            state.collectDetails()
            let jobs = ["1", "2"].map { digit in
                NewJob(
                    id: JobID(high: 1, low: UInt64(digit) ?? 0), name: "n",
                    details: Array(String(repeating: digit, count: 1100).utf8))
            }
            let commands: [Command] = [
                .openSession(SessionKey(high: 1, low: 1), ttlMilliseconds: 60_000), .post(board: "b", jobs: jobs),
            ]
            let draft = EntryDraft(
                kind: .commands, term: 1, index: 1, time: 1000, firstCommand: 1, commandCount: 2, parent: .zero, payload: [])
            _ = state.apply(BlockCodec.seal(draft, cluster: 0), count: 2) {
                SessionCommand(session: UInt64($0), sequence: 1, acknowledgedBelow: 0, command: commands[$0])
            } outcome: { _, _ in
            }
            let added = state.takeDetailsChanges()?.added ?? []
            var sixth = settings
            sixth.newestFormat = .six
            try NewFolder(state, term: 2, origin: .zero, membership: Membership(voters: [1]), settings: sixth)
                .write(node: 1, on: disk, options: options, chance: 0)
            let files = try DetailsService(on: disk, settings: settings)
            for work in [DetailsWork.store(added), .sync(1)] { _ = try files.carryOut(work) }
            return try BackupSource(on: disk, end: .last, fromOldest: false, version: "0.6.0", time: 2000) {
                snapshot throws(EventLogError) in try .named(by: snapshot, on: disk, mayLack: false)
            }
            .read(maxBytes: .max)
        } catch {
            preconditionFailure("\(error)")
        }
    }()

    /// A folder with the commands of `SnapshotMaker` at the times 1000 to 1003, committed through entry 3, and a snapshot of
    /// entry 2.
    package static func folder() throws -> SimulatedDisk {
        let disk = SimulatedDisk()
        let (log, _) = try EventLog.open(on: disk, identity: LogIdentity(cluster: Digests.cluster, node: 2), options: options)
        defer { log.close() }
        var state = AppliedState()
        var last = EntrySummary.beforeFirst
        for calls in SnapshotMaker.blocks {
            let draft = EntryDraft(
                kind: .commands, term: 3, index: last.index + 1, time: 1000 + last.index, firstCommand: last.nextCommand,
                commandCount: UInt32(calls.count), parent: last.digest, payload: CommandCodec.encode(calls))
            let entry = BlockCodec.seal(draft, cluster: log.cluster)
            let vote = HardState(term: 3, vote: nil)
            try log.append([LogWrite(number: 1, hardState: vote, truncateFrom: nil, entries: [entry], commit: last.index)])
            _ = state.apply(entry, count: calls.count, call: { calls[$0] }) { _, _ in }
            last = entry.summary
            if last.index == 2 { _ = try SnapshotService(on: disk, settings: settings, chunkBytes: 256).write(state, upTo: last) }
        }
        try log.markDurable()
        return disk
    }

    private static func backup(fromOldest: Bool) -> [UInt8] {
        do {
            return try BackupSource(on: try folder(), end: .last, fromOldest: fromOldest, version: "0.2.0", time: 2000) { _ in nil
            }
            .read(maxBytes: .max)
        } catch {
            preconditionFailure("\(error)")
        }
    }
}
