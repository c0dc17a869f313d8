import BoardRules
import CommandSupport
import EventLog
import NodeStorage
import WireFormat

/// Copies a backup to its destination at a limited rate, verifies it on the way, and shows the progress.
final class BackupCopy {
    /// `kept`: the new name of the file that it has displaced.
    typealias Copied = (header: BackupHeader, bytes: UInt64, losses: BackupLosses, kept: String?)

    /// How long a source may say that it is not ready. It reads its whole log before the first piece.
    private static let longestWait = Duration.seconds(300)
    /// Leaves room for the frame. NIO rounds buffers up to a power of two, and a node maps each one of 2 MiB from the system.
    private static let largestPiece = BackupStep.maxPieceBytes - 1024

    private let output: BackupOutput
    private let rate: ByteRate?
    private let mayBePartial: Bool
    private var progress = ProgressBar()
    private var pipeline: BackupPipeline
    private var archiveBytes: UInt64 = 0
    /// When the rate allows the next piece.
    private var due = ContinuousClock.now

    /// `mayBePartial`: the user accepts any loss, but the earlier file is kept.
    init(to output: BackupOutput, rate: ByteRate?, mayBePartial: Bool = false) {
        self.output = output
        self.rate = rate
        self.mayBePartial = mayBePartial
        pipeline = BackupPipeline(to: output)
    }

    var isStandardOutput: Bool { output.isStandardOutput }
    /// Whether `run` can be called again after a failure.
    var canStartAgain: Bool { output.canStartAgain }

    /// Copies one whole backup and completes the destination. Failures of the destination are thrown as `CommandFailure`.
    /// - Parameters:
    ///   - archiveBytes: an estimate, for the progress.
    ///   - read: returns the piece at an offset, or nothing if it is not ready yet.
    ///   - archive: returns the first stored blocks from a position on, or nothing at the end.
    ///   - losses: asked when all is copied.
    func run(
        archiveBytes: UInt64 = 0, read: (_ offset: UInt64, _ maxBytes: Int) async throws -> [UInt8],
        archive: (ArchivePart, UInt64) async throws -> [UInt8],
        losses: (BackupHeader) async throws -> BackupLosses = { _ in BackupLosses() }
    ) async throws -> Copied {
        defer { progress.clear() }
        try output.startAgain()
        pipeline = BackupPipeline(to: output)
        self.archiveBytes = archiveBytes
        do {
            try await copyState(from: read)
            if pipeline.header?.hasArchive == true {
                for part in ArchivePart.allCases { try await copy(part, from: archive) }
                try await pipeline.endArchive()
            }
            var found = BackupLosses()
            if let header = pipeline.header { found = try await losses(header) }
            let (header, kept) = try await pipeline.finish(isWhole: found.isEmpty && !mayBePartial)
            return (header, pipeline.byteCount, found, kept)
        } catch {
            await pipeline.abandon()
            throw error
        }
    }

    private func copyState(from read: (UInt64, Int) async throws -> [UInt8]) async throws {
        var lastPiece = ContinuousClock.now
        while pipeline.byteCount < pipeline.header?.fileBytes ?? .max {
            try Task.checkCancellation()
            let piece = try await read(pipeline.byteCount, pieceBytes)
            guard !piece.isEmpty else {
                guard .now - lastPiece < Self.longestWait else { throw EventLogError(.disk, "it has stopped sending data") }
                continue
            }
            try await write(piece)
            // Only the header tells whether there is more to read.
            if pipeline.header == nil { try await pipeline.awaitVerification() }
            lastPiece = .now
        }
    }

    /// Ten pieces a second keep a limited rate even.
    private var pieceBytes: Int { Int(max(1, min((rate?.bytesPerSecond ?? .infinity) / 10, Double(Self.largestPiece)))) }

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
        try await pipeline.add(piece)
        if let header = pipeline.header {
            let total = max(pipeline.byteCount, header.fileBytes + (header.hasArchive ? archiveBytes : 0))
            progress.draw(done: pipeline.byteCount, of: total, BackupText.progress(pipeline.byteCount, of: total))
        }
        guard let rate else { return }
        // A pause is not made up for with a burst.
        due = max(due, .now - .milliseconds(100)) + .seconds(Double(piece.count) / rate.bytesPerSecond)
        try await Task.sleep(until: due)
    }

    /// Discards an incomplete file.
    func end() { output.close() }
}
