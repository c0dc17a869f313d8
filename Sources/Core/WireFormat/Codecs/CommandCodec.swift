package import BoardRules

/// The encoding of commands, in the log's blocks and in clients' write requests.
///
/// A command consists of a tag byte, flags, perhaps an idempotency key, the session's numbers and the command's own fields. A
/// tag that was used in a release never gets another meaning, since old logs must stay readable. An unknown tag or flag belongs
/// to a newer version: a node refuses such a request as `unsupported`, and stops when it finds one in its log.
package enum CommandCodec {
    /// Tags from 1 to 127 are for users' commands, from 128 to 191 for operators', and from 192 to 223 for moving boards between
    /// parts of a cluster. The rest stays unused.
    package enum Tag: UInt8, CaseIterable {
        case openSession = 1
        case closeSession = 2
        case post = 3
        case claim = 4
        case claimNext = 5
        case extend = 6
        case abandon = 7
        case consume = 8
        case trash = 9
        case restore = 10
        case purge = 11
        case set = 12
        case exchange = 13
        case record = 16
        case signal = 17
        case restoreSteps = 18
        case continueWith = 19
        case windUp = 23
        case send = 25
        case emit = 26
        case pause = 30
        case resume = 31
        case configure = 32
        case startBulk = 40
        case cancelBulk = 41
        case flow = 50
        case release = 128
        case openOwningSession = 20
        case closeOwningSession = 21
        case register = 22
        case openOwningSessionOfPrincipal = 24
        /// Only leaders propose it.
        case expireSession = 140
        case stepBulk = 141
        case stepSchedule = 142
        case planArchive = 143
        case stepStoredPurge = 144
        case planFullArchive = 145
        case stepStoredPurgeWithEarlierRuns = 146
        case moveResults = 147
        case holdJobs = 148
        case prolongClaims = 149
    }

    /// The size of the smallest command in bytes: its tag, the flags and the three session numbers.
    private static let smallest = 5
    /// The known flags: bit 0 for an idempotency key before the session's numbers, and bit 1 if that is automatic.
    private static let flags: UInt64 = 0b11

    /// The payload of a block: its commands, one after the other.
    package static func encode(_ calls: [SessionCommand]) -> [UInt8] {
        var writer = ByteWriter()
        for call in calls { append(call, to: &writer) }
        return writer.bytes
    }

    /// The commands in a block's payload. Throws unless there are exactly `count`.
    package static func decode(_ payload: UnsafeRawBufferPointer, count: Int) throws(WireError) -> [SessionCommand] {
        guard count >= 0, count <= min(payload.count / smallest, RequestBounds.commands) else {
            throw WireError("\(count) commands cannot be in \(payload.count) bytes")
        }
        var reader = ByteReader(payload)
        var calls: [SessionCommand] = []
        calls.reserveCapacity(count)
        for _ in 0..<count { calls.append(try decodeOne(&reader)) }
        try reader.finish()
        return calls
    }

    /// Appends one command.
    package static func append(_ call: SessionCommand, to writer: inout ByteWriter) {
        writer.u8(tag(call.command).rawValue)
        writer.varint(flag(call.key != nil, 0) | flag(call.key?.isAutomatic == true, 1))
        if let key = call.key { writer.idempotencyKey(key) }
        writer.varint(call.session)
        writer.varint(call.sequence)
        // The difference is small for every correct client. It wraps around, so that any three numbers are decoded unchanged.
        writer.varint(call.sequence &- call.acknowledgedBelow)
        appendFields(of: call.command, to: &writer)
    }

    static func appendFields(of command: Command, to writer: inout ByteWriter) {
        switch command {
        case .exchange(let operations): append(operations: operations, to: &writer)
        case .refuse: preconditionFailure("a refusal stands only in an exchange")
        case .openSession(let key, let ttlMilliseconds):
            writer.sessionKey(key)
            writer.varint(UInt64(ttlMilliseconds))
        case .closeSession:
            break
        case .post(let board, let jobs):
            writer.string(board)
            writer.newJobs(jobs)
        case .claim(let board, let job, let who, let leaseMilliseconds, let session, let stepSupport):
            writer.varint(flag(leaseMilliseconds != nil, 0) | flag(session != nil, 1) | supportFlags(stepSupport, 2, 3, 4))
            writer.string(board)
            writer.jobID(job)
            writer.string(who)
            if let leaseMilliseconds { writer.varint(UInt64(leaseMilliseconds)) }
            if let session { writer.sessionKey(session) }
        case .claimNext(let claim):
            append(claim, to: &writer)
        case .extend(let credential, let leaseMilliseconds, let progress, let checkpoint):
            let flags = flag(leaseMilliseconds != nil, 1) | flag(progress != nil, 2) | flag(checkpoint != nil, 3)
            append(credential, flags, to: &writer)
            if let leaseMilliseconds { writer.varint(UInt64(leaseMilliseconds)) }
            if let progress { writer.byteString(progress) }
            if let checkpoint { writer.byteString(checkpoint) }
        case .abandon(let credential, let delayMilliseconds, let failure):
            append(credential, flag(delayMilliseconds != nil, 1) | flag(failure != nil, 2), to: &writer)
            if let delayMilliseconds { writer.varint(delayMilliseconds) }
            if let failure { writer.string(failure) }
        case .abandonUnstarted(let credential, let delayMilliseconds):
            append(credential, flag(delayMilliseconds != nil, 1) | flag(true, 3), to: &writer)
            if let delayMilliseconds { writer.varint(delayMilliseconds) }
        case .consume(let credential, let result, let followUps):
            append(credential, flag(result != nil, 1) | flag(!followUps.isEmpty, 2), to: &writer)
            if let result { writer.byteString(result) }
            if !followUps.isEmpty { writer.newJobs(followUps) }
        case .trash(let credential, let reason):
            append(credential, flag(reason != nil, 1), to: &writer)
            if let reason { writer.string(reason) }
        case .restore(let board, let job), .purge(let board, let job):
            writer.string(board)
            writer.jobID(job)
        case .set(let board, let job, let changes):
            writer.changes(changes)
            writer.string(board)
            writer.jobID(job)
        case .pause(let want):
            append(want, to: &writer)
        case .resume(let board, let name, let flow):
            writer.varint(flag(name != nil, 0))
            writer.string(board)
            writer.u8(flow.rawValue)
            if let name { writer.string(name) }
        case .configure(let board, let settings, let resets):
            writer.varint(flag(resets, 0))
            writer.string(board)
            writer.settings(settings)
        case .release(let board, let job, let reason, let toTrash):
            writer.varint(flag(toTrash, 0))
            writer.string(board)
            writer.jobID(job)
            writer.string(reason)
        case .openOwningSession(let key, let who, let ttlMilliseconds, let principal):
            writer.sessionKey(key)
            writer.string(who)
            writer.varint(UInt64(ttlMilliseconds))
            if principal != 0 { writer.u64(principal) }
        case .closeOwningSession(let key): writer.sessionKey(key)
        case .register(let entity, let key):
            writer.sessionKey(key)
            writer.newEntity(entity)
        case .expireSession(let number): writer.varint(number)
        case .startBulk(let want): writer.bulkRequest(want)
        case .cancelBulk(let id): writer.varint(id)
        case .stepBulk(let id, let changes):
            writer.varint(id)
            writer.varint(UInt64(changes))
        case .flow(let board, let command):
            writer.string(board)
            writer.flowCommand(command)
        case .revive(let board, let job):
            writer.string(board)
            writer.u8(FlowTag.revive.rawValue)
            writer.jobID(job)
        case .cancel(let board, let job):
            writer.string(board)
            writer.u8(FlowTag.cancel.rawValue)
            writer.jobID(job)
        case .purgeFinished(let board, let job):
            writer.string(board)
            writer.u8(FlowTag.purgeFinished.rawValue)
            writer.finished(job)
        case .workflow(let command): append(command, to: &writer)
        case .stepSchedule(let step): writer.scheduleStep(step)
        case .planArchive(let part, let plan): writer.archivePlan(plan, of: part)
        case .stepStoredPurge(let step): writer.storedPurgeStep(step)
        case .moveResults(let jobs): writer.movedResults(jobs)
        case .holdJobs(let holds): writer.holds(holds)
        case .prolongClaims(let milliseconds): writer.varint(milliseconds)
        }
    }

    /// Reads what `append` wrote.
    package static func decodeOne(_ reader: inout ByteReader) throws(WireError) -> SessionCommand {
        let raw = try reader.u8()
        guard let tag = Tag(rawValue: raw) else { throw .newer("unknown command \(raw)") }
        let flags = try reader.varint()
        guard flags & ~Self.flags == 0 else { throw .newer("unknown flags \(flags & ~Self.flags) of a command") }
        guard flags != 0b10 else { throw .newer("unknown flags 2 of a command") }
        let key = try flags.has(0) ? reader.idempotencyKey(isAutomatic: flags.has(1)) : nil
        let session = try reader.varint()
        let sequence = try reader.varint()
        let acknowledgedBelow = try sequence &- reader.varint()
        let command = try decodeCommand(tag, &reader)
        return SessionCommand(
            session: session, sequence: sequence, acknowledgedBelow: acknowledgedBelow, key: key, command: command)
    }

    static func tag(_ command: Command) -> Tag {
        switch command {
        case .openSession: .openSession
        case .closeSession: .closeSession
        case .post: .post
        case .claim: .claim
        case .claimNext: .claimNext
        case .extend: .extend
        case .abandon, .abandonUnstarted: .abandon
        case .exchange, .refuse: .exchange
        case .consume: .consume
        case .trash: .trash
        case .restore: .restore
        case .purge: .purge
        case .set: .set
        case .pause: .pause
        case .resume: .resume
        case .configure: .configure
        case .release: .release
        case .openOwningSession(_, _, _, let principal): principal == 0 ? .openOwningSession : .openOwningSessionOfPrincipal
        case .closeOwningSession: .closeOwningSession
        case .register: .register
        case .expireSession: .expireSession
        case .startBulk: .startBulk
        case .cancelBulk: .cancelBulk
        case .stepBulk: .stepBulk
        case .flow, .revive, .cancel, .purgeFinished: .flow
        case .workflow(let command): tag(command)
        case .stepSchedule: .stepSchedule
        case .planArchive(_, let plan): plan.needsFormatFive ? .planFullArchive : .planArchive
        case .stepStoredPurge(let step): step.earlierRuns.isEmpty ? .stepStoredPurge : .stepStoredPurgeWithEarlierRuns
        case .moveResults: .moveResults
        case .holdJobs: .holdJobs
        case .prolongClaims: .prolongClaims
        }
    }

    static func decodeCommand(_ tag: Tag, _ reader: inout ByteReader) throws(WireError) -> Command {
        switch tag {
        case .openSession:
            return .openSession(try reader.sessionKey(), ttlMilliseconds: try reader.varint32())
        case .closeSession:
            return .closeSession
        case .exchange:
            return .exchange(try decodeOperations(&reader))
        case .post:
            return .post(board: try reader.name(), jobs: try reader.newJobs())
        case .claim:
            let flags = try reader.flags(known: 0b1_1111)
            return .claim(
                board: try reader.name(), job: try reader.jobID(), who: try reader.name(),
                leaseMilliseconds: try flags.has(0) ? reader.varint32() : nil,
                session: try flags.has(1) ? reader.sessionKey() : nil, stepSupport: try stepSupport(in: flags, 2, 3, 4))
        case .claimNext:
            return .claimNext(try decodeClaimNext(&reader))
        case .extend:
            let flags = try reader.flags(known: 0b1_1111)
            let credential = try decodeCredential(flags, &reader)
            let lease: UInt32? = try flags.has(1) ? reader.varint32() : nil
            let progress: [UInt8]? = try flags.has(2) ? reader.byteString() : nil
            let checkpoint: [UInt8]? = try flags.has(3) ? reader.byteString() : nil
            return flags.has(4)
                ? .workflow(.atMostOnce(credential, leaseMilliseconds: lease, progress: progress, checkpoint: checkpoint))
                : .extend(credential, leaseMilliseconds: lease, progress: progress, checkpoint: checkpoint)
        case .abandon:
            let flags = try reader.flags(known: 0b1111)
            let credential = try decodeCredential(flags, &reader)
            if flags.has(3) {
                guard !flags.has(2) else { throw WireError("a failure of a job that was not started") }
                return .abandonUnstarted(credential, delayMilliseconds: try flags.has(1) ? reader.varint() : nil)
            }
            return .abandon(
                credential, delayMilliseconds: try flags.has(1) ? reader.varint() : nil,
                failure: try flags.has(2) ? reader.string(maximum: RequestBounds.failureBytes) : nil)
        case .consume:
            let flags = try reader.flags(known: 0b111)
            let credential = try decodeCredential(flags, &reader)
            let result = try flags.has(1) ? reader.byteString() : nil
            let followUps = try flags.has(2) ? reader.newJobs() : []
            guard flags.has(2) == !followUps.isEmpty else { throw WireError("an empty list of follow-up jobs") }
            return .consume(credential, result: result, followUps: followUps)
        case .trash:
            let flags = try reader.flags(known: 0b11)
            let credential = try decodeCredential(flags, &reader)
            return .trash(credential, reason: try flags.has(1) ? reader.string(maximum: RequestBounds.failureBytes) : nil)
        case .restore:
            return .restore(board: try reader.name(), job: try reader.jobID())
        case .purge:
            return .purge(board: try reader.name(), job: try reader.jobID())
        case .set:
            let changes = try reader.changes()
            return .set(board: try reader.name(), job: try reader.jobID(), changes)
        case .pause:
            return .pause(try decodePause(&reader))
        case .resume:
            let flags = try reader.flags(known: 0b1)
            let board = try reader.name()
            let flow = try reader.flow()
            return .resume(board: board, name: try flags.has(0) ? reader.name() : nil, flow)
        case .configure:
            let flags = try reader.flags(known: 0b1)
            return .configure(board: try reader.name(), try reader.settings(), resets: flags.has(0))
        case .release:
            let flags = try reader.flags(known: 0b1)
            return .release(
                board: try reader.name(), job: try reader.jobID(),
                reason: try reader.string(maximum: RequestBounds.failureBytes), toTrash: flags.has(0))
        case .openOwningSession, .openOwningSessionOfPrincipal:
            return .openOwningSession(
                try reader.sessionKey(), who: try reader.name(), ttlMilliseconds: try reader.varint32(),
                principal: try tag == .openOwningSession ? 0 : reader.principal())
        case .closeOwningSession: return .closeOwningSession(try reader.sessionKey())
        case .register:
            let key = try reader.sessionKey()
            return .register(try reader.newEntity(), key)
        case .expireSession: return .expireSession(try reader.varint())
        case .startBulk: return .startBulk(try reader.bulkRequest())
        case .cancelBulk: return .cancelBulk(try reader.varint())
        case .stepBulk: return .stepBulk(try reader.varint(), changes: try reader.varint32())
        case .flow: return try reader.flowCommand()
        case .record: return .workflow(try decodeRecord(&reader))
        case .signal: return .workflow(try decodeSignal(&reader))
        case .send: return .workflow(.send(try decodeSend(&reader)))
        case .emit: return .workflow(.emit(try decodeEmit(&reader)))
        case .continueWith: return .workflow(try decodeContinue(&reader))
        case .windUp: return .workflow(try decodeWindUp(&reader))
        case .restoreSteps: return .workflow(try decodeRestore(&reader))
        case .stepSchedule: return .stepSchedule(try reader.scheduleStep())
        case .planArchive: return .planArchive(try reader.archivePart(), try reader.archivePlan())
        case .stepStoredPurge: return .stepStoredPurge(try reader.storedPurgeStep())
        case .planFullArchive: return .planArchive(try reader.archivePart(), try reader.fullArchivePlan())
        case .stepStoredPurgeWithEarlierRuns: return .stepStoredPurge(try reader.storedPurgeStepWithEarlierRuns())
        case .moveResults: return .moveResults(try reader.movedResults())
        case .holdJobs: return .holdJobs(try reader.holds())
        case .prolongClaims: return .prolongClaims(milliseconds: try reader.varint())
        }
    }
}
