import BoardRules
import Testing

@testable import NodeEngine

@Suite struct MemoryHeadroomTests {
    private let post = Command.post(
        board: "b", jobs: [NewJob(name: "n", details: Array("\"\(String(repeating: "x", count: 398))\"".utf8))])
    private let credential = ClaimCredential(board: "default", job: JobID(high: 1, low: 1), who: "w")

    private func headroom(used: Int, limit: UInt64?) -> MemoryHeadroom {
        var headroom = MemoryHeadroom()
        headroom.refresh(used: used, limit: limit)
        return headroom
    }

    @Test func `posts are refused when they would take more than nine tenths, and what is in flight counts`() {
        var headroom = headroom(used: 84_000, limit: 100_000)
        #expect(!headroom.isShort)
        var taken = 0
        while taken < 100, headroom.refusal(of: post) == nil { taken += 1 }
        #expect(taken == 6000 / post.facts.growth && headroom.inFlight == UInt64(taken * post.facts.growth))
        for _ in 0..<taken { headroom.settled(post) }
        #expect(headroom.inFlight == 0 && headroom.isShort, "a refused post begins a shortage")
        headroom.refresh(used: 84_000, limit: 100_000)
        #expect(!headroom.isShort && headroom.refusal(of: post) == nil)
    }

    @Test func `what cancelling a full board has added doesn't count against workers and small boards`() {
        var headroom = MemoryHeadroom()
        headroom.refresh(used: 90_000 + 200 * StateCost.trashing, limit: 100_000, trashed: 200)
        let result = Command.consume(credential, result: [49], followUps: []).facts
        #expect(headroom.refusal(of: result, growth: 3000) == nil)
        #expect(headroom.refusal(of: post.facts, growth: 1000, isOfSmallBoard: true) == nil)
        #expect(headroom.refusal(of: post.facts, growth: 1000) != nil && !headroom.hasRoom(for: 1, hasHeavyPins: false))
        #expect(headroom.refusal(of: result, growth: 7000) != nil, "the reserve is no larger than before")
    }

    @Test func `results, failures and follow-ups draw on the reserve, and the rest is always taken`() {
        var headroom = headroom(used: 95_000, limit: 100_000)
        let job = NewJob(name: "n")
        let withFollowUp = Command.consume(credential, result: nil, followUps: [job])
        let withResult = Command.consume(credential, result: [0x31], followUps: [])
        let failed = Command.abandon(credential, delayMilliseconds: nil, failure: "f")
        #expect(headroom.isShort && headroom.refusal(of: post)?.code == .readOnly)
        for command in [withFollowUp, withResult, failed] { #expect(headroom.refusal(of: command) == nil) }
        headroom.refresh(used: 100_000, limit: 100_000)
        for command in [withFollowUp, withResult, failed] { #expect(headroom.refusal(of: command)?.code == .readOnly) }
        let plain: [Command] = [
            .claim(board: "default", job: credential.job, who: "w", leaseMilliseconds: nil),
            .claimNext(ClaimNext(board: "b", who: "w")),
            .extend(credential, leaseMilliseconds: nil), .abandon(credential, delayMilliseconds: nil, failure: nil),
            .consume(credential, result: nil, followUps: []), .closeSession, .purge(board: "default", job: credential.job),
            .startBulk(BulkRequest(board: "default", filter: JobFilter(), action: .purge)),
        ]
        for command in plain { #expect(headroom.refusal(of: command) == nil) }
    }

    @Test func `a shortage ends a little below where it began`() {
        var headroom = headroom(used: 90_000, limit: 100_000)
        #expect(headroom.isShort)
        headroom.refresh(used: 88_000, limit: 100_000)
        #expect(headroom.isShort && headroom.refusal(of: post) != nil)
        headroom.refresh(used: 87_000, limit: 100_000)
        #expect(!headroom.isShort)
    }

    @Test func `without a limit everything is taken`() {
        var headroom = headroom(used: .max >> 1, limit: nil)
        #expect(!headroom.isShort && headroom.refusal(of: post) == nil)
    }
}

extension MemoryHeadroom {
    fileprivate mutating func refusal(of command: Command) -> JobboardError? {
        refusal(of: command.facts, growth: UInt64(command.facts.growth))
    }

    fileprivate mutating func settled(_ command: Command) { settled(UInt64(command.facts.growth)) }
}
