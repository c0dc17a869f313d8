import BoardState
import Consensus
import DiskSimulation
import EventLog
import NodeEngine
import NodeStorage

/// Backs up a copy of a node's folder as the faults have left it, and restores that while the power fails.
struct BackupCheck {
    private static let options = EventLogOptions(segmentBytes: 16 << 10)

    let settings: EngineSettings
    /// The committed entries, from the first one on.
    let committed: [Entry]
    /// The last position that the cluster has given.
    let lastPosition: UInt64
    /// All large details, by their keys.
    let details: [UInt64: [UInt8]]
    var random: SplitMix64
    /// A fault may have taken some of them from the folder.
    var mayLackDetails = false
    /// Nil if the node keeps no journal.
    var archive: ArchiveBackupCheck?

    /// Returns false if the folder is too damaged for a backup, or has no entries.
    mutating func run(on folder: SimulatedDisk) throws -> Bool {
        let source: BackupSource
        do {
            source = try BackupSource(
                on: folder, end: .commit, fromOldest: random.below(2) == 0, withArchive: archive != nil, version: "", time: 0,
                format: { file throws(EventLogError) in try file.format() },
                details: { [settings] file throws(EventLogError) in
                    try .named(by: file, on: folder, mayLack: true, limits: settings.limits)
                })
        } catch {
            guard [.damaged, .missing, .notInLog].contains(error.code) else { throw Violation("a backup fails: \(error)") }
            return false
        }
        var bytes = try source.read(maxBytes: .max)
        if source.header.hasArchive { bytes = try archive?.complete(bytes, settings: settings, &random) ?? bytes }
        let backup = try replay(bytes, into: SimulatedDisk())
        guard archive == nil || source.header.hasArchive || !backup.state.machine.hasArchive else {
            throw Violation("a backup lacks the archive")
        }
        guard backup.lackingDetails == 0 || mayLackDetails else { throw Violation("a backup lacks some large details") }
        var expected = AppliedState(limits: settings.limits)
        let blocks = BlockDecoder { try? BlockCodec.payload(of: $0) }
        for entry in committed.prefix(Int(backup.header.last.index)) { _ = try expected.replay(entry, blockDecoder: blocks) }
        guard backup.state.index == expected.index, Fingerprint.of(backup.state.machine) == Fingerprint.of(expected.machine)
        else {
            throw Violation("a backup through entry \(backup.state.index) differs from the committed log")
        }
        let restored = try restore(bytes)
        guard JobState.allCases.allSatisfy({ restored.totals(state: $0) == expected.machine.totals(state: $0) }) else {
            throw Violation("a restored node has other jobs than its backup")
        }
        // Each fence comes with an event, so no fence is above the last position.
        guard min(restored.lastPosition, restored.highestFence) >= lastPosition, restored.sessionCount == 0 else {
            throw Violation("a restored node would repeat fences or positions, or continue a session")
        }
        return true
    }

    private mutating func replay(_ bytes: [UInt8], into disk: SimulatedDisk) throws -> BackupReplay.Contents {
        func folder() throws(EventLogError) -> any Disk {
            try RestoreMarker.set(on: disk)
            return disk
        }
        var replay = BackupReplay(settings: settings, archive: { nil }, details: folder)
        var rest = bytes[...]
        while case let piece = rest.prefix(1 + Int(random.below(8192))), !piece.isEmpty {
            try replay.take(Array(piece))
            rest = rest.dropFirst(piece.count)
        }
        return try replay.finish()
    }

    /// Restores until the folder is no longer marked or empty, as an operator would, and starts a node from it.
    private mutating func restore(_ bytes: [UInt8]) throws -> BoardMachine {
        let generation = Generation(now: 1_800_000_000_000, mark: 0)
        let disk = SimulatedDisk()
        var isDone = false
        var calls = 150 as UInt64
        repeat {
            disk.callsUntilPowerLoss = Int(random.below(exchange(&calls, with: 2 * calls)))
            do {
                let backup = try replay(bytes, into: disk)
                guard let cluster = NewFolder(restoring: backup, settings: settings, voters: [1], generation: generation) else {
                    throw Violation("a generation is refused")
                }
                try cluster.write(node: 1, on: disk, options: Self.options, chance: 0)
                isDone = true
            } catch {
                // Any other failure would repeat forever.
                guard disk.callsUntilPowerLoss == 0 else { throw Violation("a restore fails: \(error)") }
            }
            disk.crash(using: &random)
        } while try !isDone && RestoreMarker.isWritable(disk)
        try RestoreMarker.refuse(on: disk)
        let found = try NodeRecovery.open(
            on: disk, node: NodeID(1), voters: [NodeID(1)], settings: settings, options: Self.options, seed: 0,
            now: Moment(monotonic: 0, wall: 0))
        guard case .whole(let node) = found, node.log.generation == generation.number else {
            throw Violation("a restored folder is damaged, or lacks its generation")
        }
        for reference in node.engine.state.machine.detailsReferences {
            guard case let found = try node.details.read(reference),
                found == details[reference.key] || found == nil && mayLackDetails
            else { throw Violation("a restored node lacks the details of position \(reference.key)") }
        }
        return node.engine.state.machine
    }
}
