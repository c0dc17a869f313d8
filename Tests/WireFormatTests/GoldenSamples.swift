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
        job.tags = ["a", "b"]
        job.traceparent = "t"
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
            $0.lostClaims = 5
            $0.maxLostClaims = 6
            $0.result = Array("[]".utf8)
            $0.tags = ["a", "b"]
            $0.traceparent = "t"
            $0.progress = [0x31]
            $0.lastProgress = [0x32]
            $0.followUps = FollowUps(jobs: [id], content: 7)
        }
        return job
    }

    static let reason = WaitReason(
        .init(rawValue: "r"), until: JobTimestamp(milliseconds: 1000), failures: 2, owner: "w", fence: 9, session: 5,
        text: "t", jobs: 300)

    static var session: SessionSummary {
        SessionSummary(
            number: 300, worker: "w", ttlMilliseconds: 10_000, claims: 2, openedOn: JobTimestamp(milliseconds: 1000),
            silentMilliseconds: 5)
    }

    static var board: BoardsPage.Board {
        var board = BoardsPage.Board(name: "d")
        board.unclaimed = 5
        board.ready = 3
        board.claimed = 2
        board.complete = 300
        board.trashed = 1
        board.readySince = JobTimestamp(milliseconds: 1000)
        return board
    }

    static var settings: BoardSettings {
        var settings = BoardSettings()
        settings.completeJobs = 1
        settings.completeBytes = 300
        settings.completeMilliseconds = 2
        settings.trashedMilliseconds = 3
        settings.firstBackoffMilliseconds = 4
        settings.longestBackoffMilliseconds = 5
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
        status.snapshotIndex = 2
        status.snapshotDigest = Digest(high: 0, low: 0xfeed)
        status.lastIndex = 3
        status.commit = 4
        status.applied = 5
        status.position = 6
        status.rawBytes = 7
        status.storedBytes = 8
        status.diskBytes = 9
        status.syncs = 10
        status.syncP99Microseconds = 11
        status.unclaimed = 12
        status.claimed = 13
        status.complete = 14
        status.trashed = 15
        status.members = [
            .init(node: 1, clientAddress: "h:1", reachable: true, datagrams: true, durable: 16),
            .init(node: 2, clientAddress: "h:2", reachable: true, datagrams: false, durable: 0),
        ]
        return status
    }

    static var damagedStatus: NodeStatus {
        var status = NodeStatus(cluster: "c", node: 3, role: .repairing, term: 0)
        status.repair.missingBlocks = 300
        status.repair.unobtainableBlocks = 7
        status.repair.repairedBlocks = 2
        status.repair.repairedSnapshots = 1
        status.repair.scrubbedBytes = 5
        status.repair.scrubRounds = 6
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
}
