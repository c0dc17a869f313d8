import BoardState
import Testing

@testable import NodeEngine

@Suite struct ClaimQueueTests {
    private static let want = ClaimNext(board: "b", who: "w")

    private static func settings(_ change: (inout EngineSettings) -> Void = { _ in }) -> EngineSettings {
        var settings = EngineSettings(cluster: "test", clientAddresses: [:])
        change(&settings)
        return settings
    }

    /// A machine with session 1 and this many jobs on board "b".
    private static func machine(jobs: UInt64) -> BoardMachine {
        var machine = BoardMachine()
        var events: [JobEvent] = []
        let open = Command.openSession(SessionKey(high: 1, low: 1), ttlMilliseconds: 60_000)
        _ = machine.apply(SessionCommand(session: 0, sequence: 0, acknowledgedBelow: 0, command: open), events: &events)
        for number in 0..<jobs {
            let post = Command.post(board: "b", jobs: [NewJob(id: JobID(high: 7, low: number + 1), name: "n")])
            _ = machine.apply(
                SessionCommand(session: 1, sequence: number + 1, acknowledgedBelow: 1, command: post), events: &events)
        }
        return machine
    }

    private static func write(_ sequence: UInt64, request: UInt64? = nil, waits: Bool = true, _ want: ClaimNext = want) -> Write {
        let call = SessionCommand(session: 1, sequence: sequence, acknowledgedBelow: 1, command: .claimNext(want))
        let client = ClientReference(connection: 1, request: request ?? sequence)
        return Write(client: client, call: call, deadline: 1000, waits: waits, isIdentified: true)
    }

    /// The name of the admission: tests need no more of it.
    private func admit(_ write: Write, to queue: inout ClaimQueue, in machine: BoardMachine) -> String {
        var noOpAnswers = NoOpAnswers()
        return switch queue.admit(write, Self.want, waited: false, &noOpAnswers, in: machine) {
        case .propose: "propose"
        case .wait: "wait"
        case .park(let overtaken): overtaken ? "park behind others" : "park"
        case .answerAgain, .answer: "answer"
        case .refuse(_, let budget): "refuse: \(budget.name)"
        }
    }

    @Test func `a claim is proposed while claims in flight leave a job, and parked otherwise`() {
        let machine = Self.machine(jobs: 1)
        var queue = ClaimQueue(Self.settings())
        #expect(admit(Self.write(10), to: &queue, in: machine) == "propose")
        queue.queued(Self.write(10), Self.want, in: machine)
        #expect(queue.jobsInFlight(on: "b") == 1 && !queue.hasSpareJobs(on: "b", in: machine))
        #expect(admit(Self.write(11), to: &queue, in: machine) == "park behind others")
        #expect(admit(Self.write(12), to: &queue, in: Self.machine(jobs: 0)) == "park")
        #expect(admit(Self.write(13, waits: false), to: &queue, in: machine) == "propose")
    }

    @Test func `copies of a claim in flight wait for its outcome, up to a limit`() {
        let machine = Self.machine(jobs: 1)
        var queue = ClaimQueue(Self.settings { $0.claimCopies = 1 })
        queue.queued(Self.write(10), Self.want, in: machine)
        #expect(admit(Self.write(10, request: 20), to: &queue, in: machine) == "wait")
        #expect(admit(Self.write(10, request: 21), to: &queue, in: machine) == "refuse: \(Budget.claimCopies.name)")
        queue.applied(Self.write(10))
        #expect(queue.jobsInFlight(on: "b") == 0)
        let settlement = queue.settle(Self.write(10), Self.want, gotNothing: false, now: 0)
        let answered: [Write]? = if case .answer(let copies) = settlement { copies } else { nil }
        #expect(answered?.map(\.client.request) == [20])
    }

    @Test func `a claim that got nothing is parked again until its deadline, unless it was cancelled`() {
        let machine = Self.machine(jobs: 1)
        let cases: [(now: UInt64, isCancelled: Bool, isParked: Bool)] = [
            (999, false, true), (1000, false, false), (999, true, false),
        ]
        for (now, isCancelled, isParked) in cases {
            var queue = ClaimQueue(Self.settings())
            queue.queued(Self.write(10), Self.want, in: machine)
            if isCancelled { #expect(queue.cancel(Self.write(10).client) == nil) }
            queue.applied(Self.write(10))
            let settlement = queue.settle(Self.write(10), Self.want, gotNothing: true, now: now)
            if case .parkAgain = settlement { #expect(isParked) } else { #expect(!isParked) }
        }
    }

    @Test func `a leader that is deposed hands back the claims that wait, and forgets those in flight`() {
        let machine = Self.machine(jobs: 1)
        var queue = ClaimQueue(Self.settings())
        queue.queued(Self.write(10), Self.want, in: machine)
        queue.parked.park(Self.write(11), Self.want, overtaken: true)
        #expect(queue.loseLeadership().map(\.call.sequence) == [11])
        queue.checkInvariants(leads: false)
    }
}
