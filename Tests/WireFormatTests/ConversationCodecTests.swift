import BoardRules
import FuzzTargets
import Testing
import WireFormat

struct ConversationCodecTests {
    private static let id = JobID(high: 0, low: 0)
    private let claim = ClaimCredential(board: "b", job: id, who: "w")
    private let owner: [UInt8] = [1, 98] + [UInt8](repeating: 0, count: 16) + [1, 119]

    @Test func `the commands have these bytes, and are fuzz seeds`() throws {
        var answering = StepRequest(claim, steps: [NewStep("a", .value([49]))])
        answering.steps[0].answer = StepAnswer(to: "r", refuses: true)
        answering.unread = ["u"]
        let emit = EmitRequest(claim, first: 7, values: [.init("t", json: [49], step: "s")], counts: [50], isFinal: true)
        let ask = SignalRequest(board: "b", to: .existing(.key("k")), name: "s", value: [49], request: "r")
        let post = SignalRequest(board: "b", to: .post(NewJob(id: Self.id, name: "n")), name: "s", value: [])
        let job: [UInt8] = [0, 2] + [UInt8](repeating: 0, count: 16) + [1, 110, 0]
        let samples: [(name: String, command: WorkflowCommand, parts: [[UInt8]])] = [
            ("answer", .record(answering), [[16, 0, 1, 1, 0, 0x80, 0x30], owner, [1, 1, 97, 0, 1, 49, 2, 1, 114, 1, 1, 117]]),
            ("emit", .emit(emit), [[26, 0, 1, 1, 0, 6], owner, [7, 1, 50, 1, 1, 116, 1, 1, 115, 1, 49]]),
            ("ask", .send(ask), [[25, 0, 1, 1, 0, 5, 1, 98, 1, 107, 1, 115, 1, 49, 1, 114]]),
            ("post-with-signal", .send(post), [[25, 0, 1, 1, 0, 2, 1, 98], job, [1, 115, 0]]),
        ]
        for (name, command, parts) in samples {
            let call = SessionCommand(session: 1, sequence: 1, acknowledgedBelow: 1, command: .workflow(command))
            #expect(CommandCodec.encode([call]) == Array(parts.joined()), "\(name)")
            #expect(try Corpus.holds([1] + parts.joined(), as: name, of: "commands"))
        }
    }

    @Test func `everything comes back as it was`() throws {
        var dice = Dice(seed: 8)
        for _ in 0..<200 {
            let calls = dice.conversationCalls()
            #expect(try CommandCodec.encode(calls).withUnsafeBytes { try CommandCodec.decode($0, count: calls.count) } == calls)
            for request in dice.conversationRequests() {
                #expect(try body(of: request, number: 1).withUnsafeBytes { try ClientCodec.decodeRequest($0) }.request == request)
            }
            for response in dice.conversationResponses() {
                let back = try body(of: response, number: 1).withUnsafeBytes { try ClientCodec.decodeResponse($0) }
                #expect(back.response == response)
            }
        }
    }

    @Test func `a post with a signal, and a request, need each role that they use`() {
        func sending(_ recipient: SignalRequest.Recipient, request: String?) -> AccessRule {
            Command.workflow(.send(SignalRequest(board: "b", to: recipient, name: "s", value: [], request: request))).accessRule
        }
        let post = SignalRequest.Recipient.post(NewJob(name: "n"))
        let needs: [(AccessRule, [AccessRoles])] = [
            (sending(post, request: nil), [.signal, .post]), (sending(post, request: "r"), [.signal, .post, .read]),
            (sending(.existing(.key("k")), request: "r"), [.signal, .read]),
            (Command.workflow(.emit(EmitRequest(claim, first: 0, values: []))).accessRule, [.work]),
            (Request.follow(OutputQuery(board: "b", job: Self.id), milliseconds: 0).accessRule, [.read]),
            (Request.waitForAnswer(board: "b", request: "r", milliseconds: 0).accessRule, [.read]),
        ]
        for (rule, roles) in needs {
            #expect(Grant(principal: "p", roles: AccessRoles(roles), boards: ["b"]).refusal(of: rule) == nil)
            #expect(Grant(principal: "p", roles: AccessRoles(roles), boards: ["c"]).refusal(of: rule)?.code == .forbidden)
            for role in roles {
                #expect(Grant(principal: "p", roles: AccessRoles.all.subtracting([role, .admin])).refusal(of: rule) != nil)
            }
        }
    }

    @Test func `a repeat is recognised whatever id and white space its post has`() {
        func key(_ details: String, _ value: String) -> IdempotencyKey? {
            let job = NewJob(name: "n", details: Array(details.utf8))
            let want = SignalRequest(board: "b", to: .post(job), name: "s", value: Array(value.utf8))
            return IdempotencyKey("k", for: .workflow(.send(want)))
        }
        #expect(key("[1, 2]", "[ 3]")?.content == key("[1,2]", "[3]")?.content)
        #expect(key("[1,2]", "[4]")?.content != key("[1,2]", "[3]")?.content)
    }
}
