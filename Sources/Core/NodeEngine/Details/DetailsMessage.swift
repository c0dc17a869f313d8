import BoardRules
package import Primitives
package import WireFormat

/// What nodes tell each other about large details. See `Docs/Formats/Details.md`.
package enum DetailsMessage: Sendable, Equatable {
    case report(DetailsCondition)
    case question(UInt64, [DetailsReference])
    /// Those that the node has. `position`: the last one that it has applied.
    case answer(UInt64, position: UInt64, [LargeDetails])

    private enum Tag: UInt8 {
        case report = 1
        case question = 2
        case answer = 3
    }

    /// No question asks for more, so that its answer fits into a frame.
    static let maxBytes = 2 * BoardLimits.frameBytes
    private static let maxItems = 1 << 16

    package var bytes: [UInt8] {
        var writer = ByteWriter()
        switch self {
        case .report(let condition):
            writer.u8(Tag.report.rawValue)
            for flag in [condition.isWhole, condition.hasLosses, condition.isNearlyFull] { writer.bool(flag) }
            if condition.wantsSnapshot { writer.bool(true) }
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
            var condition = DetailsCondition(
                isWhole: try reader.bool(), hasLosses: try reader.bool(), isNearlyFull: try reader.bool())
            if reader.remaining > 0 { condition.wantsSnapshot = try reader.bool() }
            return .report(condition)
        case .question:
            var (number, references) = (try reader.varint(), [DetailsReference]())
            for _ in 0..<(try reader.count(minimumSize: 10, maximum: maxItems)) { references.append(try reader.reference()) }
            guard references.byteCount <= maxBytes else { throw WireError("a question for too many details") }
            return .question(number, references)
        case .answer:
            var (number, position, found) = (try reader.varint(), try reader.varint(), [LargeDetails]())
            for _ in 0..<(try reader.count(minimumSize: 5, maximum: maxItems)) {
                found.append(LargeDetails(key: try reader.varint(), bytes: Array(try reader.longView())))
            }
            return .answer(number, position: position, found)
        }
    }
}

/// What a node reports of itself, twice a second.
package struct DetailsCondition: Sendable, Equatable {
    /// It has all details that its state names, apart from those that no reachable member has.
    package var isWhole: Bool
    /// There are such details, and a member that has not answered for them may have them.
    package var hasLosses: Bool
    package var isNearlyFull: Bool
    /// A further snapshot would free its files. Never before format 7.
    package var wantsSnapshot = false

    package init(isWhole: Bool, hasLosses: Bool, isNearlyFull: Bool) {
        (self.isWhole, self.hasLosses, self.isNearlyFull) = (isWhole, hasLosses, isNearlyFull)
    }
}

extension Sequence<DetailsReference> {
    /// The length of their details.
    var byteCount: Int { reduce(0) { $0 + Int($1.length) } }
}
