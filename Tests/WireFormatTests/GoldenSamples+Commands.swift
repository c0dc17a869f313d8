import Consensus
import BoardRules
import WireFormat

extension GoldenSamples {
    static let credential = ClaimCredential(board: "d", job: id, who: "w", fence: 9)

    static var changes: JobChanges {
        var changes = JobChanges()
        changes.priority = .high
        changes.notBefore = JobTimestamp(milliseconds: 1000)
        changes.tags = ["a"]
        changes.maxFailures = 4
        return changes
    }

    static var bulkRequest: BulkRequest {
        var want = BulkRequest(board: "d", filter: JobFilter([.name("n")]), action: .set(changes))
        want.limit = 300
        want.rate = 50
        want.worker = "w"
        want.reason = "r"
        return want
    }

    static var bulkOperation: BulkOperation {
        var operation = BulkOperation(id: 300, bulkRequest, startedOn: JobTimestamp(milliseconds: 1000), expected: 400)
        operation.state = .done
        operation.endedOn = JobTimestamp(milliseconds: 3000)
        operation.examined = 300
        operation.changed = 7
        operation.skipped = 2
        operation.cursor = 299
        return operation
    }

    static let commands = [
        command(
            "openSession", .openSession(SessionKey(high: 0x0102, low: 0x0304), ttlMilliseconds: 10_000),
            "0100ac02050100000000000001020000000000000304904e"),
        command("closeSession", .closeSession, "0200ac020501"),
        command(
            "post", .post(board: "d", jobs: [fullNewJob, NewJob(id: id, name: "n")]),
            """
            0300ac020501016402ff070100112233445546778899aabbccddeeff016e027b7d00112233445546778899aabbccddee\
            ff0162016bd00fac020203040502016101620174000200112233445546778899aabbccddeeff016e00
            """),
        command(
            "claim", .claim(board: "d", job: id, who: "w", leaseMilliseconds: 30_000, session: key),
            "0400ac02050103016400112233445546778899aabbccddeeff0177b0ea0100000000000001020000000000000304"),
        command(
            "claimNext",
            .claimNext(
                ClaimNext(
                    board: "d", who: "w", count: 2, leaseMilliseconds: 30_000, priorities: [.low, .high], name: "n", session: key)
            ),
            "0500ac0205010f0164017702b0ea010a016e00000000000001020000000000000304"),
        command(
            "extend", .extend(credential, leaseMilliseconds: 30_000, progress: [0x31]),
            "0600ac02050107016400112233445546778899aabbccddeeff017709b0ea010131"
        ),
        command(
            "abandon", .abandon(credential, delayMilliseconds: 5, failure: "f"),
            "0700ac02050107016400112233445546778899aabbccddeeff017709050166"),
        command(
            "consume", .consume(credential, result: [0x31], followUps: [NewJob(id: id, name: "n")]),
            """
            0800ac02050107016400112233445546778899aabbccddeeff017709013101000200112233445546778899aabbccddeeff016e\
            00
            """),
        command("trash", .trash(credential, reason: "f"), "0900ac02050103016400112233445546778899aabbccddeeff0177090166"),
        command("restore", .restore(board: "d", job: id), "0a00ac020501016400112233445546778899aabbccddeeff"),
        command("purge", .purge(board: "d", job: id), "0b00ac020501016400112233445546778899aabbccddeeff"),
        command("set", .set(board: "d", job: id, changes), "0c00ac0205010f01d00f01016104016400112233445546778899aabbccddeeff"),
        command(
            "release", .release(board: "d", job: id, reason: "f", toTrash: true),
            "8000ac02050101016400112233445546778899aabbccddeeff0166"),
        command(
            "pause",
            .pause(
                PauseRequest(
                    board: "d", flow: .all, name: "n", reason: "r", until: JobTimestamp(milliseconds: 1000), milliseconds: 5)),
            "1e00ac0205010f016403016e0172d00f05"),
        command("resume", .resume(board: "d", name: "n", .claims), "1f00ac02050101016402016e"),
        command("configure", .configure(board: "d", settings, resets: true), "2000ac0205010101643f01ac0202030405"),
        command("startBulk", .startBulk(bulkRequest), "2800ac0205010f01640103016e050f01d00f01016104ac023201770172"),
        command("cancelBulk", .cancelBulk(300), "2900ac020501ac02"),
        command("stepBulk", .stepBulk(300, changes: 200), "8d00ac020501ac02c801"),
    ]

    static let key = SessionKey(high: 0x0102, low: 0x0304)
    static let entity = NewEntity(kind: "k", name: "n", board: "d", details: [0x31])

    /// The commands of sessions that own claims.
    static let sessionCommands = [
        command(
            "openOwningSession", .openOwningSession(key, who: "w", ttlMilliseconds: 10_000),
            "1400ac020501000000000000010200000000000003040177904e"),
        command("closeOwningSession", .closeOwningSession(key), "1500ac02050100000000000001020000000000000304"),
        command("register", .register(entity, key), "1600ac0205010000000000000102000000000000030401016b016e01640131"),
        command("expireSession", .expireSession(300), "8c00ac020501ac02"),
    ]
    static let keyedCommand = GoldenSample(
        "command with an idempotency key",
        CommandCodec.encode([
            SessionCommand(
                session: 300, sequence: 5, acknowledgedBelow: 4,
                key: IdempotencyKey(
                    name: .init(text: ContentDigest(high: 0x0102, low: 0x0304)), content: ContentDigest(high: 0x0506, low: 0x0708)
                ),
                command: .closeSession)
        ]), "02010000000000000102000000000000030400000000000005060000000000000708ac020501")
}
