import BoardState
import Crypto
import DiskSimulation
import EventLog
import NodeEngine
import NodeStorage

extension FuzzTarget {
    static let backup = FuzzTarget("backup") { checkBackup($0) }

    /// Corrects the digests and the fields that repeat others. Written from `Docs/Formats/Backup.md`.
    static let backupSealed = FuzzTarget("backup-sealed") { bytes in
        guard bytes.count >= 544 else { return }
        var file = bytes
        var offset = 512
        var parent = Array(file[88..<104])
        while offset + 4 <= file.count - 32, case let end = offset + 4 + Int(file.number32(at: offset)), end <= file.count - 32 {
            let start = offset + 4
            if end - start >= BlockCodec.headerBytes, file[start...].starts(with: "jblk".utf8) {
                file.put(parent, at: start + 64)
                sealBlock(&file, in: start..<end)
                parent = Array(file[start + 96..<start + 112])
                file.put(parent, at: 144)
                file.put(UInt32(end - start), at: 160)
            }
            offset = end
        }
        file.put(UInt64(file.count), at: 8)
        file.put(Digests.of(file[..<496]), at: 496)
        file.put(Array(SHA256.hash(data: file.dropLast(32))), at: file.count - 32)
        checkBackup(file)
    }

    /// The result does not depend on the size of the pieces, and an accepted backup can be restored, also in part.
    private static func checkBackup(_ bytes: [UInt8]) {
        if let header = try? BackupHeader.read(bytes) { hold(bytes.starts(with: header.encoded()), "a header has two encodings") }
        let whole = replay(bytes, pieceBytes: max(1, bytes.count))
        let digests = [whole, replay(bytes, pieceBytes: 61)].map { backup in backup.map { Fingerprint.of($0.state.machine) } }
        hold(digests[0] == digests[1], "the result depends on the size of the pieces")
        guard let whole else { return }
        let position = whole.state.machine.lastPosition * 3 / 4
        let part = replay(bytes, pieceBytes: 1000, until: .position(position))
        hold(part?.state.machine.lastPosition ?? 0 <= position, "a replay has passed its limit")
        let generation = Generation(now: 1_800_000_000_000, mark: 0)
        guard
            let cluster = NewFolder(restoring: part ?? whole, settings: BackupMaker.settings, voters: [1], generation: generation)
        else { return }
        do {
            try cluster.write(node: 1, on: SimulatedDisk(), options: BackupMaker.options, chance: 0)
        } catch {
            fatalError("broken promise: \(error)")
        }
    }

    private static func replay(_ bytes: [UInt8], pieceBytes: Int, until: BackupReplay.Limit? = nil) -> BackupReplay.Contents? {
        var replay = BackupReplay(until: until, settings: BackupMaker.settings)
        do {
            for start in stride(from: 0, to: bytes.count, by: pieceBytes) {
                try replay.take(Array(bytes[start...].prefix(pieceBytes)))
            }
            return try replay.finish()
        } catch {
            return nil
        }
    }
}
