import BoardRules

/// The fields that any request may have: flags, then a field for each bit that is set, in order.
struct RequestEnvelope {
    /// The bits whose fields are a length and bytes, which older nodes skip. All others must be understood.
    private static let optionalFields = 8...15 as ClosedRange<UInt64>
    private static var callerField: UInt64 { 0 }
    private static var chosenIDsField: UInt64 { 8 }
    private static var briefField: UInt64 { 9 }

    private(set) var caller: Caller?
    /// Nil instead of empty, so that the usual request needs no array.
    private var chosenIDs: [JobID]?
    private var isBrief = false

    @inline(__always)
    init(of request: Request, for caller: Caller?) {
        self.caller = caller
        switch request {
        case .write(_, let sending): if !sending.chosenIDs.isEmpty { chosenIDs = sending.chosenIDs }
        case .read(.jobs(let query), _): isBrief = query.isBrief
        default: break
        }
    }

    func append(to writer: inout ByteWriter) {
        writer.varint(
            flag(caller != nil, Self.callerField) | flag(chosenIDs != nil, Self.chosenIDsField) | flag(isBrief, Self.briefField))
        if let caller { writer.caller(caller) }
        if let chosenIDs {
            writer.varint(UInt64(16 * chosenIDs.count))
            for id in chosenIDs { writer.jobID(id) }
        }
        if isBrief { writer.byteString([]) }
    }

    init(from reader: inout ByteReader) throws(WireError) {
        let flags = try reader.varint()
        guard flags != 0 else { return }
        if flags.has(Self.callerField) { caller = try reader.caller() }
        for bit in 1..<64 as Range<UInt64> where flags.has(bit) {
            guard Self.optionalFields.contains(bit) else { throw .newer("unknown field \(bit) of the request's envelope") }
            let bytes = try reader.byteString()
            if bit == Self.chosenIDsField { chosenIDs = Self.ids(in: bytes) }
        }
        isBrief = flags.has(Self.briefField)
    }

    private static func ids(in bytes: [UInt8]) -> [JobID] {
        bytes.withUnsafeBytes { bytes in
            var reader = ByteReader(bytes)
            return (0..<bytes.count / 16).compactMap { _ in try? reader.jobID() }
        }
    }

    /// Gives the request what the envelope says about it.
    @inline(__always)
    func complete(_ request: inout Request) {
        if let chosenIDs, case .write(let call, var sending) = request {
            sending.chosenIDs = chosenIDs
            request = .write(call, sending)
        }
        if isBrief, case .read(.jobs(var query), let fresh) = request {
            query.isBrief = true
            request = .read(.jobs(query), fresh: fresh)
        }
    }
}
