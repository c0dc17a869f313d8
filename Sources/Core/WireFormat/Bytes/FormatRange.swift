/// The protocol formats that one side of a connection speaks, from the oldest to the newest.
///
/// Each side names its formats in its hello, and both use the newest one that they have in common.
package struct FormatRange: Sendable, Equatable, CustomStringConvertible {
    package let oldest: UInt16
    package let newest: UInt16

    package init(_ oldest: UInt16, _ newest: UInt16) {
        precondition(oldest > 0 && oldest <= newest, "formats \(oldest) to \(newest)")
        self.oldest = oldest
        self.newest = newest
    }

    package var description: String { oldest == newest ? "format \(oldest)" : "formats \(oldest) to \(newest)" }

    /// The newest format that both sides know. Throws if there is none; the message names both ranges.
    package func newestInCommon(with other: FormatRange) throws(WireError) -> UInt16 {
        let newest = min(newest, other.newest)
        guard newest >= max(oldest, other.oldest) else {
            throw WireError("no common protocol format: the other side supports \(other), this side \(self)")
        }
        return newest
    }
}

/// An optional field of a hello. The receiver ignores types that it does not know, so a hello can get new fields without a new
/// format.
package struct GreetingExtension: Sendable, Equatable {
    package var type: UInt64
    package var value: [UInt8]

    /// The maximum number of extensions in a hello. `Framing.maximumHelloFrame` limits their size.
    package static let maximumCount = 16

    package init(type: UInt64, value: [UInt8]) {
        self.type = type
        self.value = value
    }
}

extension ByteWriter {
    package mutating func formats(_ formats: FormatRange) {
        u16(formats.oldest)
        u16(formats.newest)
    }

    /// A count, then the type, the length and the bytes of each, in ascending order of type.
    package mutating func extensions(_ extensions: [GreetingExtension]) {
        precondition(extensions.count <= GreetingExtension.maximumCount, "\(extensions.count) extensions")
        varint(UInt64(extensions.count))
        for offset in extensions.indices {
            precondition(offset == 0 || extensions[offset].type > extensions[offset - 1].type, "extensions out of order")
            varint(extensions[offset].type)
            byteString(extensions[offset].value)
        }
    }
}

extension ByteReader {
    package mutating func formats() throws(WireError) -> FormatRange {
        let oldest = try u16()
        let newest = try u16()
        guard oldest > 0, oldest <= newest else { throw WireError("formats \(oldest) to \(newest)") }
        return FormatRange(oldest, newest)
    }

    package mutating func extensions() throws(WireError) -> [GreetingExtension] {
        let count = try count(minimumSize: 2, maximum: GreetingExtension.maximumCount)
        var extensions: [GreetingExtension] = []
        for _ in 0..<count {
            let next = GreetingExtension(type: try varint(), value: try byteString())
            if let last = extensions.last, next.type <= last.type { throw WireError("extensions out of order") }
            extensions.append(next)
        }
        return extensions
    }
}
