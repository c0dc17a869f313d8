import BoardRules
package import Primitives

extension ByteWriter {
    package mutating func reference(_ reference: DetailsReference) {
        varint(reference.key)
        varint(UInt64(reference.length))
        u64(reference.checksum)
    }

    mutating func holds(_ holds: [JobHold]) {
        varint(UInt64(holds.count))
        for hold in holds {
            link(hold.job)
            varint(hold.key)
            bool(hold.isHeld)
            varint(hold.fence)
        }
    }

    mutating func backlogStatus(_ status: BacklogStatus) {
        u8(status.refusal.rawValue)
        for number in [status.bytes, status.limit, status.fileBytes, status.missing, status.lost, status.heldCount] {
            varint(number)
        }
        varint(UInt64(status.heldJobs.count))
        for job in status.heldJobs { link(job) }
    }
}

extension ByteReader {
    package mutating func reference() throws(WireError) -> DetailsReference {
        let reference = DetailsReference(key: try varint(), length: try varint32(), checksum: try u64())
        guard reference.length > 0 else { throw WireError("a reference to empty details") }
        return reference
    }

    mutating func holds() throws(WireError) -> [JobHold] {
        var holds: [JobHold] = []
        for _ in 0..<(try count(minimumSize: 21, maximum: BoardLimits.holds)) {
            holds.append(JobHold(try link(), key: try varint(), isHeld: try bool(), fence: try varint()))
        }
        return holds
    }

    mutating func backlogStatus() throws(WireError) -> BacklogStatus {
        var status = BacklogStatus()
        status.refusal = try tag("kind of refusal")
        status.bytes = try varint()
        status.limit = try varint()
        status.fileBytes = try varint()
        status.missing = try varint()
        status.lost = try varint()
        status.heldCount = try varint()
        for _ in 0..<(try count(minimumSize: 18, maximum: BacklogStatus.maxHeldJobs)) { status.heldJobs.append(try link()) }
        return status
    }
}
