import Consensus
import BoardRules
import WireFormat

/// Generates everything a client sends on one connection: handshake, session, and requests of all kinds with normal, extreme or
/// meaningless fields. The same random stream gives the same bytes.
struct ConversationFuzzer {
    private var dice: SplitMix64
    private let cluster: String
    private static let words = ["", "a", "default", "other's", "\u{0}", "ü\u{301}\u{202E}", "name", "strangers"]

    init(cluster: String, dice: SplitMix64) {
        self.cluster = cluster
        self.dice = dice
    }

    /// The bytes that a client would send on one connection.
    mutating func conversation() -> [UInt8] {
        var bytes = StrangerSpeech.hello(cluster: chance(0.9) ? cluster : text())
        ClientCodec.append(StrangerSpeech.openSession(&dice), number: 1, to: &bytes)
        // A guess, since the answer is not read.
        let session = number()
        for offset in 0..<UInt64.random(in: 1...12, using: &dice) {
            ClientCodec.append(request(session, offset + 1), number: chance(0.9) ? offset + 2 : number(), to: &bytes)
        }
        return bytes
    }

    /// The same with an error somewhere: in the bytes, in the lengths or at the end.
    mutating func hostileConversation() -> [UInt8] {
        var bytes = conversation()
        switch UInt8.random(in: 0...6, using: &dice) {
        case 0:
            return StrangerBytes.random(Int.random(in: 1...4096, using: &dice), &dice)
        case 1:
            // Keep the beginning and replace the rest.
            let start = Int.random(in: 0..<bytes.count, using: &dice)
            return bytes[..<start] + StrangerBytes.random(bytes.count - start, &dice)
        case 2:
            corruptLength(&bytes)
        case 3:
            bytes.removeLast(Int.random(in: 1..<bytes.count, using: &dice))
        case 4:
            break
        default:
            // Keep the handshake, so that the node reads what follows.
            let greeting = StrangerSpeech.hello(cluster: cluster)
            return greeting + StrangerBytes.mutated(Array(bytes.dropFirst(greeting.count)), &dice)
        }
        return bytes
    }

    /// Changes the length of one frame.
    private mutating func corruptLength(_ bytes: inout [UInt8]) {
        var offsets: [Int] = []
        var offset = 0
        while offset + Framing.prefixLength <= bytes.count {
            offsets.append(offset)
            let length = bytes[offset..<offset + 4].reversed().reduce(0) { $0 << 8 | Int($1) }
            offset += Framing.prefixLength + length
        }
        let victim = offsets.randomElement(using: &dice) ?? 0
        let lengths: [UInt32] = [0, 1, 0x00ff_ffff, 0x7fff_ffff, 0xffff_ffff, UInt32(Framing.maximumClientFrame)]
        let length = lengths.randomElement(using: &dice) ?? 0
        for byte in 0..<4 { bytes[victim + byte] = UInt8(truncatingIfNeeded: length >> UInt32(8 * byte)) }
    }

    private mutating func request(_ session: UInt64, _ sequence: UInt64) -> Request {
        switch UInt8.random(in: 0...26, using: &dice) {
        case 0: return .read(.job(board: chance(0.5) ? nil : text(), job()), fresh: chance(0.5))
        case 1: return .read(.owner(board: text(), job()), fresh: chance(0.5))
        case 2: return .read(.jobs(jobsQuery()), fresh: chance(0.5))
        case 3: return .read(.count(board: text(), state: chance(0.5) ? .claimed : nil), fresh: chance(0.5))
        case 4: return .read(.status, fresh: chance(0.5))
        case 5: return .waitForClaimable(board: text(), milliseconds: short())
        case 6: return .waitForEnd(board: text(), job: job(), milliseconds: short())
        case 7:
            let cursor = JobEvent.Cursor(text: chance(0.5) ? "\(number())" : text())
            return .watch(
                board: chance(0.5) ? text() : nil, after: chance(0.5) ? cursor : nil,
                filter: chance(0.5) ? filter() : JobFilter())
        case 8: return .cancel(number())
        case 9:
            return .read(chance(0.5) ? .boards(from: text(), limit: short()) : .board(text()), fresh: chance(0.5))
        case 10: return .heartbeat(SessionToken(high: number(), low: number()))
        case 11: return .read(.sessions(after: number(), limit: short()), fresh: chance(0.5))
        case 12:
            let board = chance(0.5) ? text() : nil
            return .read(.entities(board: board, after: number(), limit: short()), fresh: chance(0.5))
        case 13: return .read(.explain(board: text(), job()), fresh: chance(0.5))
        case 14: return .read(.explainClaim(ClaimNext(board: text(), who: text(), name: text())), fresh: chance(0.5))
        case 15:
            let query = HistoryQuery(board: text(), job: job(), from: chance(0.5) ? number() : nil, limit: short())
            return .read(.history(query), fresh: chance(0.5))
        case 16:
            let cursor = chance(0.5) ? nil : BulkPreview.Cursor(after: number(), last: number())
            return .read(chance(0.3) ? .bulkOperations : .bulkPreview(bulkRequest(), from: cursor), fresh: chance(0.5))
        case 17:
            return .read(
                .flow(board: text(), .steps(job(), from: chance(0.5) ? "\(number())" : text(), limit: short())),
                fresh: chance(0.5))
        case 18:
            let query = OutputQuery(board: text(), job: job(), topic: chance(0.5) ? nil : text(), after: number(), limit: short())
            return .follow(query, milliseconds: short())
        case 19: return .waitForAnswer(board: text(), request: text(), milliseconds: short())
        default:
            return StrangerSpeech.command(
                command(), session: chance(0.7) ? session : number(), sequence: chance(0.8) ? sequence : number(),
                acknowledgedBelow: chance(0.8) ? 1 : number(), waitMilliseconds: chance(0.5) ? 0 : short())
        }
    }

    private mutating func jobsQuery() -> JobsQuery {
        JobsQuery(
            board: text(), filter: filter(), limit: Int(short()), cursor: chance(0.3) ? JobsQuery.Cursor(text: text()) : nil)
    }

    private mutating func filter() -> JobFilter {
        let terms: [JobFilter.Term] = [
            .state([.unclaimed, .complete]), .owner(text()), .name(text()), .namePrefix(text()), .tag(text()),
            .age(atLeastMilliseconds: number()), .position(atMost: number()), .failure(containing: text()), .waitsFor(text()),
        ]
        return JobFilter(terms.filter { _ in chance(0.2) })
    }

    private mutating func command() -> Command {
        let lease = chance(0.5) ? nil : short()
        switch UInt8.random(in: 0...23, using: &dice) {
        case 0: return .closeSession
        case 1: return .post(board: text(), jobs: (0..<Int.random(in: 0...8, using: &dice)).map { _ in newJob() })
        case 2:
            return .claim(
                board: text(), job: job(), who: text(), leaseMilliseconds: lease, session: key(), stepSupport: stepSupport())
        case 3:
            var want = ClaimNext(
                board: text(), who: text(), count: short(), leaseMilliseconds: lease,
                priorities: chance(0.5) ? [] : [.high, .low], name: chance(0.5) ? nil : text(), session: key())
            want.stepSupport = stepSupport()
            return .claimNext(want)
        case 4: return .extend(credential(), leaseMilliseconds: lease)
        case 5:
            return .abandon(credential(), delayMilliseconds: chance(0.5) ? nil : number(), failure: chance(0.5) ? nil : text())
        case 6: return .openOwningSession(key() ?? SessionKey(high: 1, low: 1), who: text(), ttlMilliseconds: short())
        case 7: return .closeOwningSession(key() ?? SessionKey(high: 1, low: 1))
        case 8:
            let entity = NewEntity(kind: text(), name: text(), board: chance(0.5) ? nil : text(), details: Array(text().utf8))
            return .register(entity, key() ?? SessionKey(high: 1, low: 1))
        case 9: return .expireSession(number())
        case 10:
            let flow = BoardFlow(rawValue: UInt8.random(in: 0...3, using: &dice))
            let name = chance(0.5) ? nil : text()
            guard chance(0.6) else { return .resume(board: text(), name: name, flow) }
            return .pause(
                PauseRequest(
                    board: text(), flow: flow, name: name, reason: chance(0.5) ? nil : text(),
                    until: chance(0.2) ? JobTimestamp(milliseconds: Int64(bitPattern: number())) : nil,
                    milliseconds: chance(0.5) ? nil : number()))
        case 12: return chance(0.5) ? .cancelBulk(number()) : .stepBulk(number(), changes: short())
        case 13: return .startBulk(bulkRequest())
        case 11: return .configure(board: text(), settings(), resets: chance(0.5))
        case 14: return .abandonUnstarted(credential(), delayMilliseconds: chance(0.5) ? nil : number())
        case 15...17: return .exchange((0..<Int.random(in: 0...4, using: &dice)).map { _ in operation() })
        case 18...22: return .workflow(workflowCommand())
        default:
            return .consume(
                credential(), result: chance(0.5) ? nil : Array(text().utf8), followUps: chance(0.5) ? [] : [newJob(), newJob()])
        }
    }

    private mutating func workflowCommand() -> WorkflowCommand {
        if chance(0.15) {
            let recipient: SignalRequest.Recipient =
                chance(0.6) ? .post(newJob()) : .existing(chance(0.5) ? .job(job()) : .key(text()))
            return .send(
                SignalRequest(board: text(), to: recipient, name: text(), value: json(), request: chance(0.5) ? nil : text()))
        }
        if chance(0.15) {
            let values = (0..<Int.random(in: 0...4, using: &dice)).map { _ in
                EmitRequest.Value(text(), json: json(), step: chance(0.5) ? nil : text())
            }
            let counts = chance(0.5) ? nil : json()
            return .emit(EmitRequest(credential(), first: number(), values: values, counts: counts, isFinal: chance(0.3)))
        }
        if chance(0.3) {
            return .signal(board: text(), to: chance(0.5) ? .job(job()) : .key(text()), name: text(), value: json())
        }
        if chance(0.3) {
            let resets: [StepReset] = [.keepSteps, .fromStep(text()), .afresh]
            return .restore(board: text(), job: job(), resets.randomElement(using: &dice) ?? .afresh, revives: chance(0.5))
        }
        let steps = (0..<Int.random(in: 0...4, using: &dice)).map { _ in NewStep(text(), stepAction()) }
        let wait = chance(0.5) ? nil : StepWait(chance(0.5) ? steps.map(\.name) : [text()], needsAll: chance(0.5))
        if chance(0.15) { return .continueWith(credential(), details: json(), unread: steps.map(\.name)) }
        if chance(0.15) { return .windUp(credential(), steps: steps, hasEnded: chance(0.5)) }
        var want = StepRequest(credential(), steps: steps, childBoard: chance(0.7) ? nil : text(), wait: wait)
        want.isRace = chance(0.3)
        want.unhandled = chance(0.8) ? [] : [text()]
        want.unread = chance(0.8) ? [] : [text()]
        if !steps.isEmpty, chance(0.3) { want.steps[0].answer = StepAnswer(to: text(), refuses: chance(0.5)) }
        return .record(want)
    }

    private mutating func stepSupport() -> StepSupport { StepSupport.allCases.randomElement(using: &dice) ?? .races }

    private mutating func stepAction() -> NewStep.Action {
        let deadline: StepDeadline =
            chance(0.5) ? .after(milliseconds: number()) : .at(JobTimestamp(milliseconds: Int64(bitPattern: number())))
        switch UInt8.random(in: 0...5, using: &dice) {
        case 0: return .value(json())
        case 1: return .error(json())
        case 2: return .unstored
        case 3: return .sleep(deadline)
        case 4: return .signal(text(), timeout: chance(0.5) ? nil : deadline)
        default: return .child(newJob(), isDetached: chance(0.5))
        }
    }

    /// Half of the time it is none.
    private mutating func json() -> [UInt8] { Array((chance(0.5) ? "[\(number())]" : text()).utf8) }

    private mutating func operation() -> Command {
        let any = command()
        if case .claimNext(var want) = any {
            want.fillsUp = chance(0.5)
            return .claimNext(want)
        }
        return any.isOperation ? any : .refuse(JobboardError(.init(rawValue: text()), text()))
    }

    /// It matches no job of honest clients, which have no such tag.
    private mutating func bulkRequest() -> BulkRequest {
        let actions: [BulkAction] = [.restore, .retry, .trash, .purge, .set(JobChanges())]
        let filter = JobFilter(filter().terms + [.tag("stranger")])
        var want = BulkRequest(board: text(), filter: filter, action: actions.randomElement(using: &dice) ?? .retry)
        want.maxJobs = chance(0.5) ? nil : number()
        want.perSecond = chance(0.5) ? nil : short()
        want.worker = chance(0.5) ? nil : text()
        want.reason = chance(0.5) ? nil : text()
        return want
    }

    private mutating func settings() -> BoardSettings {
        var settings = BoardSettings()
        if chance(0.3) { settings.completeJobs = short() }
        if chance(0.3) { settings.completeBytes = number() }
        if chance(0.3) { settings.completeMilliseconds = number() }
        if chance(0.3) { settings.trashedMilliseconds = number() }
        if chance(0.3) { settings.firstBackoffMilliseconds = number() }
        if chance(0.3) { settings.longestBackoffMilliseconds = number() }
        return settings
    }

    /// Few, so that some commands are about sessions that others have opened.
    private mutating func key() -> SessionKey? {
        chance(0.5) ? nil : SessionKey(high: 1, low: UInt64.random(in: 0...5, using: &dice))
    }

    private mutating func credential() -> ClaimCredential {
        ClaimCredential(board: text(), job: job(), who: text(), fence: chance(0.5) ? nil : number())
    }

    private mutating func newJob() -> NewJob {
        var job = NewJob(id: job(), name: text(), details: chance(0.5) ? [] : Array("{\"n\":1}".utf8))
        if chance(0.2) { job.details = StrangerBytes.random(Int.random(in: 1...2000, using: &dice), &dice) }
        if chance(0.2) { job.key = text() }
        if job.key != nil, chance(0.5) { job.keyMilliseconds = number() }
        if job.key != nil { job.onConflict = KeyConflict.allCases.randomElement(using: &dice) ?? .same }
        if chance(0.2) { job.delayMilliseconds = number() }
        if chance(0.2) { job.expiresAfterMilliseconds = number() }
        if chance(0.2) { job.leaseMilliseconds = short() }
        if chance(0.2) { job.failureLimit = short() }
        if chance(0.2) { job.notBefore = JobTimestamp(milliseconds: Int64(bitPattern: number())) }
        if chance(0.2) { job.book = JobBook(uuid: job.id, name: text()) }
        if chance(0.2) { job.onTrash = newJob() }
        return job
    }

    private mutating func job() -> JobID {
        chance(0.2) ? JobID(high: 0, low: 0) : JobID.random(using: &dice)
    }

    /// Never returns the honest client's board: any client may use any board, so changing that one would not be an attack.
    private mutating func text() -> String {
        if chance(0.1) { return String(repeating: "x", count: Int.random(in: 100...70_000, using: &dice)) }
        return Self.words.randomElement(using: &dice) ?? ""
    }

    private mutating func number() -> UInt64 {
        let edges: [UInt64] = [0, 1, 2, 127, 128, 1 << 32, 1 << 63, .max - 1, .max]
        return chance(0.5) ? edges.randomElement(using: &dice) ?? 0 : UInt64.random(in: 0...10_000, using: &dice)
    }

    private mutating func short() -> UInt32 {
        chance(0.5) ? UInt32.random(in: 0...2000, using: &dice) : [0, 1, .max].randomElement(using: &dice) ?? 0
    }

    private mutating func chance(_ share: Double) -> Bool {
        Double.random(in: 0..<1, using: &dice) < share
    }
}
