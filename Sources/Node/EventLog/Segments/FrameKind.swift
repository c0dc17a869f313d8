import Consensus

/// The type of a frame's payload.
enum FrameKind: UInt8 {
    /// The first frame of a segment: `SegmentStart`.
    case segmentStart = 1
    /// A `HardState`.
    case hardState = 2
    /// The summary of the new last entry; all later entries are removed.
    case truncate = 3
    /// A block: header and stored body.
    case block = 4
    /// The summary of a snapshot's last entry. All entries are dropped and the log continues after it.
    case reset = 5

    /// The exact length of the payload; nil if it varies.
    var payloadBytes: Int? {
        switch self {
        case .segmentStart: SegmentStart.byteCount
        case .hardState: HardState.encodedBytes
        case .truncate, .reset: EntrySummary.encodedBytes
        case .block: nil
        }
    }
}

/// The header of every frame in a segment. It is local to this node and not replicated. 56 bytes, little-endian:
///
///     0  magic "frme"  8  payload length  16  sequence  32  commit
///     4  kind         12  incarnation     24  durable   40  checksum
///     5  zero (3)
///
/// The checksum covers the first 40 bytes and the payload. Of a block it covers only the header, which contains the body's
/// digest.
struct FramePrefix: Equatable {
    static let byteCount = 56
    static let magic: UInt32 = 0x656d_7266
    private static let checksumOffset = 40

    var kind: FrameKind
    var payloadLength: UInt32
    /// The opening of the folder in which the frame was written; never decreases.
    var incarnation: UInt32
    /// The frame's number in the log, from 1, without gaps.
    var sequence: UInt64
    /// The last frame known to be durable when this one was written. It distinguishes corruption from a torn tail: an unreadable
    /// frame up to this number was acknowledged and is now corrupt.
    var durable: UInt64
    /// The last entry known to be committed once this frame is applied.
    var commit: LogIndex

    var byteCount: UInt64 { UInt64(Self.byteCount) + UInt64(payloadLength) }

    /// Writes the prefix at the start of `frame`, which already holds the payload: the checksum covers both.
    func write(to frame: UnsafeMutableRawBufferPointer) {
        frame.put(Self.magic, at: 0)
        frame.put(UInt32(kind.rawValue), at: 4)
        frame.put(payloadLength, at: 8)
        frame.put(incarnation, at: 12)
        frame.put(sequence, at: 16)
        frame.put(durable, at: 24)
        frame.put(commit, at: 32)
        frame.put(checksum(UnsafeRawBufferPointer(frame)), at: Self.checksumOffset)
    }

    /// Decodes a prefix without verifying its checksum; nil if no valid frame starts like this. `bytes` has at least `byteCount`
    /// bytes.
    init?(_ bytes: UnsafeRawBufferPointer) {
        guard bytes.integer(at: 0) == Self.magic, bytes.integer(at: 5, as: UInt16.self) == 0, bytes[7] == 0 else { return nil }
        guard let kind = FrameKind(rawValue: bytes[4]) else { return nil }
        self.init(
            kind: kind, payloadLength: bytes.integer(at: 8), incarnation: bytes.integer(at: 12), sequence: bytes.integer(at: 16),
            durable: bytes.integer(at: 24), commit: bytes.integer(at: 32))
        guard durable < sequence, sequence <= UInt64(Int64.max), incarnation <= Superblock.lastIncarnation else { return nil }
        if let exact = kind.payloadBytes {
            guard payloadLength == UInt32(exact) else { return nil }
        } else {
            guard payloadLength >= UInt32(BlockHeader.byteCount) else { return nil }
        }
    }

    init(kind: FrameKind, payloadLength: UInt32, incarnation: UInt32, sequence: UInt64, durable: UInt64, commit: LogIndex) {
        self.kind = kind
        self.payloadLength = payloadLength
        self.incarnation = incarnation
        self.sequence = sequence
        self.durable = durable
        self.commit = commit
    }

    /// The number of bytes, from the frame's start, that are needed to verify the checksum.
    var coveredBytes: Int {
        Self.byteCount + (kind == .block ? BlockHeader.byteCount : Int(payloadLength))
    }

    func matches(_ frame: UnsafeRawBufferPointer) -> Bool {
        checksum(frame) == frame.digest(at: Self.checksumOffset)
    }

    private func checksum(_ frame: UnsafeRawBufferPointer) -> Digest {
        Self.checksum(of: frame.part(0..<coveredBytes))
    }

    /// The checksum of a frame, given at least the bytes that it covers.
    static func checksum(of covered: UnsafeRawBufferPointer) -> Digest {
        Hashing.digest(covered.part(0..<checksumOffset), covered.part(byteCount..<covered.count))
    }

    static func storedChecksum(of frame: UnsafeRawBufferPointer) -> Digest { frame.digest(at: checksumOffset) }
}
