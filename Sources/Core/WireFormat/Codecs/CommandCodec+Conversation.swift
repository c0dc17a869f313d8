import BoardRules

// The commands about output, requests and posted signals. See `Docs/Formats/Conversations.md`.
extension CommandCodec {
    static func append(_ want: SignalRequest, to writer: inout ByteWriter) {
        let isByKey = if case .existing(.key) = want.recipient { true } else { false }
        let recipient = flag(isByKey, 0) | flag(want.post != nil, 1)
        writer.varint(recipient | flag(want.request != nil, 2) | flag(want.memoryLimit != nil, 3))
        writer.string(want.board)
        switch want.recipient {
        case .existing(.job(let id)): writer.jobID(id)
        case .existing(.key(let key)): writer.string(key)
        case .post(let job): writer.newJob(job)
        }
        writer.string(want.name)
        writer.byteString(want.value)
        if let id = want.request { writer.string(id) }
        if let bytes = want.memoryLimit { writer.varint(bytes) }
    }

    static func decodeSend(_ reader: inout ByteReader) throws(WireError) -> SignalRequest {
        let flags = try reader.flags(known: 0b1111)
        guard !flags.has(0) || !flags.has(1) else { throw WireError("a signal with both a key and a post") }
        let board = try reader.name()
        let recipient: SignalRequest.Recipient =
            try flags.has(1) ? .post(reader.newJob()) : .existing(flags.has(0) ? .key(reader.name()) : .job(reader.jobID()))
        var want = SignalRequest(
            board: board, to: recipient, name: try reader.name(), value: try reader.byteString(),
            request: try flags.has(2) ? reader.name() : nil)
        if flags.has(3) { want.memoryLimit = try reader.varint() }
        return want
    }

    static func append(_ want: EmitRequest, to writer: inout ByteWriter) {
        append(want.claim, flag(want.counts != nil, 1) | flag(want.isFinal, 2) | flag(want.memoryLimit != nil, 3), to: &writer)
        writer.varint(want.first)
        if let counts = want.counts { writer.byteString(counts) }
        writer.varint(UInt64(want.values.count))
        for value in want.values {
            writer.string(value.topic)
            writer.optionalString(value.step)
            writer.byteString(value.json)
        }
        if let bytes = want.memoryLimit { writer.varint(bytes) }
    }

    static func decodeEmit(_ reader: inout ByteReader) throws(WireError) -> EmitRequest {
        let flags = try reader.flags(known: 0b1111)
        var want = EmitRequest(
            try decodeCredential(flags, &reader), first: try reader.varint(), values: [],
            counts: try flags.has(1) ? reader.byteString() : nil, isFinal: flags.has(2))
        for _ in 0..<(try reader.count(minimumSize: 3, maximum: RequestBounds.emittedValues)) {
            let topic = try reader.name()
            let step = try reader.bool() ? reader.name() : nil
            want.values.append(EmitRequest.Value(topic, json: try reader.byteString(), step: step))
        }
        if flags.has(3) { want.memoryLimit = try reader.varint() }
        return want
    }
}
