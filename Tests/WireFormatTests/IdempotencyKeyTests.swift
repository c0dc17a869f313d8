import BoardRules
import Testing
import WireFormat

@Suite struct IdempotencyKeyTests {
    private static let job = NewJob(name: "invoice", details: [0x31])

    private func key(_ command: Command, _ text: String = "order-4711") throws -> IdempotencyKey {
        try #require(IdempotencyKey(text, for: command))
    }

    /// If this test fails, requests that clients of an earlier version made are not recognised by those of this one.
    @Test func `the digests are the ones written down`() throws {
        let key = try key(.closeSession)
        #expect(key.name.text == ContentDigest(high: 0x1bc6_5866_9310_6453, low: 0x5cc0_b720_ed75_cbc9))
        #expect(key.content == ContentDigest(high: 0xd04d_4c82_a2de_e504, low: 0xb90f_9149_06e5_8dfe))
    }

    @Test func `the same request has the same key, although its jobs got other random ids and trace contexts`() throws {
        var again = NewJob(name: "invoice", details: [0x31])
        again.traceparent = "00-1-1-01"
        #expect(again.id != Self.job.id)
        #expect(try key(.post(board: "b", jobs: [again])) == key(.post(board: "b", jobs: [Self.job])))
        let credential = ClaimCredential(board: "b", job: Self.job.id, who: "w")
        #expect(
            try key(.consume(credential, result: nil, followUps: [again]))
                == key(.consume(credential, result: nil, followUps: [Self.job])))
    }

    @Test func `the session that is to own a claim makes no difference`() throws {
        let token = SessionKey(high: 1, low: 2)
        var next = ClaimNext(board: "b", who: "w")
        let other = try key(.claimNext(next))
        next.session = token
        #expect(try key(.claimNext(next)) == other)
        let job = Self.job.id
        #expect(
            try key(.claim(board: "b", job: job, who: "w", leaseMilliseconds: 5, session: token))
                == key(.claim(board: "b", job: job, who: "w", leaseMilliseconds: 5)))
    }

    @Test func `another request under the same text has the same name and other content`() throws {
        let first = try key(.post(board: "b", jobs: [Self.job]))
        var chosen = Self.job
        var urgent = Self.job
        chosen.id = JobID(high: 1, low: 2)
        urgent.priority = .high
        for jobs in [[chosen], [urgent], [Self.job, Self.job]] {
            let other = try key(.post(board: "b", jobs: jobs))
            #expect(other.name == first.name && other.content != first.content)
        }
        #expect(try key(.post(board: "c", jobs: [Self.job])).content != first.content)
    }

    @Test func `white space between the tokens of JSON values makes no difference, and in their strings it does`() throws {
        func commands(_ text: String) -> [Command] {
            let json = Array(text.utf8)
            let claim = ClaimCredential(board: "b", job: Self.job.id, who: "w")
            let job = NewJob(id: Self.job.id, name: "a", details: json)
            return [
                .post(board: "b", jobs: [job]), .extend(claim, leaseMilliseconds: nil, progress: json),
                .consume(claim, result: json, followUps: [job]),
                .flow(board: "b", .setSchedule(Schedule("s", .every(.seconds(1)), job: job))),
            ]
        }
        let compact = try commands(#"["\" \\",12]"#).map { try key($0) }
        #expect(try commands("[ " + #""\" \\" ,"# + "\n\t12 ]").map { try key($0) } == compact)
        for other in [#"["\"\\",12]"#, #"["\" \\",1 2]"#] {
            #expect(try zip(commands(other), compact).allSatisfy { try key($0) != $1 }, "\(other)")
        }
    }

    @Test func `each kind of command has its own names`() throws {
        var dice = Dice(seed: 1)
        let names = try dice.commands().map { try key($0).name }
        #expect(Set(names).count == names.count)
    }

    @Test func `a key is 1 to 128 printable characters`() {
        for text in ["a", " ", "~", String(repeating: "k", count: 128)] {
            #expect(IdempotencyKey(text, for: .closeSession) != nil && IdempotencyKey.refusal(of: text) == nil, "\(text)")
        }
        for text in ["", "\u{1f}", "\u{7f}", "é", String(repeating: "k", count: 129)] {
            #expect(IdempotencyKey(text, for: .closeSession) == nil, "\(text)")
            #expect(IdempotencyKey.refusal(of: text)?.code == .invalidArgument, "\(text)")
        }
    }

    @Test func `a refusal is never replayed`() {
        let refused = Outcome.refused(JobboardError(.notFound, "it is forgotten"))
        #expect(Response.answer(refused, isReplayed: true) == .outcome(refused))
        #expect(Response.answer(.done, isReplayed: true) == .replayed(.done))
        #expect(Response.answer(.done, isReplayed: false) == .outcome(.done))
    }

    @Test func `only an answer with an effect can be replayed`() throws {
        for tag in [1, 2, 6, 7, 20] as [UInt8] {
            let body = [23, 5] + Array(repeating: tag, count: 100_000)
            #expect(throws: WireError.self) { try body.withUnsafeBytes { _ = try ClientCodec.decodeResponse($0) } }
        }
    }
}
