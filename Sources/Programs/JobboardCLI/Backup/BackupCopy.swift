import BoardRules
import CommandSupport
import EventLog
import NodeStorage
import WireFormat

/// Copies a backup to its destination at a limited rate, verifies it on the way, and shows the progress.
final class BackupCopy {
    typealias Copied = (header: BackupHeader, bytes: UInt64)

    /// How long a source may say that it is not ready. It reads its whole log before the first piece.
    private static let longestWait = Duration.seconds(300)

    private let output: BackupOutput
    private let rate: ByteRate?
    private var progress = ProgressBar()
    private var reader = BackupReader()
    private var archiveBytes: UInt64 = 0
    /// When the rate allows the next piece.
    private var due = ContinuousClock.now

    init(to output: BackupOutput, rate: ByteRate?) {
        self.output = output
        self.rate = rate
    }

    var isStandardOutput: Bool { output.isStandardOutput }
    /// Whether `run` can be called again after a failure.
    var canStartAgain: Bool { output.canStartAgain }

    /// Copies one whole backup and completes the destination. Failures of the destination are thrown as `CommandFailure`.
    /// - Parameters:
    ///   - archiveBytes: an estimate, for the progress.
    ///   - read: returns the piece at an offset, or nothing if it is not ready yet.
    ///   - archive: returns the first stored blocks from a position on, or nothing at the end.
    func run(
        archiveBytes: UInt64 = 0, read: (_ offset: UInt64, _ maxBytes: Int) async throws -> [UInt8],
        archive: (ArchivePart, UInt64) async throws -> [UInt8]
    ) async throws -> Copied {
        defer { progress.clear() }
        try output.startAgain()
        (reader, self.archiveBytes) = (BackupReader(), archiveBytes)
        var lastPiece = ContinuousClock.now
        while reader.byteCount < reader.header?.fileBytes ?? .max {
            try Task.checkCancellation()
            let piece = try await read(reader.byteCount, pieceBytes)
            guard !piece.isEmpty else {
                guard .now - lastPiece < Self.longestWait else { throw EventLogError(.disk, "it has stopped sending data") }
                continue
            }
            try await write(piece)
            lastPiece = .now
        }
        if reader.header?.hasArchive == true {
            for part in ArchivePart.allCases { try await copy(part, from: archive) }
            try await write(reader.ending)
        }
        let header = try reader.finish().header
        try output.finish()
        return (header, reader.byteCount)
    }

    /// Ten pieces a second keep a limited rate even.
    private var pieceBytes: Int { Int(max(1, min((rate?.bytesPerSecond ?? .infinity) / 10, Double(BackupStep.maxPieceBytes)))) }

    private func copy(_ part: ArchivePart, from archive: (ArchivePart, UInt64) async throws -> [UInt8]) async throws {
        var position: UInt64 = 1
        while case let blocks = try await archive(part, position), !blocks.isEmpty {
            let (bytes, next) = try BackupArchive.items(for: blocks, of: part.kind)
            for start in stride(from: 0, to: bytes.count, by: pieceBytes) {
                try Task.checkCancellation()
                try await write(Array(bytes[start...].prefix(pieceBytes)))
            }
            position = next
        }
    }

    private func write(_ piece: [UInt8]) async throws {
        reader.add(piece)
        while try reader.next() != nil {}
        try output.write(piece)
        if let header = reader.header {
            let total = max(reader.byteCount, header.fileBytes + (header.hasArchive ? archiveBytes : 0))
            progress.draw(done: reader.byteCount, of: total, BackupText.progress(reader.byteCount, of: total))
        }
        guard let rate else { return }
        // A pause is not made up for with a burst.
        due = max(due, .now - .milliseconds(100)) + .seconds(Double(piece.count) / rate.bytesPerSecond)
        try await Task.sleep(until: due)
    }

    /// Discards an incomplete file.
    func end() { output.close() }
}
