import CommandSupport
import EventLog

/// Fetches, verifies and writes three consecutive pieces of a backup at the same time. A piece is verified before it is written.
///
/// It must not be used after a failure.
final class BackupPipeline {
    private let output: BackupOutput
    private let verifier = Verifier()
    private var (unverified, unwritten) = ([UInt8](), [UInt8]())
    /// Nil until its bytes are verified.
    private(set) var header: BackupHeader?
    /// The number of bytes that were fetched.
    private(set) var byteCount: UInt64 = 0

    init(to output: BackupOutput) { self.output = output }

    /// Moves the earlier pieces one stage on while `fetch` gets the next one, which may be empty. Returns its size.
    @discardableResult
    func advance(fetching fetch: () async throws -> [UInt8]) async throws -> Int {
        let (verifier, output, toVerify, toWrite) = (verifier, output, unverified, unwritten)
        async let verified = verifier.take(toVerify)
        async let written: Void = output.write(toWrite)
        let fetched = try await fetch()
        try await written
        header = try await verified
        (unwritten, unverified) = (unverified, fetched)
        byteCount += UInt64(fetched.count)
        return fetched.count
    }

    /// The bytes that end a backup after its archive.
    func ending() async throws -> [UInt8] {
        try await advance { [] }
        return await verifier.reader.ending
    }

    /// Verifies and writes the rest, and completes the destination.
    func finish() async throws -> BackupHeader {
        while !unverified.isEmpty || !unwritten.isEmpty { try await advance { [] } }
        let header = try await verifier.reader.finish().header
        try output.finish()
        return header
    }
}

private actor Verifier {
    private(set) var reader = BackupReader()

    func take(_ piece: [UInt8]) throws(EventLogError) -> BackupHeader? {
        reader.add(piece)
        while try reader.next() != nil {}
        return reader.header
    }
}
