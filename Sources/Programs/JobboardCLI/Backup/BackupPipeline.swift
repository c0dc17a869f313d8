import CommandSupport
import EventLog
import NodeStorage

/// Fetches, verifies and writes three consecutive pieces of a backup at the same time. A piece is verified before it is written.
///
/// After a failure, only `abandon` may be called.
final class BackupPipeline {
    private let output: BackupOutput
    private let verifier = Verifier()
    /// The work on the last two pieces.
    private var verifying: Task<(piece: [UInt8], header: BackupHeader?, mark: UInt64?), any Error>?
    private var writing: Task<Void, any Error>?
    /// Nil until its bytes are verified.
    private(set) var header: BackupHeader?
    /// Whether it may replace the earlier file; nil until its history is known.
    private var supersedes: Bool?
    /// The number of bytes that were fetched.
    private(set) var byteCount: UInt64 = 0

    init(to output: BackupOutput) { self.output = output }

    /// Returns as soon as the earlier pieces have moved one stage on.
    func add(_ piece: [UInt8]) async throws {
        try await awaitVerification()
        byteCount += UInt64(piece.count)
        verifying = Task { [verifier] in (piece, try await verifier.take(piece), await verifier.origin.mark) }
    }

    /// Waits until all pieces are verified.
    func awaitVerification() async throws {
        guard let verified = try await verifying?.value else { return }
        try await writing?.value
        verifying = nil
        header = verified.header
        if let header, let mark = verified.mark { try admit(header, mark: mark) }
        writing = Task { [output] in try output.write(verified.piece) }
    }

    /// Adds the bytes that end a backup after its archive.
    func endArchive() async throws {
        try await awaitVerification()
        try await add(verifier.reader.ending)
    }

    /// Verifies and writes the rest, and completes the destination. `isWhole`: otherwise it replaces no file for good.
    func finish(isWhole: Bool) async throws -> (header: BackupHeader, kept: String?) {
        try await awaitVerification()
        try await writing?.value
        let header = try await verifier.reader.finish().header
        try admit(header, mark: 0)
        return (header, try output.finish(keepingEarlier: !isWhole || supersedes != true))
    }

    private func admit(_ header: BackupHeader, mark: UInt64) throws(CommandFailure) {
        if supersedes == nil { supersedes = try output.admit(BackupHistory(header: header, mark: mark)) }
    }

    /// Waits until the destination is no longer written to.
    func abandon() async { _ = await writing?.result }
}

private actor Verifier {
    private(set) var reader = BackupReader()
    private(set) var origin = BackupOrigin()

    func take(_ piece: [UInt8]) throws(EventLogError) -> BackupHeader? {
        reader.add(piece)
        while let part = try reader.next() { origin.take(part) }
        return reader.header
    }
}
