import BoardRules
import EventLog
import Foundation
import Testing

@testable import JobboardCLI

/// Copies the golden backups to a file.
@Suite final class BackupCopyTests {
    private let target = FileManager.default.temporaryDirectory.appending(path: "jobboard-backup-\(UUID())")

    deinit { try? FileManager.default.removeItem(at: target) }

    private func golden(_ name: String) throws -> [UInt8] {
        let tests = URL(filePath: #filePath).deletingLastPathComponent().deletingLastPathComponent()
        return Array(try Data(contentsOf: tests.appending(path: "Fuzz/Corpus/backup/\(name)")))
    }

    /// Serves the file as a node does that is not ready at every other request, and its archive a block at a time.
    private func serve(_ file: [UInt8], pieceBytes: Int, to copy: BackupCopy) async throws -> BackupCopy.Copied {
        let end = Int(try BackupHeader.read(file).fileBytes)
        var items = file[end...]
        var isReady = true
        return try await copy.run { offset, _ in
            #expect(offset < end)
            isReady.toggle()
            return isReady ? Array(file[Int(offset)..<end].prefix(pieceBytes)) : []
        } archive: { part, _ in
            let length = items.prefix(4).reversed().reduce(0) { $0 << 8 | Int($1) }
            let item = items.dropFirst(4).prefix(length)
            guard item.first == (part == .events ? 0 : 1) else { return [] }
            items = items.dropFirst(4 + length)
            return Array(item.dropFirst())
        }
    }

    @Test(arguments: ["seed-log", "seed-snapshot", "seed-archive"], [7, 600, 10_000])
    func `a backup arrives unchanged, whatever its pieces`(name: String, pieceBytes: Int) async throws {
        let file = try golden(name)
        let copy = BackupCopy(to: try BackupOutput(path: target.path), rate: nil)
        defer { copy.end() }
        let copied = try await serve(file, pieceBytes: pieceBytes, to: copy)
        #expect(copied.bytes == file.count)
        #expect(Array(try Data(contentsOf: target)) == file)
    }

    /// The bytes are in the snapshot, in the last piece before the archive, and in the archive.
    @Test(arguments: [900, 1444, 1600])
    func `a damaged backup leaves no file, and the next source starts again`(offset: Int) async throws {
        let file = try golden("seed-archive")
        let copy = BackupCopy(to: try BackupOutput(path: target.path), rate: nil)
        defer { copy.end() }
        var damaged = file
        damaged[offset] ^= 1
        let error = await #expect(throws: EventLogError.self) { try await serve(damaged, pieceBytes: 100, to: copy) }
        #expect(error?.code == .damaged && !FileManager.default.fileExists(atPath: target.path))
        _ = try await serve(file, pieceBytes: 100, to: copy)
        #expect(Array(try Data(contentsOf: target)) == file)
    }
}
