import BoardRules
import Jobboard
import Testing
import WireFormat

/// Drives a client's state machine without sockets: passes events to it and records the actions that it requests.
final class ClientHarness {
    typealias Machine = ClientStateMachine<Int>

    var machine: Machine
    var now = Moment(nanoseconds: 0)
    /// The current connection and its node, from the latest `connect`.
    var connection: UInt64 = 0
    var node = ""
    /// A request that resumes a session on a new connection. These are recorded here, in order, and left out of what `play`
    /// returns.
    struct Presented {
        var connection: UInt64
        var request: Request
    }

    var presented: [Presented] = []
    /// The term that the node claims to lead in its hello.
    var term: UInt64 = 1
    var knowsAttempts = true
    var knowsFormatSeven = true

    init(nodes: [String] = ["a:1", "b:1", "c:1"], configure: (inout Machine.Configuration) -> Void = { _ in }) {
        var configuration = Machine.Configuration()
        configure(&configuration)
        machine = Machine(nodes: nodes, configuration: configuration, seed: 7) { SessionToken(high: 5, low: 6) }
    }

    /// Passes one event to the machine and pumps it, as the shell does.
    @discardableResult
    func play(_ event: (inout Machine, Moment, inout Actions<Int>) -> Void) -> Actions<Int> {
        var actions = Actions<Int>()
        event(&machine, now, &actions)
        machine.pump(now: now, actions: &actions)
        presented += actions.sends.filter(\.isResumption).map { Presented(connection: self.connection, request: $0.request) }
        actions.sends.removeAll(where: \.isResumption)
        if let connect = actions.connect {
            node = connect.node
            connection = connect.connection
        }
        return actions
    }

    @discardableResult
    func submit(
        _ waiter: Int, _ work: Work, key: IdempotencyKey? = nil, seconds: Int64 = 10, ticket: UInt64 = 0
    ) -> Actions<Int> {
        play {
            $0.submit(
                work, key: key, timeout: .milliseconds(seconds * 1000), ticket: ticket, waiter: waiter, now: $1, actions: &$2)
        }
    }

    /// Establishes the TCP connection and delivers the node's hello.
    @discardableResult
    func greet(leader: String? = nil, cluster: String = "test", members: [String] = []) -> Actions<Int> {
        let connection = self.connection
        let plain = ClientHello(cluster: cluster, node: 1, leader: leader, term: term, members: members)
        var hello = knowsAttempts ? plain.knowingAttempts : plain
        if !knowsFormatSeven { hello.extensions.removeLast() }
        return play {
            _ = $0.connected(connection, now: $1)
            $0.greeted(hello, on: connection, now: $1, actions: &$2)
        }
    }

    @discardableResult
    func answer(_ number: UInt64, _ response: Response) -> Actions<Int> {
        let connection = self.connection
        return play { $0.received(response, number: number, on: connection, now: $1, actions: &$2) }
    }

    @discardableResult
    func disconnect(_ kind: JobboardError.Cause.Kind = .other) -> Actions<Int> {
        let connection = self.connection
        return play { $0.disconnected(connection, because: .init(kind, "gone"), now: $1, actions: &$2) }
    }

    @discardableResult
    func wait(milliseconds: Int64) -> Actions<Int> {
        now = now.adding(.milliseconds(milliseconds))
        return play { $0.wakeUp(now: $1, actions: &$2) }
    }

    /// Advances the time to the machine's next wake-up.
    @discardableResult
    func waitUntilDue() -> Actions<Int> {
        now = max(now, machine.nextWakeup)
        return play { $0.wakeUp(now: $1, actions: &$2) }
    }

    /// Submits the first command of a client, connects, and opens the session for prompt commands. Returns the request that was
    /// then sent for the command; it is not answered yet.
    func open(
        _ waiter: Int, _ work: Work, key: IdempotencyKey? = nil, seconds: Int64 = 10, ticket: UInt64 = 0
    ) throws -> Actions<Int>.Send {
        submit(waiter, work, key: key, seconds: seconds, ticket: ticket)
        let opening = try #require(greet(leader: node).sends.first)
        return try #require(answer(opening.number, .outcome(.sessionOpened(70))).sends.first)
    }
}

extension Work {
    /// It has a dependency, so it shares no exchange.
    static func post(_ name: String) -> Work {
        var job = NewJob(id: JobID(high: 1, low: 2), name: name)
        job.markIDAsMadeUp()
        job.after = [JobID(high: 1, low: 1)]
        return .write(.post(board: "b", jobs: [job]))
    }

    static func next(wait milliseconds: Int64) -> Work {
        .claimNext(ClaimNext(board: "b", who: "w"), wait: .milliseconds(milliseconds))
    }
}

extension Actions<Int>.Send {
    var command: SessionCommand? {
        if case .write(let command, _) = request { command } else { nil }
    }

    var sending: Sending? {
        if case .write(_, let sending) = request { sending } else { nil }
    }

    /// The session's number if this request opens one.
    var opensSession: UInt64? {
        if case .session(let local, _, _, false) = request { local } else { nil }
    }

    var isResumption: Bool {
        if case .session(_, _, _, true) = request { true } else { false }
    }

    var waitMilliseconds: UInt32? {
        if case .write(_, let sending) = request { sending.waitMilliseconds } else { nil }
    }
}

extension Actions<Int> {
    /// The error that this waiter got.
    func error(for waiter: Int) -> JobboardError? {
        for completion in completions where completion.waiter == waiter {
            if case .failed(let error) = completion.reply { return error }
        }
        return nil
    }

    /// The answer that this waiter got.
    func response(for waiter: Int) -> Response? {
        for completion in completions where completion.waiter == waiter {
            if case .response(let response) = completion.reply { return response }
        }
        return nil
    }
}

func claimedJob(_ low: UInt64 = 2, fence: UInt64 = 5, owner: String = "w") -> Job {
    var job = Job(
        id: JobID(high: 1, low: low), board: "b", name: "n", details: [], priority: .normal,
        createdOn: JobTimestamp(milliseconds: 1), position: 1, state: .claimed, lastModified: JobTimestamp(milliseconds: 1),
        owner: owner, fence: fence, leaseUntil: JobTimestamp(milliseconds: 2))
    job.ownerSeesRaces = true
    job.ownerKnowsAttempts = true
    return job
}
