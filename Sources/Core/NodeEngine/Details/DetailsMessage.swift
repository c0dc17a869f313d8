import BoardRules
package import Primitives
package import WireFormat

/// What nodes tell each other about large details. See `Docs/Formats/Details.md`.
package enum DetailsMessage: Sendable, Equatable {
    case report(DetailsReport)
    case question(UInt64, [DetailsReference])
    /// The requested details that the sender has. `position`: the last position that it has applied.
    case answer(UInt64, position: UInt64, [LargeDetails])

    private enum Tag: UInt8 {
        case report = 1
        case question = 2
        case answer = 3
    }

    /// The most bytes of details that a question may ask for, so that its answer fits into a frame.
    static let maxBytes = 2 * BoardLimits.frameBytes
    private static let maxItems = 1 << 16

    package var bytes: [UInt8] {
        var writer = ByteWriter()
        switch self {
        case .report(let report):
            writer.u8(Tag.report.rawValue)
            for flag in [report.isWhole, report.hasLosses, report.isNearlyFull] { writer.bool(flag) }
            if report.wantsSnapshot { writer.bool(true) }
        case .question(let number, let references):
            writer.u8(Tag.question.rawValue)
            writer.varint(number)
            writer.varint(UInt64(references.count))
            for reference in references { writer.reference(reference) }
        case .answer(let number, let position, let found):
            writer = ByteWriter(capacity: found.reduce(32) { $0 + 16 + $1.bytes.count })
            writer.u8(Tag.answer.rawValue)
            for value in [number, position, UInt64(found.count)] { writer.varint(value) }
            for details in found {
                writer.varint(details.key)
                writer.longByteString(details.bytes)
            }
        }
        return writer.bytes
    }

    /// Accepts any bytes. The references of an answer are computed from its details, so wrong ones match no question.
    package static func decode(_ bytes: UnsafeRawBufferPointer) throws(WireError) -> DetailsMessage {
        var reader = ByteReader(bytes)
        let message = try read(&reader)
        try reader.finish()
        return message
    }

    private static func read(_ reader: inout ByteReader) throws(WireError) -> DetailsMessage {
        guard let tag = Tag(rawValue: try reader.u8()) else { throw WireError("an unknown message about details") }
        switch tag {
        case .report:
            var report = DetailsReport(
                isWhole: try reader.bool(), hasLosses: try reader.bool(), isNearlyFull: try reader.bool())
            if reader.remaining > 0 { report.wantsSnapshot = try reader.bool() }
            return .report(report)
        case .question:
            let number = try reader.varint()
            var references = [DetailsReference]()
            for _ in 0..<(try reader.count(minimumSize: 10, maximum: maxItems)) { references.append(try reader.reference()) }
            guard references.byteCount <= maxBytes else { throw WireError("a question for too many details") }
            return .question(number, references)
        case .answer:
            let number = try reader.varint()
            let position = try reader.varint()
            var found = [LargeDetails]()
            for _ in 0..<(try reader.count(minimumSize: 5, maximum: maxItems)) {
                found.append(LargeDetails(key: try reader.varint(), bytes: Array(try reader.longView())))
            }
            return .answer(number, position: position, found)
        }
    }
}

/// What a node tells its peers about its details files, twice a second.
package struct DetailsReport: Sendable, Equatable {
    /// The node has all details that its jobs refer to, except those that no reachable member has.
    package var isWhole: Bool
    /// The node lacks details that no reachable member has, and a silent member may have them.
    package var hasLosses: Bool
    /// The node's disk is nearly full.
    package var isNearlyFull: Bool
    /// A further snapshot would let the node delete unused details. Never set before format 7.
    package var wantsSnapshot = false

    package init(isWhole: Bool, hasLosses: Bool, isNearlyFull: Bool) {
        self.isWhole = isWhole
        self.hasLosses = hasLosses
        self.isNearlyFull = isNearlyFull
    }
}

extension Sequence<DetailsReference> {
    /// The total length of the details that these references name.
    var byteCount: Int { reduce(0) { $0 + Int($1.length) } }
}
