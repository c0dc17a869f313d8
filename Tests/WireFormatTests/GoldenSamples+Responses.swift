import BoardRules
import Consensus
import WireFormat

extension GoldenSamples {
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
