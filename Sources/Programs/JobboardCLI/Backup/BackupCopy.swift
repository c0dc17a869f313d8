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
    /// Leaves room for the frame. NIO rounds buffers up to a power of two, and a node maps each one of 2 MiB from the system.
    private static let largestPiece = BackupStep.maxPieceBytes - 1024

    private let output: BackupOutput
    private let rate: ByteRate?
    private var progress = ProgressBar()
    private var pipeline: BackupPipeline
    private var archiveBytes: UInt64 = 0
    /// When the rate allows the next piece.
    private var due = ContinuousClock.now

    init(to output: BackupOutput, rate: ByteRate?) {
        self.output = output
        self.rate = rate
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
    func run(
        archiveBytes: UInt64 = 0, read: (_ offset: UInt64, _ maxBytes: Int) async throws -> [UInt8],
        archive: (ArchivePart, UInt64) async throws -> [UInt8]
    ) async throws -> Copied {
        defer { progress.clear() }
        try output.startAgain()
        (pipeline, self.archiveBytes) = (BackupPipeline(to: output), archiveBytes)
        var lastPiece = ContinuousClock.now
        while pipeline.byteCount < pipeline.header?.fileBytes ?? .max {
            guard try await copyPiece({ try await read(pipeline.byteCount, pieceBytes) }) else {
                guard .now - lastPiece < Self.longestWait else { throw EventLogError(.disk, "it has stopped sending data") }
                continue
            }
            // Only the header tells whether there is more to read.
            if pipeline.header == nil { try await pipeline.advance { [] } }
            lastPiece = .now
        }
        if pipeline.header?.hasArchive == true {
            for part in ArchivePart.allCases { try await copy(part, from: archive) }
            let ending = try await pipeline.ending()
            _ = try await copyPiece { ending }
        }
        return (try await pipeline.finish(), pipeline.byteCount)
    }

    /// Ten pieces a second keep a limited rate even.
    private var pieceBytes: Int { Int(max(1, min((rate?.bytesPerSecond ?? .infinity) / 10, Double(Self.largestPiece)))) }

    private func copy(_ part: ArchivePart, from archive: (ArchivePart, UInt64) async throws -> [UInt8]) async throws {
        var (position, rest) = (1 as UInt64, ArraySlice<UInt8>())
        func nextPiece() async throws -> [UInt8] {
            if rest.isEmpty {
                let items = try BackupArchive.items(for: try await archive(part, position), of: part.kind)
                (rest, position) = (items.bytes[...], items.next)
            }
            defer { rest = rest.dropFirst(pieceBytes) }
            return Array(rest.prefix(pieceBytes))
        }
        while try await copyPiece(nextPiece) {}
    }

    /// Returns false if the piece was empty.
    private func copyPiece(_ fetch: () async throws -> [UInt8]) async throws -> Bool {
        try Task.checkCancellation()
        let count = try await pipeline.advance(fetching: fetch)
        guard count > 0 else { return false }
        if let header = pipeline.header {
            let total = max(pipeline.byteCount, header.fileBytes + (header.hasArchive ? archiveBytes : 0))
            progress.draw(done: pipeline.byteCount, of: total, BackupText.progress(pipeline.byteCount, of: total))
        }
        guard let rate else { return true }
        // A pause is not made up for with a burst.
        due = max(due, .now - .milliseconds(100)) + .seconds(Double(count) / rate.bytesPerSecond)
        try await Task.sleep(until: due)
        return true
    }

    /// Discards an incomplete file.
    func end() { output.close() }
}
