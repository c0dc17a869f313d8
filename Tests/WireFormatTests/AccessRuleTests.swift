import BoardRules
import Testing
import WireFormat

/// Every kind of request that `Dice` makes, which is every kind that has an encoding, against every role.
@Suite struct AccessRuleTests {
    /// The roles besides admin that may make a request, and whether a principal that is limited to another board may.
    private static let expected: [String: (roles: AccessRoles, elsewhere: Bool)] = [
        (AccessRoles.all, true, "session cancel caller openSession closeSession"),
        (.work, true, "heartbeat openOwningSession closeOwningSession"),
        (.post, false, "post"),
        (.work, false, "claim claimNext extend abandon consume trash register"),
        ([.read, .work], false, "job explainClaim waitForClaimable"),
        (.read, false, "owner jobs count boards board sessions entities status digest history explain watch waitForEnd"),
        (.read, false, "bulkPreview"), ([.read, .cancel], true, "bulkOperations"), ([], true, "cancelBulk"),
        ([], false, "restore purge set release pause resume configure startBulk stepBulk expireSession"),
        ([], false, "transferLeadership raiseFormat changeMembers backup maintenance"),
    ].reduce(into: [:]) { all, row in for kind in row.2.split(separator: " ") { all[String(kind)] = (row.0, row.1) } }

    private func kind(of request: Request) -> String {
        let text =
            switch request {
            case .write(let call, _): "\(call.command)"
            case .read(let query, _): "\(query)"
            default: "\(request)"
            }
        return String(text.prefix { $0 != "(" })
    }

    private var requests: [Request] {
        var dice = Dice(seed: 1)
        return (0..<20).flatMap { _ in dice.requests() }
    }

    @Test func `each request with each role, and with a token for another board`() throws {
        #expect(Set(requests.map(kind)) == Set(Self.expected.keys))
        for request in requests {
            var (roles, elsewhere) = try #require(Self.expected[kind(of: request)])
            if case .write(let call, _) = request {
                if case .trash(let claim, _) = call.command, claim.fence == nil { roles = [] }
                if case .register(let entity, _) = call.command { elsewhere = entity.board == nil }
            }
            if case .read(.entities(let board, _, _), _) = request { elsewhere = board == nil }
            for role in [AccessRoles.read, .post, .work, .admin, .cancel, .schedule, .signal] {
                let isAllowed = role == .admin || roles.contains(role)
                let rule = request.accessRule
                var grant = Grant(principal: "p", roles: role)
                #expect((grant.refusal(of: rule) == nil) == isAllowed, "\(kind(of: request)) as \(role.names)")
                grant.boards = ["a board that no request names"]
                #expect((grant.refusal(of: rule) == nil) == (isAllowed && elsewhere), "\(kind(of: request)) elsewhere")
                guard case .board(let board) = rule.scope else { continue }
                grant.boards = [board]
                #expect((grant.refusal(of: rule) == nil) == isAllowed, "\(kind(of: request)) on its board")
            }
            #expect(Grant(principal: "p", roles: []).refusal(of: request.accessRule)?.code == .forbidden)
        }
    }

    @Test func `the rule's board is the command's, and every owner's name is checked`() {
        let grant = Grant(principal: "p", roles: .work, whoPrefix: "a prefix that no name has")
        for case .write(let call, let sending) in requests {
            let rule = Request.write(call, sending).accessRule
            let facts = call.command.facts
            if let board = facts.board { #expect(rule.scope == .board(board)) }
            if facts.who != nil { #expect(grant.refusal(of: rule) != nil, "\(call.command)") }
        }
    }

    @Test func `each operation of an exchange is allowed or refused as its single command`() {
        var dice = Dice(seed: 2)
        for role in [AccessRoles.read, .post, .work, .admin] {
            let operations = dice.operations()
            for boards in [nil, ["a board that no request names"]] {
                var grant = Grant(principal: "p", roles: role)
                var screened = operations
                grant.boards = boards
                let alone = operations.map { Request.write(SessionCommand(operation: $0), Sending(term: 1)).accessRule }
                let refusals = alone.map { grant.refusal(of: $0) }
                #expect(grant.screen(&screened) == refusals.compactMap(\.self).first)
                #expect(
                    screened == zip(operations, refusals).map { operation, refusal in refusal.map(Command.refuse) ?? operation })
            }
        }
        let abandon = Command.abandonUnstarted(dice.credential(), delayMilliseconds: nil)
        #expect(Grant(principal: "p", roles: .work).refusal(of: abandon.accessRule) == nil)
        #expect(Grant(principal: "p", roles: [.read, .post]).refusal(of: abandon.accessRule)?.code == .forbidden)
    }

    @Test func `recording needs work, a signal its own role, and children elsewhere post and read there`() {
        let claim = ClaimCredential(board: "a", job: JobID(high: 1, low: 2), who: "w")
        func allows(_ command: WorkflowCommand, _ roles: AccessRoles, on boards: [String] = ["a"]) -> Bool {
            Grant(principal: "p", roles: roles, boards: boards).refusal(of: Command.workflow(command).accessRule) == nil
        }
        let steps = [NewStep("c", .child(NewJob(name: "n")))]
        let needs: [(WorkflowCommand, AccessRoles)] = [
            (.record(StepRequest(claim, steps: steps)), .work),
            (.signal(board: "a", to: .key("k"), name: "s", value: []), .signal),
            (.signal(board: "a", to: .key("k"), name: "$retry#accepted", value: []), .admin),
            (.restore(board: "a", job: claim.job, .afresh, revives: false), .admin),
        ]
        for (command, role) in needs {
            #expect(allows(command, role) && !allows(command, role, on: ["b"]))
            #expect(!allows(command, AccessRoles.all.subtracting([role, .admin])))
        }
        let elsewhere = WorkflowCommand.record(StepRequest(claim, steps: steps, childBoard: "b"))
        #expect(allows(elsewhere, [.work, .post, .read], on: ["a", "b"]) && !allows(elsewhere, [.work, .post, .read]))
        for roles in [[.work, .post], [.work, .read], [.post, .read]] as [AccessRoles] {
            #expect(!allows(elsewhere, roles, on: ["a", "b"]))
        }
    }

    @Test func `an explanation names no job of a board that the reader may not see`() {
        var cycle = WaitReason(.cycle, text: "secret waits for secret")
        cycle.board = "b"
        cycle.waitsFor = [JobID(high: 1, low: 2)]
        var unclaimed = WaitReason(.descendantUnclaimed, text: "secret")
        unclaimed.board = "b"
        let own = WaitReason(.cycle, text: "own")
        let grant = Grant(principal: "p", roles: .read, boards: ["a"])
        let hidden = WaitReason(.cycle, text: "jobs wait for each other, some on another board")
        let seen = grant.redacted(.explanation(JobExplanation(reasons: [own, cycle, unclaimed])))
        #expect(seen == .explanation(JobExplanation(reasons: [own, hidden])))
    }

    @Test(arguments: [AccessRoles.signal, [.signal, .work]])
    func `without read, the answer to a signal shows nothing of the work on the job`(roles: AccessRoles) {
        let signal = Command.workflow(.signal(board: "d", to: .key("k"), name: "s", value: []))
        let grant = Grant(principal: "p", roles: roles)
        let outcome = Outcome.changed(GoldenSamples.fullJob)
        guard case .changed(let job)? = grant.redacted(.outcome(outcome), operations: [signal]).commandOutcome else {
            Issue.record("the answer has no job")
            return
        }
        #expect(
            job.id == GoldenSamples.id && job.owner == nil && job.progress == nil && job.lastFailure == nil && job.tags.isEmpty)
        #expect(grant.redacted(.outcome(.exchanged([outcome])), operations: [signal]) == .outcome(.exchanged([.changed(job)])))
    }

    /// A request that is repeated within its session gets a plain outcome.
    @Test func `a poster gets back only what it has sent, whether or not the answer is marked as replayed`() {
        let sent = NewJob(name: "a", details: [0x31])
        let time = JobTimestamp(milliseconds: 1)
        let own = Job(
            id: sent.id, board: "b", name: "a", details: [0x31], priority: .normal, createdOn: time, position: 1,
            lastModified: time)
        var replaced = own
        var omitted = own
        replaced.details = [0x32]
        replaced.owner = "other"
        replaced.fence = 7
        replaced.changeRare {
            $0.tags = ["other"]
            $0.traceparent = "other"
        }
        omitted.details = []
        omitted.isPartial = true
        let grant = Grant(principal: "p", roles: .post)
        for answer in [Response.outcome, Response.replayed] {
            let response = answer(.posted([own, replaced, own], duplicates: [false, false, true]))
            let expected = answer(.posted([own, omitted, omitted], duplicates: [false, false, true]))
            #expect(grant.redacted(response, posted: [sent, sent, sent]) == expected)
            let post = Command.post(board: "b", jobs: [sent, sent, sent])
            #expect(
                grant.redacted(answer(.exchanged([response.commandOutcome ?? .done])), operations: [post])
                    == answer(.exchanged([expected.commandOutcome ?? .done])))
        }
        #expect(
            grant.redacted(.outcome(.posted([own], duplicates: [false]))) == .outcome(.posted([omitted], duplicates: [false])))
    }

    @Test func `a caller travels in the envelope, and a receiver that can't check it refuses the request`() throws {
        for caller in [Caller(nil), Caller(try JobboardToken("secret"))] {
            var frame: [UInt8] = []
            ClientCodec.append(.read(.status, fresh: false), number: 5, for: caller, to: &frame)
            let body = Array(frame.dropFirst(Framing.prefixLength))
            var read: Caller?
            _ = try body.withUnsafeBytes { try ClientCodec.decodeRequest($0, caller: &read) }
            #expect(read == caller)
            #expect(throws: WireError.newer("a request on behalf of another caller")) {
                try body.withUnsafeBytes { try ClientCodec.decodeRequest($0) }
            }
        }
    }

    @Test func `a token is never printed`() throws {
        var text = ""
        let token = try JobboardToken(" secret\n")
        dump(Caller(token), to: &text)
        #expect(!"\(token) \([token]) \(text)".contains("secret"))
    }
}
