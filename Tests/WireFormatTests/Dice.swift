import Consensus
import BoardRules
import PeerProtocol
import WireFormat

/// Random values from a seed, so that a failure can be reproduced.
struct Dice: RandomNumberGenerator {
    private var source: SplitMix64

    init(seed: UInt64) { source = SplitMix64(seed: seed) }

    mutating func next() -> UInt64 { source.next() }
    mutating func below(_ limit: Int) -> Int { Int(next() % UInt64(limit)) }
    mutating func coin() -> Bool { next() & 1 == 1 }
    /// A term that elections could reach.
    mutating func term() -> UInt64 { number() >> 2 }

    /// A number of any size in bits, so that varints of each length occur.
    mutating func number() -> UInt64 { next() >> UInt64(below(64)) }
    mutating func small() -> UInt32 { UInt32(truncatingIfNeeded: next() >> UInt64(32 + below(32))) }
    mutating func bytes(_ limit: Int = 40) -> [UInt8] { (0..<below(limit)).map { _ in UInt8(truncatingIfNeeded: next()) } }
    mutating func time() -> JobTimestamp {
        JobTimestamp(milliseconds: (coin() ? 1 : -1) * Int64(number() >> 1))
    }
    mutating func jobID() -> JobID { JobID(high: next(), low: next()) }
    mutating func priority() -> JobPriority { JobPriority.allCases[below(5)] }
    mutating func state() -> JobState { JobState.allCases[below(4)] }
    mutating func maybe<Value>(_ value: (inout Dice) -> Value) -> Value? { coin() ? value(&self) : nil }
    mutating func list<Value>(_ value: (inout Dice) -> Value) -> [Value] { (0..<below(4)).map { _ in value(&self) } }

    mutating func text() -> String {
        let alphabet: [Character] = ["a", "Z", "0", " ", "\"", "\\", "\n", "\u{0}", "é", "e\u{301}", "字", "😀", "\u{10ffff}"]
        return String((0..<below(coin() ? 4 : 200)).map { _ in alphabet[below(alphabet.count)] })
    }

    mutating func newJob() -> NewJob {
        var job = NewJob(id: jobID(), name: text(), details: bytes(300), priority: priority())
        job.book = maybe { JobBook(uuid: $0.jobID(), name: $0.text()) }
        job.key = maybe { $0.text() }
        job.notBefore = maybe { $0.time() }
        job.delayMilliseconds = maybe { $0.number() }
        job.expiresAfterMilliseconds = maybe { $0.number() }
        job.leaseMilliseconds = maybe { $0.small() }
        job.failureLimit = maybe { $0.small() }
        job.lostClaimLimit = maybe { $0.small() }
        job.keyUntil = maybe { $0.keyEnd() } ?? .ended
        job.keyMilliseconds = maybe { $0.number() }
        job.chosenConflict = [nil, .refuse, .replace, .extendDelay][below(4)]
        job.tags = list { $0.text() }
        job.traceparent = maybe { $0.text() }
        return job
    }

    private mutating func keyEnd() -> KeyEnd { coin() ? .claimed : .time(time()) }

    mutating func job() -> Job {
        var job = Job(
            id: jobID(), board: text(), name: text(), details: bytes(300), priority: priority(), createdOn: time(),
            position: number(), state: state(), lastModified: time(), owner: maybe { $0.text() }, fence: maybe { $0.number() },
            leaseUntil: maybe { $0.time() }, claims: small(), failures: small())
        if job.leaseUntil == nil, coin() { job.claimEnd = .session(number()) }
        job.isPartial = coin()
        job.isGone = job.isPartial && coin()
        guard coin() else { return job }
        job.changeRare { values in
            values.book = maybe { JobBook(uuid: $0.jobID(), name: $0.text()) }
            values.key = maybe { $0.text() }
            values.keyEnd = maybe { $0.keyEnd() }
            values.notBefore = maybe { $0.time() }
            values.expiresOn = maybe { $0.time() }
            values.leaseMilliseconds = maybe { $0.small() }
            values.maxFailures = maybe { $0.small() }
            values.lostClaims = small()
            values.maxLostClaims = maybe { $0.small() }
            values.lastFailure = maybe { $0.text() }
            values.result = maybe { $0.bytes() }
            values.tags = list { $0.text() }
            values.traceparent = maybe { $0.text() }
            values.progress = maybe { $0.bytes() }
            values.lastProgress = maybe { $0.bytes() }
            values.followUps = maybe { FollowUps(jobs: [$0.jobID()] + $0.list { $0.jobID() }, content: $0.number()) }
        }
        return job
    }

    mutating func event() -> JobEvent {
        JobEvent(
            position: number(), kind: JobEvent.Kind(rawValue: UInt8(below(20))), time: time(), board: text(),
            job: maybe { $0.jobID() }, name: maybe { $0.text() }, owner: maybe { $0.text() }, fence: maybe { $0.number() },
            failure: maybe { $0.text() }, flow: maybe { $0.flow() }, previous: maybe { $0.number() }, bulk: maybe { $0.number() },
            group: maybe { $0.text() }, tags: list { $0.text() })
    }

    mutating func error() -> JobboardError {
        let effects: [JobboardError.Outcome] = [.notApplied, .applied, .unknown]
        return JobboardError(
            .init(rawValue: text()), text(), outcome: effects[below(3)], owner: maybe { $0.text() }, fence: maybe { $0.number() },
            leaseUntil: maybe { $0.time() }, reason: maybe { .init(rawValue: $0.text()) }, oldest: maybe { $0.number() })
    }

    mutating func cursor() -> JobEvent.Cursor { JobEvent.Cursor(text: text()) }

    mutating func elsewhere() -> Elsewhere {
        let reasons: [Elsewhere.Reason] = [.notLeader, .notHere, .moved, .frozen]
        return Elsewhere(reasons[below(4)], addresses: (0..<below(9)).map { _ in text() }, retryMilliseconds: small())
    }

    mutating func credential() -> ClaimCredential {
        ClaimCredential(board: text(), job: jobID(), who: text(), fence: maybe { $0.number() })
    }

    private mutating func contentDigest() -> ContentDigest { ContentDigest(high: next(), low: next()) }

    private mutating func idempotencyKey() -> IdempotencyKey {
        IdempotencyKey(name: .init(text: contentDigest()), content: contentDigest())
    }

    private mutating func claimNext() -> ClaimNext {
        ClaimNext(
            board: text(), who: text(), count: small(), leaseMilliseconds: maybe { $0.small() },
            priorities: JobPriorities(list { $0.priority() }), name: maybe { $0.text() }, session: maybe { $0.sessionKey() })
    }

    /// Any number of conditions, of each kind.
    mutating func filter() -> JobFilter {
        let terms: [JobFilter.Term] = [
            .state(JobStates(list { $0.state() })), .board(text()), .name(text()), .namePrefix(text()), .owner(text()),
            .tag(text()), .tag(text()), .priority(JobPriorities(list { $0.priority() })), .failures(atLeast: number()),
            .claims(atLeast: number()), .age(atLeastMilliseconds: number()), .position(atMost: number()),
            .failure(containing: text()), .failure(containing: text()), .key(text()), .posted(withinMilliseconds: number()),
            .finished(withinMilliseconds: number()), .finishedAgo(atLeastMilliseconds: number()),
        ]
        return JobFilter(terms.filter { _ in coin() })
    }

    private mutating func reason() -> WaitReason {
        WaitReason(
            .init(rawValue: text()), until: maybe { $0.time() }, failures: maybe { Int($0.small()) }, owner: maybe { $0.text() },
            fence: maybe { $0.number() }, session: maybe { $0.number() }, text: maybe { $0.text() },
            jobs: maybe { Int($0.small()) })
    }

    /// One command of each kind.
    mutating func commands() -> [Command] {
        [
            .openSession(SessionKey(high: number(), low: number()), ttlMilliseconds: small()), .closeSession,
            .post(board: text(), jobs: list { $0.newJob() }),
            .claim(
                board: text(), job: jobID(), who: text(), leaseMilliseconds: maybe { $0.small() },
                session: maybe { $0.sessionKey() }),
            .claimNext(claimNext()),
            .extend(credential(), leaseMilliseconds: maybe { $0.small() }, progress: maybe { $0.bytes() }),
            .abandon(credential(), delayMilliseconds: maybe { $0.number() }, failure: maybe { $0.text() }),
            .consume(credential(), result: maybe { $0.bytes() }, followUps: list { $0.newJob() }),
            .trash(credential(), reason: maybe { $0.text() }), .restore(board: text(), job: jobID()),
            .purge(board: text(), job: jobID()), .set(board: text(), job: jobID(), changes()),
            .release(board: text(), job: jobID(), reason: text(), toTrash: coin()),
            .pause(pauseRequest()), .resume(board: text(), name: maybe { $0.text() }, flow()),
            .configure(board: text(), settings(), resets: coin()),
            .openOwningSession(sessionKey(), who: text(), ttlMilliseconds: small()), .closeOwningSession(sessionKey()),
            .register(newEntity(), sessionKey()), .expireSession(number()), .startBulk(bulkRequest()), .cancelBulk(number()),
            .stepBulk(number(), changes: small()),
        ]
    }

    mutating func changes() -> JobChanges {
        var changes = JobChanges()
        changes.priority = maybe { $0.priority() }
        changes.notBefore = maybe { $0.time() }
        changes.tags = maybe { $0.list { $0.text() } }
        changes.failureLimit = maybe { $0.small() }
        return changes
    }

    mutating func sessionKey() -> SessionKey { SessionKey(high: number(), low: number()) }

    mutating func newEntity() -> NewEntity {
        NewEntity(kind: text(), name: text(), board: maybe { $0.text() }, details: bytes())
    }

    mutating func calls() -> [SessionCommand] {
        commands().map {
            SessionCommand(
                session: number(), sequence: number(), acknowledgedBelow: number(), key: maybe { $0.idempotencyKey() },
                command: $0)
        }
    }

    /// One request of each kind, and one write for each kind of command.
    mutating func requests() -> [Request] {
        var query = JobsQuery(
            board: text(), filter: filter(), limit: Int(small()),
            cursor: maybe { JobsQuery.Cursor(text: "a0.\($0.number())") })
        query.isNewestFirst = coin()
        query.isStored = coin()
        query.shortID = maybe { $0.small() }
        let steps: [BackupStep] = [
            .start(id: next(), covering: number(), fromOldest: coin(), withArchive: coin()), .close(id: next()), .stored,
            .read(id: next(), offset: number(), maxBytes: small()),
            .archive(coin() ? .events : .finished, 1..<1 + UInt64(small())),
        ]
        let queries: [Query] = [
            .job(board: maybe { $0.text() }, jobID()), .owner(board: text(), jobID()), .jobs(query),
            .count(board: text(), state: maybe { $0.state() }), .boards(from: text(), limit: small()), .board(text()),
            .sessions(after: number(), limit: small()),
            .entities(board: maybe { $0.text() }, after: number(), limit: small()), .status, .digest, .caller,
            .history(HistoryQuery(board: text(), job: jobID(), from: maybe { $0.number() }, limit: small())),
            .backup(steps[below(steps.count)]),
            .maintenance([.eraseLog(through: number()), .eraseArchive(through: number()), .snapshot, .declareLost][below(4)]),
            .explain(board: text(), jobID()), .explainClaim(claimNext()), .bulkOperations,
            .bulkPreview(bulkRequest(), from: maybe { BulkPreview.Cursor(after: $0.number(), last: $0.number()) }),
        ]
        let session = Request.session(
            local: number(), SessionToken(high: number(), low: number()), ttlMilliseconds: small(), resumed: coin())
        return [session] + calls().map { .write($0, Sending(term: number(), isRepeated: coin(), waitMilliseconds: small())) }
            + queries.map { .read($0, fresh: coin()) } + [
                .waitForClaimable(board: text(), milliseconds: small()),
                .waitForEnd(board: text(), job: jobID(), milliseconds: small()),
                .watch(board: maybe { $0.text() }, after: maybe { $0.cursor() }, filter: filter()), .cancel(number()),
                .heartbeat(SessionToken(high: number(), low: number())),
                .transferLeadership(term: number(), to: maybe { $0.number() }), .raiseFormat(UInt16(below(1 << 16))),
                .changeMembers(MemberChange(voters: list { $0.number() }, seen: number(), isDryRun: coin())),
            ]
    }

    /// One response of each kind.
    mutating func responses() -> [Response] {
        let jobs = list { $0.job() }
        let outcomes: [Outcome] = [
            .sessionOpened(number()), .sessionClosed, .posted(jobs, duplicates: jobs.map { _ in coin() }),
            .claimed(list { $0.job() }), .changed(job()), .done, .bulk(bulkOperation()), .refused(error()),
        ]
        let page = JobsPage(
            jobs: list { $0.job() }, cursor: maybe { JobsQuery.Cursor(text: "a0.\($0.number())") },
            position: number())
        return outcomes.map { .outcome($0) } + [
            .replayed(outcomes[2 + below(5)]), .job(job()), .owner(maybe { $0.text() }), .jobs(page), .count(number()),
            .boards(boards()), .board(boardStatus()), .status(status()), .ready(coin()), .sessions(sessions()),
            .entities(entities()), .caller(grant()), .backup(Array(text().utf8)),
            .alive(
                session: number(), milliseconds: small(), fences: [number()] + list { $0.number() },
                jobs: [ClaimedJob(board: "b", id: JobID(high: next(), low: next()))]),
            .digest(index: number(), next()),
            .watching(after: cursor()), .events(EventBatch(after: cursor(), events: list { $0.event() }, through: cursor())),
            .history(HistoryPage(events: list { $0.event() }, isLast: coin())),
            .explanation(
                JobExplanation(
                    reasons: list { $0.reason() }, ahead: maybe { Int($0.small()) }, isAheadExact: coin(),
                    waitingClaims: Int(small()), lastClaim: maybe { $0.time() })),
            .claimExplanation(
                ClaimExplanation(
                    job: maybe { $0.job() }, reasons: list { $0.reason() }, isComplete: coin(), waitingClaims: Int(small()),
                    lastClaim: maybe { $0.time() })),
            .bulkOperations(list { $0.bulkOperation() }, position: number()), .bulkPreview(bulkPreview()),
            .failed(error()), .elsewhere(elsewhere()),
            .otherTerm(number()),
        ]
    }

    private mutating func sessions() -> SessionsPage {
        let sessions = list {
            SessionSummary(
                number: $0.number(), worker: $0.text(), ttlMilliseconds: $0.small(), claims: Int($0.small()), openedOn: $0.time(),
                silentMilliseconds: $0.maybe { $0.number() })
        }
        return SessionsPage(sessions: sessions, next: maybe { $0.number() })
    }

    private mutating func entities() -> EntitiesPage {
        let entities = list {
            Entity($0.newEntity(), session: $0.number(), worker: $0.text(), registeredOn: $0.time())
        }
        return EntitiesPage(entities: entities, next: maybe { $0.number() })
    }

    mutating func digest() -> Digest { Digest(high: next(), low: next()) }

    mutating func snapshot() -> SnapshotReference {
        let last = EntrySummary(
            kind: .snapshotMark, term: term(), index: number(), time: number(), nextCommand: number(), digest: digest(),
            byteCount: small())
        return SnapshotReference(last: last, digest: digest())
    }

    /// One transfer of each kind.
    mutating func transfers() -> [Transfer] {
        [
            .askContents(maybe { $0.snapshot() }), .contents(snapshot(), table: bytes()),
            .askChunk(snapshot(), number: small()), .chunk(snapshot(), number: small(), stored: bytes()),
            .noSnapshot(maybe { $0.snapshot() }), .askBlock(index: number(), digest: digest()),
            .block(index: number(), digest: digest(), bytes: bytes()), .tookSnapshot(snapshot()),
            .noBlock(index: number(), digest: digest(), neverHad: coin()),
            .askCorruptBlock(index: number(), digest: digest()),
            .corruptBlock(index: number(), digest: digest(), maybe { BlockCopy(bytes: $0.bytes()) }),
            .corruptBlock(
                index: number(), digest: digest(), BlockCopy(bytes: [1, 2, 3, 4, 5], unreadable: [0..<1, 3..<5])),
            .askContentsAt(number()), .askLogEnd(nonce: small()),
            .logEnd(nonce: small(), term: term(), last: maybe { $0.snapshot().last }, members: membersInLog()),
            .grewOlder(OpeningMark(number: small(), stamp: small())), .archive(bytes()), .details(bytes()),
        ]
    }

    mutating func frames() -> [PeerFrame] {
        messages().map { PeerFrame(from: NodeID(number()), hearsDatagrams: coin(), message: $0) }
    }
}

/// Replaces the log's block parser. The digest covers the entry's bytes, so equal entries have equal blocks.
func entry(ofBlock block: [UInt8]) -> Entry {
    let digest = block.reduce(UInt64(block.count)) { ($0 ^ UInt64($1)) &* 0x100_0000_01b3 }
    return Entry(
        kind: .commands, term: 1, index: 1, time: 0, firstCommand: 0, commandCount: 0, parent: .zero,
        digest: Digest(high: digest, low: digest), block: block)
}
