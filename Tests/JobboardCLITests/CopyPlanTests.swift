import BoardRules
import Jobboard
import Testing

@testable import JobboardCLI

@Suite struct CopyPlanTests {
    private static let now = JobTimestamp(milliseconds: 1_000_000)

    private static func id(_ number: UInt64) -> JobID { JobID(high: 0, low: number) }

    private static func job(
        _ number: UInt64, _ state: JobState = .unclaimed, group: String? = nil, after: [UInt64] = [], afterGroup: String? = nil
    ) -> Job {
        var job = Job(
            id: id(number), board: "b", name: "n", details: [], priority: .normal, createdOn: now, position: number, state: state,
            lastModified: now)
        var extras = JobExtras.Values()
        extras.group = group
        extras.after = after.map { .init(id: id($0)) }
        extras.afterGroup = afterGroup
        job.changeRare { $0.extras = JobExtras(extras) }
        return job
    }

    private static func plan(_ source: [Job], selected: [UInt64]? = nil, target: [Job] = []) -> CopyPlan {
        CopyPlan(
            source: source, selected: selected.map { Set($0.map(id)) },
            target: Dictionary(uniqueKeysWithValues: target.map { ($0.id, $0) }), now: now)
    }

    @Test func `the copy of a superseded job is trashed, and the loss of its mark is reported`() {
        var old = Self.job(1, .claimed)
        old.changeRare { $0.extras = JobExtras.changing($0.extras) { $0.marks.insert(.isSuperseded) } }
        let copies = Self.plan([old, Self.job(2)]).copies
        #expect(copies.map(\.isTrashed) == [true, false] && copies.map(\.losses) == [[.version], []])
    }

    @Test func `a job that waits for a group comes after that group's first job, however young`() {
        let jobs = [Self.job(4, group: "g"), Self.job(3, group: "g"), Self.job(2, after: [1]), Self.job(1, afterGroup: "g")]
        #expect(Self.plan(jobs).steps.map(\.job.id.low) == [3, 1, 2, 4])
    }

    @Test func `a cycle through a group is posted in its posting order`() {
        let jobs = [Self.job(1, afterGroup: "g"), Self.job(2, group: "g", after: [1]), Self.job(3, afterGroup: "g")]
        #expect(Self.plan(jobs).steps.map(\.job.id.low) == [1, 2, 3])
    }

    @Test func `a job whose dependency is nowhere goes to the trash instead of running`() {
        let steps = Self.plan([Self.job(1), Self.job(2, after: [1])], selected: [2]).steps
        #expect(steps.map(\.reason) == [CopyPlan.missingDependency] && steps[0].isTrashed && steps[0].job.after.isEmpty)
    }

    @Test func `a step that ended after the cancel is copied only for a compensation that is still to run`() {
        var order = Self.job(1, .trashed)
        var refund = Self.job(2)
        var charge = JobStep("charge", .value, startedOn: Self.now)
        charge.state = .done
        charge.isLate = true
        order.changeWorkflow {
            $0.steps = StepList([charge])
            $0.hookJob = refund.id
        }
        var parents = JobParents()
        parents.poster = .init(id: order.id)
        refund.changeRare { $0.extras = JobExtras.changing($0.extras) { $0.parents = parents } }
        #expect(Self.plan([order, refund]).steps[0].steps?.steps.map(\.name) == ["charge"])
        #expect(Self.plan([order]).steps[0].steps?.steps == [])
    }

    @Test func `steps are recorded as they are listed, and settled in their order`() {
        func step(_ name: String, _ kind: JobStep.Kind, order: UInt32) -> JobStep {
            var step = JobStep(name, kind, startedOn: Self.now)
            step.state = .done
            step.order = order
            if kind == .child { step.subject = .child(JobLink(board: "b", id: Self.id(9), position: 9)) }
            return step
        }
        let ship = step("ship", .child, order: 4)
        let vote = step("vote", .signal, order: 2)
        let calls = step("$retry#parts:#calls:1", .value, order: 1)
        let accepted = step("$retry#accepted", .value, order: 3)
        let moves = StepCopy(steps: [ship, vote, calls, accepted], signals: []).moves
        #expect(moves == [.record([ship]), .record([vote]), .record([calls]), .settle(vote), .record([accepted]), .settle(ship)])
    }

    @Test func `lookups go on beside a part of the archive that is out of reach`() async throws {
        let found = try await JobboardClient.lookUp((1...1000).map { Self.job($0) }) { job in
            if job.id.low % 3 == 0 { throw JobboardError(.unavailable, "out of reach", reason: .archive) }
            return job.id.low % 3 == 1 ? job : nil
        }
        #expect(found.map(\.id.low).sorted() == Array(stride(from: 1, through: 1000, by: 3)))
    }

    @Test func `only dependants that a purge has cut off are replaced`() {
        let source = [Self.job(1, .trashed)] + [2, 3, 4].map { Self.job($0, .trashed, after: [1]) } + [Self.job(5, .trashed)]
        let plan = Self.plan(source, selected: [1], target: [Self.job(2, .trashed), Self.job(3), Self.job(4, .complete)])
        #expect(plan.steps.map(\.job.id.low) == [1, 2] && plan.replaced.map(\.id.low) == [2] && plan.present.count == 2)
    }

    @Test func `a copy for the trash can't be claimed, and is found again after an interruption`() throws {
        let original = Self.job(1, .trashed)
        let delay = try #require(Self.plan([original]).steps[0].job.delayMilliseconds)
        let later = Self.now.adding(milliseconds: 5)
        var copy = Job(
            id: original.id, board: "b", name: "n", details: [], priority: .normal, createdOn: later, position: 9,
            lastModified: later)
        #expect(CopyPlan.unfinished(source: [original.id: original], target: [copy.id: copy]).isEmpty)
        copy.changeRare { $0.notBefore = later.adding(milliseconds: Int64(delay)) }
        #expect(CopyPlan.unfinished(source: [original.id: original], target: [copy.id: copy]).count == 1)
    }
}
