import BoardRules

// The fields that several commands and queries share.
extension CommandCodec {
    /// Bit 0 of the flags says whether the credential has a fence; the other bits belong to the command.
    static func append(_ credential: ClaimCredential, _ flags: UInt64, to writer: inout ByteWriter) {
        writer.varint(flags | flag(credential.fence != nil, 0))
        writer.string(credential.board)
        writer.jobID(credential.job)
        writer.string(credential.who)
        if let fence = credential.fence { writer.varint(fence) }
    }

    static func decodeCredential(_ flags: UInt64, _ reader: inout ByteReader) throws(WireError) -> ClaimCredential {
        ClaimCredential(
            board: try reader.name(), job: try reader.jobID(), who: try reader.name(),
            fence: try flags.has(0) ? reader.varint() : nil)
    }

    static func supportFlags(_ stepSupport: StepSupport, _ steps: UInt64, _ races: UInt64, _ attempts: UInt64) -> UInt64 {
        flag(stepSupport >= .steps, steps) | flag(stepSupport >= .races, races) | flag(stepSupport == .attempts, attempts)
    }

    static func stepSupport(in flags: UInt64, _ steps: UInt64, _ races: UInt64, _ attempts: UInt64) throws(WireError)
        -> StepSupport
    {
        guard flags.has(steps) || !flags.has(races) else { throw WireError("a claim that sees races but no steps") }
        guard flags.has(races) || !flags.has(attempts) else { throw WireError("a claim with attempts that sees no races") }
        return flags.has(attempts) ? .attempts : flags.has(races) ? .races : flags.has(steps) ? .steps : .checkpoint
    }

    static func append(_ claim: ClaimNext, to writer: inout ByteWriter) {
        writer.varint(
            flag(claim.leaseMilliseconds != nil, 0) | flag(!claim.priorities.isEmpty, 1) | flag(claim.name != nil, 2)
                | flag(claim.session != nil, 3) | supportFlags(claim.stepSupport, 4, 6, 10) | flag(!claim.names.isEmpty, 5)
                | UInt64(claim.minRank & 3) << 7 | flag(claim.prefersRanks, 9))
        writer.string(claim.board)
        writer.string(claim.who)
        writer.varint(UInt64(claim.count))
        if let lease = claim.leaseMilliseconds { writer.varint(UInt64(lease)) }
        if !claim.priorities.isEmpty { writer.u8(claim.priorities.mask) }
        if let name = claim.name { writer.string(name) }
        if let session = claim.session { writer.sessionKey(session) }
        guard !claim.names.isEmpty else { return }
        writer.varint(UInt64(claim.names.count))
        for name in claim.names { writer.string(name) }
    }

    static func decodeClaimNext(_ reader: inout ByteReader) throws(WireError) -> ClaimNext {
        let flags = try reader.flags(known: 0b111_1111_1111)
        var claim = ClaimNext(board: try reader.name(), who: try reader.name(), count: try reader.varint32())
        if flags.has(0) { claim.leaseMilliseconds = try reader.varint32() }
        if flags.has(1) {
            claim.priorities = try reader.priorities()
            guard !claim.priorities.isEmpty else { throw WireError("an empty set of priorities") }
        }
        if flags.has(2) { claim.name = try reader.name() }
        if flags.has(3) { claim.session = try reader.sessionKey() }
        claim.stepSupport = try stepSupport(in: flags, 4, 6, 10)
        claim.minRank = UInt8(flags >> 7 & 3)
        claim.prefersRanks = flags.has(9)
        guard flags.has(5) else { return claim }
        for _ in 0..<(try reader.count(minimumSize: 1, maximum: RequestBounds.claimNames)) {
            claim.names.append(try reader.name())
        }
        guard !claim.names.isEmpty else { throw WireError("an empty list of names") }
        return claim
    }
}
