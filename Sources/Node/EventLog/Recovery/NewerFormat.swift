import Consensus

/// Distinguishes data that a newer version wrote from damaged data: its digest is valid, but this version does not know its
/// format.
///
/// The difference matters because damage is repaired: torn or corrupt data is cut off or replaced. A folder with anything newer
/// is therefore refused as a whole and left unchanged. A version that introduces a new format in a folder must first raise the
/// superblock's format, durably and in both copies, so that checking the superblock is enough. The checks below are a second
/// safeguard.
///
/// Reserved bytes are zero in this version. If they have another value under a valid digest, a newer version wrote them.
enum NewerFormat {
    /// Describes what is newer about the frame at the start of `bytes`; nil if nothing is, or if the frame's checksum is wrong.
    /// `bytes` has the whole frame, or everything up to the end of the segment.
    static func inFrame(_ bytes: UnsafeRawBufferPointer) -> String? {
        guard bytes.count >= FramePrefix.byteCount, bytes.integer(at: 0) == FramePrefix.magic else { return nil }
        let number = bytes[4]
        let length = Int(bytes.integer(at: 8, as: UInt32.self))
        let kind = FrameKind(rawValue: number)
        let covered = FramePrefix.byteCount + (kind == .block ? BlockHeader.byteCount : length)
        guard covered <= bytes.count, FramePrefix.checksum(of: bytes.part(0..<covered)) == FramePrefix.storedChecksum(of: bytes)
        else { return nil }
        guard let kind else { return "a frame of kind \(number)" }
        guard bytes.integer(at: 5, as: UInt16.self) == 0, bytes[7] == 0 else { return "a frame with a field in reserved bytes" }
        if let exact = kind.payloadBytes, exact != length { return "a frame of kind \(number) with \(length) bytes" }
        let payload = bytes.part(FramePrefix.byteCount..<covered)
        return switch kind {
        case .segmentStart: inSegmentStart(payload)
        case .hardState: HardState(payload, at: 0) == nil ? "a hard state with unknown fields" : nil
        case .truncate, .reset: inSummary(payload, at: 0)
        case .block: inBlockHeader(payload)
        }
    }

    /// `bytes` starts with a block's header.
    static func inBlockHeader(_ bytes: UnsafeRawBufferPointer) -> String? {
        guard bytes.count >= BlockHeader.byteCount else { return nil }
        // Pass the cluster in the header itself: only the format matters here.
        switch BlockHeader.parse(bytes, cluster: bytes.integer(at: 8)) {
        case .failure(.format(let format)): return "a block of format \(format)"
        case .failure(.unknown(let field)): return "a block with an unknown \(field)"
        default: return nil
        }
    }

    private static func inSegmentStart(_ payload: UnsafeRawBufferPointer) -> String? {
        let format: UInt32 = payload.integer(at: 0)
        if format != SegmentStart.format { return "a segment of format \(format)" }
        if payload.integer(at: 4, as: UInt32.self) != 0 { return "a segment with a field in reserved bytes" }
        return HardState(payload, at: 32) == nil ? "a hard state with unknown fields" : inSummary(payload, at: 56)
    }

    private static func inSummary(_ payload: UnsafeRawBufferPointer, at offset: Int) -> String? {
        let kind: UInt32 = payload.integer(at: offset + 52)
        return EntryKind(exactly: kind) == nil ? "an entry of kind \(kind)" : nil
    }
}

extension EntryKind {
    init?(exactly number: UInt32) {
        guard let byte = UInt8(exactly: number), let kind = EntryKind(rawValue: byte) else { return nil }
        self = kind
    }
}
