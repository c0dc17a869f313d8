import CommandSupport
import EventLog
import WireFormat

/// Copies a backup to its destination at a limited rate, verifies it on the way, and shows the progress.
final class BackupCopy {
    /// How long a source may say that it is not ready. It reads its whole log before the first piece.
    private static let longestWait = Duration.seconds(300)

    private let output: BackupOutput
    private let rate: ByteRate?
    private var progress = ProgressBar()

    init(to output: BackupOutput, rate: ByteRate?) {
        self.output = output
        self.rate = rate
    }

    var isStandardOutput: Bool { output.isStandardOutput }
    /// Whether `run` can be called again after a failure.
    var canStartAgain: Bool { output.canStartAgain }

    /// Copies one whole backup and completes the destination. `read` returns the piece at an offset, or nothing if it is not
    /// ready yet. Failures of the destination are thrown as `CommandFailure`.
    func run(_ read: (_ offset: UInt64, _ maxBytes: Int) async throws -> [UInt8]) async throws -> BackupHeader {
        defer { progress.clear() }
        try output.startAgain()
        var reader = BackupReader()
        var (due, lastPiece) = (ContinuousClock.now, ContinuousClock.now)
        // Ten pieces a second keep a limited rate even.
        let maxBytes = Int(max(1, min((rate?.bytesPerSecond ?? .infinity) / 10, Double(BackupStep.maxPieceBytes))))
        while reader.byteCount < reader.header?.fileBytes ?? .max {
            try Task.checkCancellation()
            let piece = try await read(reader.byteCount, maxBytes)
            guard !piece.isEmpty else {
                guard .now - lastPiece < Self.longestWait else { throw EventLogError(.disk, "it has stopped sending data") }
                continue
            }
            reader.add(piece)
            while try reader.next() != nil {}
            try output.write(piece)
            if let total = reader.header?.fileBytes {
                progress.draw(done: reader.byteCount, of: total, BackupText.progress(reader.byteCount, of: total))
            }
            if let rate {
                // A pause is not made up for with a burst.
                due = max(due, .now - .milliseconds(100)) + .seconds(Double(piece.count) / rate.bytesPerSecond)
                try await Task.sleep(until: due)
            }
            lastPiece = .now
        }
        let header = try reader.finish().header
        try output.finish()
        return header
    }

    /// Discards an incomplete file.
    func end() { output.close() }
}
