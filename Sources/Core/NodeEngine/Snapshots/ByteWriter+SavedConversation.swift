import BoardState
import WireFormat

// See `Docs/Formats/Conversations.md`.

private enum SavedConversationTag: UInt8 {
    case output = 1
    case request = 2
}

extension ByteWriter {
    mutating func saved(_ part: SavedConversation) {
        switch part {
        case .output(let output):
            u8(SavedConversationTag.output.rawValue)
            saved(output)
        case .request(let request):
            u8(SavedConversationTag.request.rawValue)
            link(request.job)
            string(request.id)
            u64(request.content)
            u8(request.state.rawValue)
            byteString(request.value)
            timestamp(request.closedOn)
            varint(request.closedAt)
            varint(request.stamp)
        }
    }

    private mutating func saved(_ output: JobOutput) {
        link(output.job)
        varint(flag(output.endedOn != nil, 0) | flag(output.successor != nil, 1))
        if let time = output.endedOn { timestamp(time) }
        if let id = output.successor { jobID(id) }
        let numbers = [
            output.stamp, output.droppedThrough, output.fence, output.count, output.countedFrom, output.continuedAfter,
            output.endedAt,
        ]
        for number in numbers { varint(number) }
        signedVarint(output.paidAt)
        byteString(output.counts)
        varint(UInt64(output.drafts.count))
        for draft in output.drafts {
            string(draft.topic)
            optionalString(draft.step)
            varint(draft.from)
        }
        outputEntries(output.entries)
    }
}

extension ByteReader {
    mutating func savedConversation() throws(WireError) -> SavedConversation {
        guard try tag("kind of output or request") as SavedConversationTag == .request else { return .output(try savedOutput()) }
        let job = try link()
        var request = KeptRequest(try string(), to: job, content: try u64())
        request.state = try tag("state of a request")
        request.value = try byteString()
        request.closedOn = try timestamp()
        request.closedAt = try varint()
        request.stamp = try varint()
        return .request(request)
    }

    private mutating func savedOutput() throws(WireError) -> JobOutput {
        var output = JobOutput(of: try link())
        let flags = try flags(known: 0b11)
        output.endedOn = try flags.has(0) ? timestamp() : nil
        output.successor = try flags.has(1) ? jobID() : nil
        output.stamp = try varint()
        output.droppedThrough = try varint()
        output.fence = try varint()
        output.count = try varint()
        output.countedFrom = try varint()
        output.continuedAfter = try varint()
        output.endedAt = try varint()
        output.paidAt = try signedVarint()
        output.counts = try byteString()
        for _ in 0..<(try count(minimumSize: 3, maximum: BoardLimits().outputDrafts)) {
            output.drafts.append(JobOutput.Draft(topic: try string(), step: try optionalString(), from: try varint()))
        }
        let entries = try outputEntries()
        guard !entries.contains(where: { $0.kind == .end }) else { throw WireError("an end among stored output") }
        output.entries = OutputEntries(entries)
        return output
    }
}
