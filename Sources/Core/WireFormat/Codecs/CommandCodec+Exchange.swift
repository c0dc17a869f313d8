import BoardRules
import Primitives

// An exchange is a count, and for each operation the tag and the fields of its single command.
extension CommandCodec {
    /// The tags that only operations have.
    private static var fillingClaim: UInt8 { 14 }
    private static var refusal: UInt8 { 15 }

    static func append(operations: [Command], to writer: inout ByteWriter) {
        writer.varint(UInt64(operations.count))
        operations.lendEach { operation in
            switch operation {
            case .refuse(let error):
                writer.u8(refusal)
                writer.error(error)
            case .claimNext(let want) where want.fillsUp:
                writer.u8(fillingClaim)
                append(want, to: &writer)
            default:
                precondition(operation.isOperation, "a command that can't be part of an exchange")
                writer.u8(tag(operation).rawValue)
                appendFields(of: operation, to: &writer)
            }
        }
    }

    static func decodeOperations(_ reader: inout ByteReader) throws(WireError) -> [Command] {
        let count = try reader.count(minimumSize: 3, maximum: RequestBounds.operations)
        var operations: [Command] = []
        operations.reserveCapacity(count)
        var newJobs = 0
        for _ in 0..<count {
            let operation = try decodeOperation(&reader)
            newJobs += operation.newJobCount
            guard newJobs <= RequestBounds.newJobs else { throw WireError("too many new jobs in an exchange") }
            operations.append(operation)
        }
        return operations
    }

    @inline(__always)
    private static func decodeOperation(_ reader: inout ByteReader) throws(WireError) -> Command {
        let raw = try reader.u8()
        switch Tag(rawValue: raw) {
        case let tag? where tag.isOperation: return try decodeCommand(tag, &reader)
        case nil where raw == fillingClaim:
            var want = try decodeClaimNext(&reader)
            want.fillsUp = true
            return .claimNext(want)
        case nil where raw == refusal:
            let error = try reader.error()
            guard error.textBytes <= Command.refusalBytes else { throw WireError("a refusal that is too long") }
            return .refuse(error)
        default: throw .newer("unknown operation \(raw)")
        }
    }
}

extension CommandCodec.Tag {
    fileprivate var isOperation: Bool {
        switch self {
        case .post, .claim, .claimNext, .extend, .abandon, .consume, .trash, .record, .signal, .continueWith: true
        default: false
        }
    }
}

extension Command {
    var newJobCount: Int {
        switch self {
        case .post(_, let jobs), .consume(_, _, let jobs): jobs.count
        case .workflow(.record(let want)): want.steps.count { $0.child != nil }
        default: 0
        }
    }
}
