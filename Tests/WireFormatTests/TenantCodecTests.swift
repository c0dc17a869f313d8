import BoardRules
import FuzzTargets
import Testing
import WireFormat

struct TenantCodecTests {
    private static let id = JobID(high: 0, low: 0)

    @Test func `the commands have these bytes, are fuzz seeds, and need an admin`() throws {
        let shared = GroupPolicy(running: 2, together: true)
        let samples: [(name: String, command: FlowCommand, bytes: [UInt8])] = [
            ("shared-limit", .setGroup(pattern: "*", shared, resets: true), [1, 0x11, 1, 42, 4, 0, 1]),
            ("delete-shared-limit", .deleteSharedLimit(pattern: "*"), [10, 1, 42]),
            ("pause-group", .pauseGroup("g", reason: "r", until: nil, milliseconds: 9), [11, 1, 103, 5, 1, 114, 9]),
            ("resume-group", .resumeGroup("g"), [12, 1, 103]),
        ]
        for (name, flow, bytes) in samples {
            let call = SessionCommand(session: 1, sequence: 1, acknowledgedBelow: 1, command: .flow(board: "b", flow))
            let encoded = CommandCodec.encode([call])
            #expect(encoded == [0x32, 0, 1, 1, 0, 1, 98] + bytes, "\(name)")
            #expect(try encoded.withUnsafeBytes { try CommandCodec.decode($0, count: 1) } == [call])
            #expect(try Corpus.holds([1] + encoded, as: name, of: "commands"))
            #expect(Grant(principal: "p", roles: AccessRoles.all.subtracting(.admin)).refusal(of: call.command.accessRule) != nil)
        }
    }

    @Test(arguments: [false, true]) func `a child says whether it names the normal priority`(names: Bool) throws {
        var child = NewJob(id: Self.id, name: "n")
        if names { child.priority = .normal }
        child.inherits = names
        let request = StepRequest(ClaimCredential(board: "b", job: Self.id, who: "w"), steps: [NewStep("c", .child(child))])
        let call = SessionCommand(session: 1, sequence: 1, acknowledgedBelow: 1, command: .workflow(.record(request)))
        let back = try CommandCodec.encode([call]).withUnsafeBytes { try CommandCodec.decode($0, count: 1) }
        #expect(back == [call] && back.first?.command.facts.newJobs.map(\.namesNormalPriority) == [names])
    }

    @Test func `an answer with all the policies that a board may have comes back as it was`() throws {
        let rules = (0..<BoardLimits().groupRules).map { GroupRule(pattern: "c:\($0)", policy: GroupPolicy(running: 1)) }
        var group = GroupStatus(name: "g", rule: nil)
        group.complete = 7
        group.pauseReason = "why"
        let response = Response.flow(.groups(GroupsPage(rules: rules, ruleCount: 20_000, groups: [group], cursor: nil)))
        #expect(try body(of: response, number: 1).withUnsafeBytes { try ClientCodec.decodeResponse($0) }.response == response)
    }
}
