import Consensus
import DiskSimulation
import EventLog

/// Creates data folders in memory for fuzzing the log.
package enum LogFolderMaker {
    static let identity = LogIdentity(cluster: Digests.cluster, node: 1)
    static let options = EventLogOptions(segmentBytes: 8 << 10)
    static let pageBytes = 4096

    /// The superblock of a new log, which constrains the segments least.
    package static let superblock: [UInt8] = {
        let disk = SimulatedDisk()
        promised { try EventLog.open(on: disk, identity: identity, options: options).0.close() }
        return disk.contents("superblock") ?? []
    }()

    /// Consecutive blocks. The compressed one is made by hand, since another LZ4 version may produce other bytes.
    package static let sampleBlocks = sampleEntries.map(\.block) + [compressedBlock]

    private static let sampleEntries: [Entry] = {
        var entries: [Entry] = []
        for count in 1...4 {
            let last = entries.last?.summary ?? .beforeFirst
            let draft = EntryDraft(
                kind: EntryKind.allCases[count % 3], term: 1, index: last.index + 1, time: last.time + 7,
                firstCommand: last.nextCommand, commandCount: 2, parent: last.digest,
                payload: [UInt8](repeating: UInt8(count), count: 10 * count))
            entries.append(BlockCodec.seal(draft, cluster: BlockCodec.clusterTag(Digests.cluster)))
        }
        return entries
    }()

    /// The letter "a" 200 times: one literal, a match of 194 bytes, and five last literals (LZ4 block format).
    private static let compressedBlock: [UInt8] = {
        let stored: [UInt8] = [0x1f, 0x61, 0x01, 0x00, 0xaf, 0x50, 0x61, 0x61, 0x61, 0x61, 0x61]
        var block = Array(sampleEntries[0].block[..<BlockCodec.headerBytes]) + stored
        block[6] = 1
        block.put(200 as UInt32, at: 52)
        block.put(UInt32(stored.count), at: 56)
        FuzzTarget.sealBlock(&block, in: 0..<block.count)
        return block
    }()

    /// Segments with votes, entries and a truncation.
    package static let sampleSegments: [UInt8] = (1...4).flatMap { sample["segment-0000000\($0)"] ?? [] }

    /// The superblock of the same folder.
    package static let sampleSuperblock = sample["superblock"] ?? []

    /// The folder's files by name.
    private static let sample: [String: [UInt8]] = {
        let disk = SimulatedDisk()
        let entries = sampleEntries
        let writes = [
            LogWrite(
                number: 1, hardState: HardState(term: 1, vote: NodeID(2)), truncateFrom: nil, entries: Array(entries[..<3]),
                commit: 1),
            LogWrite(number: 2, hardState: nil, truncateFrom: 3, entries: [], commit: 2),
            LogWrite(
                number: 3, hardState: HardState(term: 2, vote: nil), truncateFrom: nil, entries: [entries[2], entries[3]],
                commit: 2),
        ]
        promised {
            let log = try EventLog.open(on: disk, identity: identity, options: options).0
            for write in writes { try log.append([write]) }
            log.close()
        }
        var files: [String: [UInt8]] = [:]
        promised { for name in try disk.list() { files[name] = disk.contents(name) } }
        return files
    }()

    /// The sample folder with its first segment overwritten by zeros, so that its first entries are missing.
    private static func corruptSample() -> SimulatedDisk {
        let size = Int(options.segmentBytes)
        return folder(
            superblock: sampleSuperblock, segments: [UInt8](repeating: 0, count: size) + sampleSegments.dropFirst(size))
    }

    /// The patch file that repairs those missing blocks.
    package static let samplePatch: [UInt8] = {
        let disk = corruptSample()
        promised {
            let log = try EventLog.open(on: disk, identity: identity, options: options).0
            while log.missing != nil, try !log.repair(with: sampleEntries).isEmpty {}
            log.close()
        }
        return disk.contents("patch-00000001") ?? []
    }()

    static func folderWithHoles(patch: [UInt8]) -> SimulatedDisk {
        let disk = corruptSample()
        write(patch, to: "patch-00000001", on: disk)
        return disk
    }

    /// One copy of a superblock: the fields, zeros, and the digest.
    static func slot(_ fields: some Collection<UInt8>) -> [UInt8] {
        var bytes = Array(fields.prefix(pageBytes - Digests.bytes))
        bytes += [UInt8](repeating: 0, count: pageBytes - Digests.bytes - bytes.count)
        return bytes + Digests.of(bytes)
    }

    static func folder(superblock: [UInt8], segments: [UInt8]) -> SimulatedDisk {
        let disk = SimulatedDisk()
        write(superblock, to: "superblock", on: disk)
        let size = Int(options.segmentBytes)
        for (offset, start) in stride(from: 0, to: segments.count, by: size).enumerated() {
            var bytes = Array(segments[start..<min(start + size, segments.count)])
            bytes += [UInt8](repeating: 0, count: size - bytes.count)
            write(bytes, to: "segment-0000000\(offset + 1)", on: disk)
        }
        return disk
    }

    static func write(_ bytes: [UInt8], to name: String, on disk: SimulatedDisk) {
        promised {
            let file = try disk.open(name, create: true)
            defer { disk.close(file) }
            try bytes.withUnsafeBytes { try disk.write(file, at: 0, $0) }
            try disk.sync(file)
        }
    }

    /// Runs work that can't fail on a disk in memory.
    private static func promised(_ work: () throws -> Void) {
        do { try work() } catch { preconditionFailure("\(error)") }
    }
}
