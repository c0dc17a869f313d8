import BoardRules
import WireFormat

/// A command in a log of 8e58e42. Its leaders logged only valid commands, so the rules need not check them again.
enum OldCommand {
    struct Claim {
        var job: JobID
        var who: String
        var fence: UInt64?
    }

    struct ClaimQuery {
        var board: String
        var who: String
        var count: UInt32
        var lease: UInt32?
        /// Empty for all.
        var priorities: [JobPriority] = []
        var name: String?
    }

    case openSession(ttl: UInt32)
    case closeSession
    case post(board: String, [NewJob])
    case claim(JobID, who: String, lease: UInt32?)
    case claimNext(ClaimQuery)
    case extend(Claim, lease: UInt32?)
    case abandon(Claim, delay: UInt64?, failure: String?)
    case consume(Claim, result: [UInt8]?, followUps: [NewJob])
}

/// A command with its place in a session.
struct OldCall {
    var session: UInt64
    var sequence: UInt64
    var acknowledgedBelow: UInt64
    var command: OldCommand
}

extension ByteReader {
    mutating func oldCall() throws(WireError) -> OldCall {
        let tag = try u8()
        let session = try varint()
        let sequence = try varint()
        return OldCall(
            session: session, sequence: sequence, acknowledgedBelow: try sequence &- varint(), command: try oldCommand(tag))
    }

    private mutating func oldCommand(_ tag: UInt8) throws(WireError) -> OldCommand {
        switch tag {
        case 1: return .openSession(ttl: try varint32())
        case 2: return .closeSession
        case 3: return .post(board: try string(), try oldNewJobs())
        case 4:
            let flags = try OldFlags(&self, known: 1)
            return .claim(try oldID(), who: try string(), lease: try flags[0] ? varint32() : nil)
        case 5: return .claimNext(try oldClaimQuery())
        case 6:
            let flags = try OldFlags(&self, known: 2)
            return .extend(try oldClaim(flags), lease: try flags[1] ? varint32() : nil)
        case 7:
            let flags = try OldFlags(&self, known: 3)
            return .abandon(try oldClaim(flags), delay: try flags[1] ? varint() : nil, failure: try flags[2] ? string() : nil)
        case 8:
            let flags = try OldFlags(&self, known: 3)
            return .consume(
                try oldClaim(flags), result: try flags[1] ? byteString() : nil, followUps: try flags[2] ? oldNewJobs() : [])
        default: throw WireError("unknown command \(tag)")
        }
    }

    private mutating func oldClaim(_ flags: OldFlags) throws(WireError) -> OldCommand.Claim {
        OldCommand.Claim(job: try oldID(), who: try string(), fence: try flags[0] ? varint() : nil)
    }

    private mutating func oldClaimQuery() throws(WireError) -> OldCommand.ClaimQuery {
        let flags = try OldFlags(&self, known: 3)
        var query = OldCommand.ClaimQuery(board: try string(), who: try string(), count: try varint32())
        if flags[0] { query.lease = try varint32() }
        for _ in 0..<(flags[1] ? try count(minimumSize: 1, maximum: .max) : 0) { query.priorities.append(try tag("priority")) }
        if flags[2] { query.name = try string() }
        return query
    }

    private mutating func oldNewJobs() throws(WireError) -> [NewJob] {
        var jobs: [NewJob] = []
        for _ in 0..<(try count(minimumSize: 20, maximum: .max)) {
            let flags: OldFlags = try OldFlags(&self, known: 7)
            let priority: JobPriority = try tag("priority")
            var job = NewJob(id: try oldID(), name: try string(), details: try byteString(), priority: priority)
            if flags[0] { job.book = try oldBook() }
            if flags[1] { job.key = try string() }
            if flags[2] { job.notBefore = try oldTime() }
            if flags[3] { job.delayMilliseconds = try varint() }
            if flags[4] { job.expiresAfterMilliseconds = try varint() }
            if flags[5] { job.leaseMilliseconds = try varint32() }
            if flags[6] { job.failureLimit = try varint32() }
            jobs.append(job)
        }
        return jobs
    }
}
