import Consensus
import BoardRules
import WireFormat

/// One message of each kind with fixed values and every optional field set, and some without optional fields.
enum GoldenSamples {
    static let all = Array(
        [
            commands, sessionCommands, [keyedCommand], requests, responses, peers, transfers, handshakes, flow.commands,
            flow.requests, flow.responses, results.commands, results.requests, results.responses, exchangeCommands,
            exchangeRequests, exchangeResponses, workflowCommands, workflowRequests, workflowResponses,
        ].joined())

    static let id = JobID(high: 0x0011_2233_4455_4677, low: 0x8899_aabb_ccdd_eeff)

    static var fullNewJob: NewJob {
        var job = NewJob(id: id, name: "n", details: Array("{}".utf8), priority: .high)
        job.book = JobBook(uuid: id, name: "b")
        job.key = "k"
        job.notBefore = JobTimestamp(milliseconds: 1000)
        job.delayMilliseconds = 300
        job.expiresAfterMilliseconds = 2
        job.leaseMilliseconds = 3
        job.maxFailures = 4
        job.maxLostClaims = 5
        (job.tags, job.traceparent) = (["a", "b"], "t")
        return job
    }

    static var bareJob: Job {
        Job(
            id: id, board: "d", name: "n", details: [], priority: .normal, createdOn: JobTimestamp(milliseconds: 1000),
            position: 7,
            lastModified: JobTimestamp(milliseconds: -1))
    }

    static var fullJob: Job {
        var job = Job(
            id: id, board: "d", name: "n", details: Array("{}".utf8), priority: .veryLow,
            createdOn: JobTimestamp(milliseconds: 1000), position: 7, state: .claimed,
            lastModified: JobTimestamp(milliseconds: 2000), owner: "w", fence: 9, leaseUntil: JobTimestamp(milliseconds: 3000),
            claims: 2, failures: 1)
        job.changeRare {
            $0.book = JobBook(uuid: id, name: "b")
            $0.key = "k"
            $0.notBefore = JobTimestamp(milliseconds: 1)
            $0.expiresOn = JobTimestamp(milliseconds: 2)
            $0.leaseMilliseconds = 3
            $0.maxFailures = 4
            $0.lastFailure = "f"
            ($0.lostClaims, $0.maxLostClaims) = (5, 6)
            $0.result = Array("[]".utf8)
            ($0.tags, $0.traceparent) = (["a", "b"], "t")
            ($0.progress, $0.lastProgress) = ([0x31], [0x32])
            $0.followUps = FollowUps(jobs: [id], content: 7)
        }
        return job
    }

    static let reason = WaitReason(
        .init(rawValue: "r"), until: JobTimestamp(milliseconds: 1000), failures: 2, owner: "w", fence: 9, session: 5,
        text: "t", jobs: 300)

    private static var session: SessionSummary {
        SessionSummary(
            number: 300, worker: "w", ttlMilliseconds: 10_000, claims: 2, openedOn: JobTimestamp(milliseconds: 1000),
            silentMilliseconds: 5)
    }

    static var board: BoardsPage.Board {
        var board = BoardsPage.Board(name: "d")
        (board.unclaimed, board.ready, board.claimed, board.complete, board.trashed) = (5, 3, 2, 300, 1)
        board.readySince = JobTimestamp(milliseconds: 1000)
        return board
    }

    static var settings: BoardSettings {
        var settings = BoardSettings()
        (settings.completeJobs, settings.completeBytes, settings.completeMilliseconds) = (1, 300, 2)
        (settings.trashedMilliseconds, settings.firstBackoffMilliseconds, settings.longestBackoffMilliseconds) = (3, 4, 5)
        return settings
    }

    static var boardStatus: BoardStatus {
        var summary = board
        summary.stopped = .claims
        let pause = BoardPause(
            name: nil, flow: .claims, reason: "r", since: JobTimestamp(milliseconds: 1000),
            until: JobTimestamp(milliseconds: 2000), position: 7)
        return BoardStatus(summary: summary, pauses: [pause], settings: settings)
    }

    static var status: NodeStatus {
        var status = NodeStatus(cluster: "c", node: 1, role: .leader, term: 2)
        status.leader = 1
        (status.snapshotIndex, status.snapshotDigest) = (2, Digest(high: 0, low: 0xfeed))
        (status.lastIndex, status.commit, status.applied, status.position) = (3, 4, 5, 6)
        (status.rawBytes, status.storedBytes, status.diskBytes) = (7, 8, 9)
        (status.syncs, status.syncP99Microseconds) = (10, 11)
        (status.unclaimed, status.claimed, status.complete, status.trashed) = (12, 13, 14, 15)
        status.members = [
            .init(node: 1, clientAddress: "h:1", reachable: true, datagrams: true, durable: 16),
            .init(node: 2, clientAddress: "h:2", reachable: true, datagrams: false, durable: 0),
        ]
        return status
    }

    static var damagedStatus: NodeStatus {
        var status = NodeStatus(cluster: "c", node: 3, role: .repairing, term: 0)
        (status.repair.missingBlocks, status.repair.unobtainableBlocks) = (300, 7)
        (status.repair.repairedBlocks, status.repair.repairedSnapshots) = (2, 1)
        (status.repair.scrubbedBytes, status.repair.scrubRounds) = (5, 6)
        status.repair.unreadableSnapshots = 4
        status.repair.waitsFor = [1, 2]
        status.repair.reason = "r"
        return status
    }

    static let event = JobEvent(
        position: 5, kind: .failed, time: JobTimestamp(milliseconds: 1000), board: "d", job: id, name: "n", owner: "w", fence: 9,
        failure: "f")

    static let laterEvent = JobEvent(
        position: 5, kind: .failed, time: JobTimestamp(milliseconds: 1000), board: "d", job: id, name: "n", owner: "w",
        fence: 9, failure: "f", previous: 3)

    static func call(_ command: Command) -> SessionCommand {
        SessionCommand(session: 300, sequence: 5, acknowledgedBelow: 4, command: command)
    }

    static func command(_ name: String, _ command: Command, _ golden: String) -> GoldenSample {
        GoldenSample(name, CommandCodec.encode([call(command)]), golden)
    }

    static func request(_ name: String, _ request: Request, _ golden: String) -> GoldenSample {
        var frame: [UInt8] = []
        ClientCodec.append(request, number: 200, to: &frame)
        return GoldenSample(name, frame, golden)
    }

    static func response(_ name: String, _ response: Response, _ golden: String) -> GoldenSample {
        var frame: [UInt8] = []
        ClientCodec.append(response, number: 200, to: &frame)
        return GoldenSample(name, frame, golden)
    }

    static let requests = [
        request(
            "session",
            .session(local: 3, SessionToken(high: 0x0102, low: 0x0304), ttlMilliseconds: 10_000, resumed: true),
            "180000000cc80100010300000000000001020000000000000304904e"),
        request(
            "write",
            .write(
                call(.claim(board: "d", job: id, who: "w", leaseMilliseconds: nil)),
                Sending(term: 7, isRepeated: true, waitMilliseconds: 1000)),
            "2300000001c801000107e8070400ac02050100016400112233445546778899aabbccddeeff0177"),
        request("read job", .read(.job(board: "d", id), fresh: true), "1800000002c801000101016400112233445546778899aabbccddeeff"),
        request(
            "read owner", .read(.owner(board: "d", id), fresh: false), "1700000003c8010000016400112233445546778899aabbccddeeff"),
        request(
            "read jobs",
            .read(
                .jobs(
                    JobsQuery(
                        board: "d", states: [.claimed, .trashed], owner: "w", name: "n", limit: 100,
                        cursor: .init(text: "c"))), fresh: true),
            "1400000004c801000101016464016303010a03016e050177"),
        request("read count", .read(.count(board: "d", state: .complete), fresh: true), "0900000005c801000101016402"),
        request("read boards", .read(.boards(from: "d", limit: 100), fresh: true), "080000000dc8010001016464"),
        request("read board", .read(.board("d"), fresh: true), "070000001ec80100010164"),
        request(
            "read history", .read(.history(HistoryQuery(board: "d", job: id, from: 300, limit: 100)), fresh: true),
            "1b00000028c801000101016400112233445546778899aabbccddeeff64ac02"),
        request(
            "read explain", .read(.explain(board: "d", id), fresh: true), "1700000032c8010001016400112233445546778899aabbccddeeff"
        ),
        request(
            "read explainClaim",
            .read(.explainClaim(ClaimNext(board: "d", who: "w", priorities: [.high], name: "n")), fresh: true),
            "0e00000033c801000106016401770102016e"),
        request("read status", .read(.status, fresh: false), "0500000006c8010000"),
        request("waitForClaimable", .waitForClaimable(board: "d", milliseconds: 1000), "0800000007c801000164e807"),
        request(
            "waitForEnd", .waitForEnd(board: "d", job: id, milliseconds: 1000),
            "1800000008c80100016400112233445546778899aabbccddeeffe807"),
        request(
            "watch",
            .watch(
                board: "d", after: .init(text: "c"),
                filter: JobFilter([
                    .state([.claimed]), .board("b"), .name("n"), .namePrefix("p"), .owner("w"), .tag("t"), .priority([.low]),
                    .failures(atLeast: 300), .claims(atLeast: 2), .age(atLeastMilliseconds: 1000), .position(atMost: 812),
                    .failure(containing: "f"), .key("k"),
                ])),
            "2e00000009c8010007016401630d010202016203016e040170050177060174070808ac0209020ae8070bac060c01660d016b"),
        request("read bulkOperations", .read(.bulkOperations, fresh: true), "050000003cc8010001"),
        request(
            "read bulkPreview",
            .read(
                .bulkPreview(
                    BulkRequest(board: "d", filter: JobFilter([.name("n")]), action: .restore),
                    from: BulkPreview.Cursor(after: 5, last: 300)), fresh: true),
            "110000003dc8010001010001640103016e0105ac02"),
        request("read digest", .read(.digest, fresh: false), "050000000bc8010000"),
        request("cancel", .cancel(199), "060000000ac80100c701"),
        request(
            "heartbeat", .heartbeat(SessionToken(high: 0x0102, low: 0x0304)), "1400000014c8010000000000000001020000000000000304"),
        request("transfer leadership", .transferLeadership(term: 300, to: 2), "0800000046c8010001ac0202"),
        request("raise format", .raiseFormat(2), "0600000047c801000200"),
        request("change members", .changeMembers(MemberChange(voters: [1, 4, 5], seen: 9)), "0a00000048c80100000903010405"),
        request("maintenance", .read(.maintenance(.eraseLog(through: 300)), fresh: false), "0800000049c801000001ac02"),
        request("read caller", .read(.caller, fresh: false), "0500000050c8010000"),
        request(
            "read backup", .read(.backup(.start(id: 1, covering: 300, fromOldest: true)), fresh: false),
            "110000005ac801000001010000000000000001ac02"),
        request("read sessions", .read(.sessions(after: 300, limit: 100), fresh: true), "0800000015c8010001ac0264"),
        request(
            "read entities", .read(.entities(board: "d", after: 300, limit: 100), fresh: true), "0b00000016c8010001010164ac0264"),
    ]

    static let responses = [
        response("sessionOpened", .outcome(.sessionOpened(300)), "0500000001c801ac02"),
        response("sessionClosed", .outcome(.sessionClosed), "0300000002c801"),
        response(
            "posted", .outcome(.posted([bareJob, fullJob], duplicates: [false, true])),
            """
            9000000003c80102001e00000000000200112233445546778899aabbccddeeff0164016e00d00f010700000164000000\
            ffef2f010400112233445546778899aabbccddeeff0164016e027b7dd00fa01f070201017709f02e0011223344554677\
            8899aabbccddeeff0162016b020403040166025b5d050602016101620131013201740100112233445546778899aabbcc\
            ddeeff07
            """),
        response(
            "claimed", .outcome(.claimed([bareJob])),
            "2600000004c801011e00000000000200112233445546778899aabbccddeeff0164016e00d00f01070000"),
        response(
            "changed", .outcome(.changed(bareJob)),
            "2500000005c8011e00000000000200112233445546778899aabbccddeeff0164016e00d00f01070000"),
        response("done", .outcome(.done), "030000001ec801"),
        response(
            "bulk", .outcome(.bulk(bulkOperation)),
            """
            2c0000003cc80101ac020f01640103016e050f01d00f01016104ac023201770172d00f02f02e9003ac020702ab02d00f
            """),
        response(
            "bulkOperations", .bulkOperations([bulkOperation], position: 812),
            """
            2f0000003dc801ac060101ac020f01640103016e050f01d00f01016104ac023201770172d00f02f02e9003ac020702ab\
            02d00f
            """),
        response(
            "bulkPreview",
            .bulkPreview(
                BulkPreview(
                    examined: 300, expected: 400, matched: 7, skipped: 2, sample: [bareJob],
                    cursor: BulkPreview.Cursor(after: 5, last: 300), position: 812)),
            """
            320000003ec80101ac0290030702ac0605ac02011e00000000000200112233445546778899aabbccddeeff0164016e00\
            d00f01070000
            """),
        response(
            "refused",
            .outcome(.refused(JobboardError(.notOwner, "m", owner: "w", fence: 9, leaseUntil: JobTimestamp(milliseconds: 3000)))),
            "1600000006c8010700096e6f745f6f776e6572016d017709f02e"),
        response(
            "replayed", .replayed(.claimed([bareJob])),
            "2700000017c80104011e00000000000200112233445546778899aabbccddeeff0164016e00d00f01070000"),
        response(
            "job", .job(fullJob),
            """
            6b00000007c80164000000ffef2f010400112233445546778899aabbccddeeff0164016e027b7dd00fa01f0702010177\
            09f02e00112233445546778899aabbccddeeff0162016b020403040166025b5d05060201610162013101320174010011\
            2233445546778899aabbccddeeff07
            """),
        response("owner", .owner("w"), "0600000008c801010177"),
        response(
            "jobs", .jobs(JobsPage(jobs: [bareJob], cursor: .init(text: "c"), position: 9)),
            "2a00000009c80101090163011e00000000000200112233445546778899aabbccddeeff0164016e00d00f01070000"),
        response("count", .count(300), "050000000ac801ac02"),
        response(
            "boards", .boards(BoardsPage(boards: [board], next: "e", position: 812)),
            "1400000013c80101ac06016501010164050302ac0201d00f"),
        response(
            "board", .board(boardStatus),
            "200000001fc801050164050302ac0201d00f010602d00f070172a01f3f01ac0202030405"),
        response(
            "explanation",
            .explanation(
                JobExplanation(
                    reasons: [reason, WaitReason(.init(rawValue: "x"))], ahead: 300, waitingClaims: 4,
                    lastClaim: JobTimestamp(milliseconds: 3000))),
            "2300000032c8010704ac02f02e020e0000007f0172d00f020177090174ac020503000000000178"),
        response(
            "claimExplanation",
            .claimExplanation(
                ClaimExplanation(
                    job: bareJob, reasons: [WaitReason(.init(rawValue: "x"))], waitingClaims: 4,
                    lastClaim: JobTimestamp(milliseconds: 3000))),
            """
            3100000033c80107041e00000000000200112233445546778899aabbccddeeff0164016e00d00f01070000f02e010300\
            0000000178
            """),
        response(
            "status", .status(status),
            """
            380000000bc801030201630101020000000000000000000000000000feed02030405060708090a0b0c0d0e0f02030103\
            683a3110010203683a320000
            """),
        response(
            "statusOfTheDamaged", .status(damagedStatus),
            "260000000bc8014003016303000000000000000000000000000000ac0207020104050602010201017200"),
        response("digest", .digest(index: 3, 0xfeed), "0c00000011c80103edfe000000000000"),
        response("ready", .ready(true), "040000000cc80101"),
        response("watching", .watching(after: .init(text: "c")), "050000000dc8010163"),
        response(
            "events", .events(EventBatch(after: .init(text: "a"), events: [event], through: .init(text: "b"))),
            "2a0000000ec80101610162011e000000070505d00f016400112233445546778899aabbccddeeff016e0177090166"),
        response(
            "history", .history(HistoryPage(events: [laterEvent], isLast: true)),
            "2800000028c80101011f000000470505d00f016400112233445546778899aabbccddeeff016e017709016603"),
        response(
            "failed", .failed(JobboardError(.compacted, "m", outcome: .unknown, reason: .delayed, oldest: 300)),
            "1b0000000fc801180209636f6d706163746564016d0764656c61796564ac02"),
        response(
            "elsewhere", .elsewhere(Elsewhere(.moved, addresses: ["h:1", "h:2"], retryMilliseconds: 5)),
            "0e00000010c80103050203683a3103683a32"),
        response(
            "caller", .caller(Grant(principal: "p", roles: [.read, .work], boards: ["b"], whoPrefix: "w")),
            "0c00000050c801070501700101620177"),
        response("backup", .backup([7, 8]), "060000005ac801020708"),
        response("otherTerm", .otherTerm(300), "0500000012c801ac02"),
        response(
            "alive",
            .alive(session: 300, milliseconds: 10_000, fences: [300], jobs: [ClaimedJob(board: "b", id: JobID(high: 1, low: 2))]),
            "1d00000014c801ac02904e01ac0201016200000000000000010000000000000002"),
        response(
            "sessions", .sessions(SessionsPage(sessions: [session], next: 300)),
            "1200000015c80101ac020101ac020177904e02d00f05"),
        response(
            "entities",
            .entities(
                EntitiesPage(
                    entities: [Entity(entity, session: 300, worker: "w", registeredOn: JobTimestamp(milliseconds: 1000))],
                    next: 300)),
            "1600000016c80101ac020101016b016e01640131ac020177d00f"),
    ]
}
