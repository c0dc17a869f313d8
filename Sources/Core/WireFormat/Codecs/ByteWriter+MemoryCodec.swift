import BoardRules

extension ByteWriter {
    mutating func memoryStatus(_ status: MemoryStatus) {
        u8(status.refused.rawValue)
        varint(status.limit)
        for part in MemoryUse.Part.allCases { varint(status.use[part]) }
        varint(status.use.movedResultBytes)
        optionalString(status.use.largestBoard)
    }
}

extension ByteReader {
    mutating func memoryStatus() throws(WireError) -> MemoryStatus {
        var status = MemoryStatus(refused: try tag("kind of refusal"), limit: try varint(), use: MemoryUse())
        for part in MemoryUse.Part.allCases { status.use[part] = try varint() }
        status.use.movedResultBytes = try varint()
        status.use.largestBoard = try optionalString()
        return status
    }
}
