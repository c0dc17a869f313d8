import BoardRules

extension CommandCodec {
    static func append(_ want: PauseRequest, to writer: inout ByteWriter) {
        writer.varint(
            flag(want.name != nil, 0) | flag(want.reason != nil, 1) | flag(want.until != nil, 2)
                | flag(want.milliseconds != nil, 3))
        writer.string(want.board)
        writer.u8(want.flow.rawValue)
        if let name = want.name { writer.string(name) }
        if let reason = want.reason { writer.string(reason) }
        if let until = want.until { writer.timestamp(until) }
        if let milliseconds = want.milliseconds { writer.varint(milliseconds) }
    }

    static func decodePause(_ reader: inout ByteReader) throws(WireError) -> PauseRequest {
        let flags = try reader.flags(known: 0b1111)
        var want = PauseRequest(board: try reader.name(), flow: try reader.flow())
        if flags.has(0) { want.name = try reader.name() }
        if flags.has(1) { want.reason = try reader.string(maximum: RequestBounds.failureBytes) }
        if flags.has(2) { want.until = try reader.timestamp() }
        if flags.has(3) { want.milliseconds = try reader.varint() }
        return want
    }
}
