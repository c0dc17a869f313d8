import BoardState
import NodeEngine
import WireFormat

/// Replaces the last record of a state with the correct one, as `SnapshotFormat.swift` describes it.
package enum StateSealer {
    /// Returns the bytes unchanged if no state can be restored from them.
    package static func sealed(_ bytes: [UInt8]) -> [UInt8] {
        var starts = [Int]()
        var offset = 8
        while offset + 4 <= bytes.count {
            starts.append(offset)
            offset += 4 + Int(bytes.number32(at: offset))
        }
        guard let end = starts.popLast() else { return bytes }
        func ending(with fingerprint: UInt64) -> [UInt8] {
            var writer = ByteWriter()
            writer.raw(Array(bytes[..<end]))
            let frame = writer.beginFrame()
            writer.u8(255)
            writer.varint(UInt64(starts.count))
            writer.varint(UInt64(end))
            writer.u64(fingerprint)
            writer.endFrame(frame)
            return writer.bytes
        }
        var decoder = SnapshotDecoder(limits: BoardLimits(), rememberedEvents: 1)
        do {
            try decoder.take(ending(with: 0))
            return ending(with: try Fingerprint.of(decoder.finish(checksFingerprint: false).machine))
        } catch {
            return bytes
        }
    }
}
