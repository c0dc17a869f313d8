import BoardRules
import BoardState
import Jobboard
import WireFormat

/// One of a client's state machines, which has one connection at a time. Each call returns the actions that it requests.
protocol Conversation: AnyObject {
    var nextWakeup: Moment { get }
    func connected(_ connection: UInt64, now: Moment) -> [ClientEffect]
    func greeted(_ hello: ClientHello, on connection: UInt64, now: Moment) -> [ClientEffect]
    func received(_ response: Response, number: UInt64, on connection: UInt64, now: Moment) -> [ClientEffect]
    func disconnected(_ connection: UInt64, because cause: JobboardError.Cause, now: Moment) -> [ClientEffect]
    func wakeUp(now: Moment) -> [ClientEffect]
}

/// An action that a client's state machine requests.
enum ClientEffect {
    case connect(node: String, connection: UInt64)
    case close(connection: UInt64)
    case send(number: UInt64, Request)
    /// Resumes a caller. Must be called while no lock is held.
    case resume(@Sendable () -> Void)
}

/// The calls of a client; `ClientLoop` does the same over sockets.
final class CallConversation: Conversation {
    private var machine: ClientStateMachine<Outbox.Waiter>
    private let flag: ConnectionFlag
    private var closing: [CheckedContinuation<Void, Never>] = []
    private var isClosed = false

    init(_ configuration: JobboardClient.Configuration, flag: ConnectionFlag, seed: UInt64) {
        self.flag = flag
        var settings: ClientStateMachine<Outbox.Waiter>.Configuration = configuration.machineConfiguration()
        // They would only slow down a test that advances the clock by days.
        settings.pings = false
        machine = ClientStateMachine(nodes: configuration.endpoints.map(\.description), configuration: settings, seed: seed) {
            SessionToken(high: .random(in: 0...(.max)), low: .random(in: 0...(.max)))
        }
    }

    var nextWakeup: Moment { machine.nextWakeup }

    func drain(_ outbox: Outbox, now: Moment) -> [ClientEffect] {
        step(now) { machine, actions in
            var cancelled: Set<UInt64> = []
            for item in outbox.takeAll(for: []) {
                switch item {
                case .call(let work, let key, let caller, let timeout, let ticket, let waiter):
                    machine.submit(
                        work, key: key, for: caller, timeout: timeout, ticket: ticket, waiter: waiter, now: now, actions: &actions
                    )
                case .cancel(let ticket): cancelled.insert(ticket)
                case .close(let waiter):
                    if let waiter { closing.append(waiter) }
                    if !isClosed { machine.close(now: now, actions: &actions) }
                }
            }
            machine.cancel(tickets: cancelled, now: now, actions: &actions)
        }
    }

    func connected(_ connection: UInt64, now: Moment) -> [ClientEffect] {
        machine.connected(connection, now: now) ? [] : [.close(connection: connection)]
    }

    func greeted(_ hello: ClientHello, on connection: UInt64, now: Moment) -> [ClientEffect] {
        let effects = step(now) { $0.greeted(hello, on: connection, now: now, actions: &$1) }
        flag.note(hello, from: machine.currentNode)
        return effects
    }

    func received(_ response: Response, number: UInt64, on connection: UInt64, now: Moment) -> [ClientEffect] {
        step(now) { $0.received(response, number: number, on: connection, now: now, actions: &$1) }
    }

    func disconnected(_ connection: UInt64, because cause: JobboardError.Cause, now: Moment) -> [ClientEffect] {
        step(now) { $0.disconnected(connection, because: cause, now: now, actions: &$1) }
    }

    func wakeUp(now: Moment) -> [ClientEffect] {
        step(now) { $0.wakeUp(now: now, actions: &$1) }
    }

    private func step(
        _ now: Moment, _ body: (inout ClientStateMachine<Outbox.Waiter>, inout Actions<Outbox.Waiter>) -> Void
    ) -> [ClientEffect] {
        var actions = Actions<Outbox.Waiter>()
        body(&machine, &actions)
        machine.pump(now: now, actions: &actions)
        flag.set(machine.currentNode != nil)
        var effects = actions.sends.map { ClientEffect.send(number: $0.number, $0.request) }
        effects += actions.closes.map { .close(connection: $0) }
        if let connect = actions.connect { effects.append(.connect(node: connect.node, connection: connect.connection)) }
        for completion in actions.completions {
            let waiter = completion.waiter
            let reply = completion.reply
            effects.append(.resume { waiter.resume(returning: reply) })
        }
        if actions.finished { isClosed = true }
        if isClosed {
            for waiter in closing { effects.append(.resume { waiter.resume() }) }
            closing = []
        }
        return effects
    }
}

/// One watch of a client; `WatchLoop` does the same over a socket.
final class WatchConversation: Conversation {
    private var machine: WatchStateMachine
    private let events: AsyncThrowingStream<JobEvent, any Error>.Continuation
    private let ended: @Sendable () -> Void

    init(
        _ machine: WatchStateMachine, _ events: AsyncThrowingStream<JobEvent, any Error>.Continuation,
        ended: @escaping @Sendable () -> Void
    ) {
        self.machine = machine
        self.events = events
        self.ended = ended
    }

    var nextWakeup: Moment { machine.nextWakeup }

    func start() -> [ClientEffect] { effects(machine.start()) }
    func end() -> [ClientEffect] { effects(machine.end(JobboardError(.closed, "the client was shut down"))) }

    func connected(_ connection: UInt64, now: Moment) -> [ClientEffect] {
        machine.connected(connection, now: now).map(effects) ?? [.close(connection: connection)]
    }

    func greeted(_ hello: ClientHello, on connection: UInt64, now: Moment) -> [ClientEffect] {
        effects(machine.greeted(hello, on: connection, now: now))
    }

    func received(_ response: Response, number: UInt64, on connection: UInt64, now: Moment) -> [ClientEffect] {
        effects(machine.received(response, on: connection, now: now))
    }

    func disconnected(_ connection: UInt64, because cause: JobboardError.Cause, now: Moment) -> [ClientEffect] {
        effects(machine.disconnected(connection, now: now))
    }

    func wakeUp(now: Moment) -> [ClientEffect] { effects(machine.wakeUp(now: now)) }

    private func effects(_ actions: [WatchStateMachine.Action]) -> [ClientEffect] {
        actions.map { action in
            switch action {
            case .connect(let node, let connection): .connect(node: node, connection: connection)
            case .close(let connection): .close(connection: connection)
            case .send(let request): .send(number: 1, request)
            case .deliver(let new): .resume { [events] in for event in new { events.yield(event) } }
            case .finish(let error):
                .resume { [events, ended] in
                    events.finish(throwing: error)
                    ended()
                }
            }
        }
    }
}
