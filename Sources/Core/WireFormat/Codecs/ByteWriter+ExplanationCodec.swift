import BoardRules

// The encoding of the answers to `explain`.

extension ByteWriter {
    mutating func explanation(_ explanation: JobExplanation) {
        let hasWarnings = !explanation.restoreWarnings.isEmpty || !explanation.purgeWarnings.isEmpty
        varint(
            flag(explanation.ahead != nil, 0) | flag(explanation.isAheadExact, 1) | flag(explanation.lastClaim != nil, 2)
                | flag(hasWarnings, 3))
        varint(UInt64(explanation.waitingClaims))
        if let ahead = explanation.ahead { varint(UInt64(ahead)) }
        if let time = explanation.lastClaim { timestamp(time) }
        reasons(explanation.reasons)
        for warnings in [explanation.restoreWarnings, explanation.purgeWarnings] where hasWarnings {
            varint(UInt64(warnings.count))
            for warning in warnings { string(warning) }
        }
    }

    mutating func explanation(_ explanation: ClaimExplanation) {
        varint(flag(explanation.job != nil, 0) | flag(explanation.isComplete, 1) | flag(explanation.lastClaim != nil, 2))
        varint(UInt64(explanation.waitingClaims))
        if let job = explanation.job { answered(job) }
        if let time = explanation.lastClaim { timestamp(time) }
        reasons(explanation.reasons)
    }

    private mutating func reasons(_ reasons: [WaitReason]) {
        varint(UInt64(reasons.count))
        for reason in reasons {
            let item = beginFrame()
            varint(
                flag(reason.until != nil, 0) | flag(reason.failures != nil, 1) | flag(reason.owner != nil, 2)
                    | flag(reason.fence != nil, 3) | flag(reason.text != nil, 4) | flag(reason.jobs != nil, 5)
                    | flag(reason.session != nil, 6) | flag(!reason.waitsFor.isEmpty, 7) | flag(reason.since != nil, 8)
                    | flag(reason.board != nil, 9) | flag(reason.name != nil, 10))
            string(reason.kind.rawValue)
            if let until = reason.until { timestamp(until) }
            if let failures = reason.failures { varint(UInt64(failures)) }
            if let owner = reason.owner { string(owner) }
            if let fence = reason.fence { varint(fence) }
            if let text = reason.text { string(text) }
            if let jobs = reason.jobs { varint(UInt64(jobs)) }
            if let session = reason.session { varint(session) }
            if !reason.waitsFor.isEmpty { jobIDs(reason.waitsFor) }
            if let since = reason.since { timestamp(since) }
            for case let text? in [reason.board, reason.name] { string(text) }
            endFrame(item)
        }
    }
}

extension ByteReader {
    mutating func jobExplanation() throws(WireError) -> JobExplanation {
        let flags = try flags(known: 0b1111)
        var explanation = JobExplanation(reasons: [], isAheadExact: flags.has(1), waitingClaims: try number())
        if flags.has(0) { explanation.ahead = try number() }
        if flags.has(2) { explanation.lastClaim = try timestamp() }
        explanation.reasons = try reasons()
        guard flags.has(3) else { return explanation }
        explanation.restoreWarnings = try warnings()
        explanation.purgeWarnings = try warnings()
        guard !(explanation.restoreWarnings + explanation.purgeWarnings).isEmpty else {
            throw WireError("a field for no warnings")
        }
        return explanation
    }

    private mutating func warnings() throws(WireError) -> [String] {
        try (0..<count(minimumSize: 1, maximum: AnswerBounds.reasons)).map { _ throws(WireError) in try string() }
    }

    mutating func claimExplanation() throws(WireError) -> ClaimExplanation {
        let flags = try flags(known: 0b111)
        var explanation = ClaimExplanation(isComplete: flags.has(1), waitingClaims: try number())
        if flags.has(0) { explanation.job = try answeredJob() }
        if flags.has(2) { explanation.lastClaim = try timestamp() }
        explanation.reasons = try reasons()
        return explanation
    }

    /// The size of the smallest reason in bytes: its length, flags and an empty text.
    private static let smallestReason = 6

    private mutating func reasons() throws(WireError) -> [WaitReason] {
        let count = try count(minimumSize: Self.smallestReason, maximum: AnswerBounds.reasons)
        var reasons: [WaitReason] = []
        for _ in 0..<count {
            var item = try item()
            let flags = try item.flags(known: 0b111_1111_1111)
            var reason = WaitReason(WaitReason.Kind(rawValue: try item.string()))
            if flags.has(0) { reason.until = try item.timestamp() }
            if flags.has(1) { reason.failures = try item.number() }
            if flags.has(2) { reason.owner = try item.string() }
            if flags.has(3) { reason.fence = try item.varint() }
            if flags.has(4) { reason.text = try item.string() }
            if flags.has(5) { reason.jobs = try item.number() }
            if flags.has(6) { reason.session = try item.varint() }
            if flags.has(7) { reason.waitsFor = try item.jobIDs() }
            if flags.has(8) { reason.since = try item.timestamp() }
            if flags.has(9) { reason.board = try item.string() }
            if flags.has(10) { reason.name = try item.string() }
            try item.finish()
            reasons.append(reason)
        }
        return reasons
    }

    /// A number of jobs, claims or failures. Adding to it can't overflow.
    mutating func number() throws(WireError) -> Int {
        let value = try varint()
        guard value < 1 << 62 else { throw WireError("\(value) is not a valid job count") }
        return Int(value)
    }
}
