import BoardRules
import WireFormat

/// What format 4 adds for exchanges, unstarted abandons and callers' sessions.
extension GoldenSamples {
    private static let unstarted = Command.abandonUnstarted(credential, delayMilliseconds: 300)
    private static let denial = JobboardError(.forbidden, "no")

    private static var operations: [Command] {
        var filling = ClaimNext(board: "e", who: "w", count: 2)
        filling.fillsUp = true
        return [
            .post(board: "d", jobs: [NewJob(id: id, name: "n")]), .claim(board: "d", job: id, who: "w", leaseMilliseconds: nil),
            .claimNext(ClaimNext(board: "d", who: "w", count: 2)), .claimNext(filling), .extend(credential, leaseMilliseconds: 3),
            .abandon(credential, delayMilliseconds: nil, failure: "f"), unstarted,
            .consume(credential, result: [0x31], followUps: []), .trash(credential, reason: nil), .refuse(denial),
        ]
    }

    private static var outcomes: [Outcome] {
        [
            .created(position: 7, time: moment), .posted([bareJob], duplicates: [true]), .claimed([]), .changed(bareJob),
            .refused(denial),
        ]
    }

    private static func ofCaller(_ command: Command) -> Request {
        .write(call(command), Sending(term: 3, isRepeated: true, session: SessionToken(high: 0x0102, low: 0x0304)))
    }

    static let exchangeCommands = [
        command(
            "unstarted abandon", unstarted,
            "0700ac0205010b016400112233445546778899aabbccddeeff017709ac02"),
        command(
            "exchange", .exchange(operations),
            "0d00ac0205010a03016401000200112233445546778899aabbccddeeff016e000400016400112233445546778899aabbccdd"
                + "eeff0177050001640177020e0001650177020603016400112233445546778899aabbccddeeff017709030705016400112233"
                + "445546778899aabbccddeeff0177090166070b016400112233445546778899aabbccddeeff017709ac020803016400112233"
                + "445546778899aabbccddeeff01770901310901016400112233445546778899aabbccddeeff0177090f000009666f72626964"
                + "64656e026e6f"),
    ]

    static let exchangeRequests = [
        request(
            "exchange of a caller", ofCaller(.exchange([unstarted])),
            "3700000001c80100030300000000000000010200000000000003040d00ac02050101070b016400112233445546778899aabb"
                + "ccddeeff017709ac02"),
        request(
            "session of a caller", ofCaller(.openSession(SessionKey(high: 0, low: 0), ttlMilliseconds: 600_000)),
            "3000000001c80100030300000000000000010200000000000003040100ac02050100000000000000000000000000000000c0"
                + "cf24"),
    ]

    static let exchangeResponses = [
        response(
            "exchanged", .outcome(.exchanged(outcomes)),
            "6600000018c801051907d00f0301011e00000000000200112233445546778899aabbccddeeff0164016e00d00f0107000004"
                + "00051e00000000000200112233445546778899aabbccddeeff0164016e00d00f01070000060f000000000009666f72626964"
                + "64656e026e6f"),
        response(
            "replayed exchange", .replayed(.exchanged([.claimed([bareJob])])),
            "2900000017c801180104011e00000000000200112233445546778899aabbccddeeff0164016e00d00f01070000"),
    ]
}
