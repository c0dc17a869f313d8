import BoardRules
import Logging
import NIOCore
import Primitives
import Transport
import WireFormat

/// Carries out the actions of a client's state machine. Runs on one event loop.
final class ClientLoop: NodeConversation {
    typealias Waiter = Outbox.Waiter

    private let connector: NodeConnector
    private let flag: ConnectionFlag
    private let logger: Logger
    private var machine: ClientStateMachine<Waiter>
    private var channel: (any Channel)?
    /// The number of the connection that `channel` belongs to.
    private var channelConnection: UInt64 = 0
    private var timer: (task: Scheduled<Void>, due: Moment)?
    /// Actions that resulted from the current read; carried out when the read ends.
    private var gathered = Actions<Waiter>()
    /// The time of the first answer in the current read, so that the clock is read once for each read.
    private var readAt: Moment?
    // These four are properties so that their memory is reused.
    private var frames: [UInt8] = []
    private var output = ReusedBuffer()
    private var emptied: [Outbox.Item] = []
    private var spare = Actions<Waiter>()
    private var closing: [CheckedContinuation<Void, Never>] = []
    private var closed = false

    init(
        nodes: [String], configuration: ClientStateMachine<Waiter>.Configuration, seed: UInt64, connector: NodeConnector,
        flag: ConnectionFlag, logger: Logger
    ) {
        machine = ClientStateMachine(nodes: nodes, configuration: configuration, seed: seed) {
            // From the system's secure generator: a client that guesses a token could send commands in the session.
            SessionToken(high: .random(in: 0...(.max)), low: .random(in: 0...(.max)))
        }
        self.connector = connector
        self.flag = flag
        self.logger = logger
    }

    /// Handles all calls, cancellations and closes that are in the outbox.
    func drain(_ outbox: Outbox) {
        var items = outbox.takeAll(for: emptied)
        let now = self.now
        var actions = takeSpare()
        var cancelled: Set<UInt64> = []
        for offset in items.indices {
            switch exchange(&items[offset], with: .cancel(ticket: 0)) {
            case .call(let work, let key, let caller, let timeout, let ticket, let waiter):
                machine.submit(
                    work, key: key, for: caller, timeout: timeout, ticket: ticket, waiter: waiter, now: now, actions: &actions)
            case .cancel(let ticket): cancelled.insert(ticket)
            case .close(let waiter):
                close(waiter, now: now, actions: &actions)
            }
        }
        // All at once, since finding them means searching all open calls.
        if !cancelled.isEmpty { machine.cancel(tickets: cancelled, now: now, actions: &actions) }
        items.removeAll(keepingCapacity: true)
        emptied = items
        machine.pump(now: now, actions: &actions)
        perform(actions)
    }

    private func close(_ waiter: CheckedContinuation<Void, Never>?, now: Moment, actions: inout Actions<Waiter>) {
        if closed {
            waiter?.resume()
        } else {
            if let waiter { closing.append(waiter) }
            machine.close(now: now, actions: &actions)
        }
    }

    func connected(_ connection: UInt64, channel: any Channel) {
        guard machine.connected(connection, now: now) else { return channel.close(promise: nil) }
        self.channel = channel
        channelConnection = connection
        perform(Actions())
    }

    func greeted(_ hello: ClientHello, on connection: UInt64) {
        logger.debug(
            "handshake done", metadata: ["jobboard.node.id": "\(hello.node)", "jobboard.leader": "\(hello.leader ?? "unknown")"])
        machine.greeted(hello, on: connection, now: now, actions: &gathered)
        flag.set(machine.currentNode != nil)
        flag.note(hello, from: machine.currentNode)
    }

    func received(_ response: Response, number: UInt64, on connection: UInt64) {
        let moment = readAt ?? now
        readAt = moment
        machine.received(response, number: number, on: connection, now: moment, actions: &gathered)
    }

    func answerFlows(on connection: UInt64) { machine.answerFlows(on: connection, now: readAt ?? now) }

    func readEnded(on connection: UInt64) {
        readAt = nil
        var actions = takeSpare()
        swap(&actions, &gathered)
        machine.pump(now: now, actions: &actions)
        perform(actions)
    }

    func disconnected(_ connection: UInt64, because cause: JobboardError.Cause) {
        logger.debug(
            "connection lost", metadata: ["jobboard.connection": "\(connection)", "jobboard.reason": "\(cause.text)"])
        var actions = Actions<Waiter>()
        swap(&actions, &gathered)
        if connection == channelConnection {
            channel = nil
            flag.set(false)
        }
        machine.disconnected(connection, because: cause, now: now, actions: &actions)
        machine.pump(now: now, actions: &actions)
        perform(actions)
    }

    private var now: Moment {
        Moment(nanoseconds: Int64(NIODeadline.now().uptimeNanoseconds))
    }

    private func wakeUp() {
        timer = nil
        var actions = Actions<Waiter>()
        machine.wakeUp(now: now, actions: &actions)
        perform(actions)
    }

    private func perform(_ actions: consuming Actions<Waiter>) {
        send(&actions)
        if let channel, actions.closes.contains(channelConnection) {
            self.channel = nil
            flag.set(false)
            channel.close(promise: nil)
        }
        if let connect = actions.connect {
            logger.debug("connecting", metadata: ["jobboard.node": "\(connect.node)"])
            connector.connect(to: connect.node, as: connect.connection, unreachable: connect.unreachable, owner: self)
        }
        if let inquiry = actions.inquiry { inquire(inquiry) }
        actions.completions.lendEach { $0.waiter.resume(returning: $0.reply) }
        if actions.finished { finish() }
        armTimer()
        actions.reset()
        spare = actions
    }

    private func inquire(_ inquiry: Actions<Waiter>.Inquiry) {
        let connection = inquiry.connection
        HelloSurvey.ask(
            inquiry.nodes, connector,
            progress: { hellos in
                if let hello = hellos.last?.hello { self.heard(hello, about: connection) }
                return .undecided
            }, done: { _ in })
    }

    private func heard(_ hello: ClientHello, about connection: UInt64) {
        var actions = Actions<Waiter>()
        machine.heard(hello, about: connection, now: now, actions: &actions)
        perform(actions)
    }

    private func takeSpare() -> Actions<Waiter> {
        var actions = Actions<Waiter>()
        swap(&actions, &spare)
        return actions
    }

    /// Encodes all requests into one buffer and flushes once.
    private func send(_ actions: inout Actions<Waiter>) {
        guard !actions.sends.isEmpty, let channel else { return }
        frames.removeAll(keepingCapacity: true)
        let sends = exchange(&actions.sends, with: [])
        sends.lendEach { send in
            if let refusal = encode(send) { machine.unsendable(send.number, refusal, actions: &actions) }
        }
        actions.sends = sends
        guard !frames.isEmpty else { return }
        channel.writeAndFlush(output.filled(size: frames.count) { $0.writeBytes(frames) }, promise: nil)
    }

    /// Adds a request to `frames`, or returns why it can't be sent.
    private func encode(_ send: Actions<Waiter>.Send) -> JobboardError? {
        if !send.isChecked, let refusal = send.request.refusal { return refusal }
        let start = frames.count
        ClientCodec.append(send.request, number: send.number, for: send.caller, to: &frames)
        guard frames.count - start - Framing.prefixLength > Framing.maximumClientFrame else { return nil }
        frames.removeSubrange(start...)
        return JobboardError(.tooLarge, "the request exceeds the maximum frame size of \(Framing.maximumClientFrame) bytes")
    }

    private func finish() {
        closed = true
        for waiter in closing { waiter.resume() }
        closing.removeAll()
    }

    /// Sets the timer, but only if something is due earlier than it: waking up too early is harmless.
    private func armTimer() {
        let due = machine.nextWakeup
        guard due < timer?.due ?? .never else { return }
        timer?.task.cancel()
        let deadline = NIODeadline.uptimeNanoseconds(UInt64(max(0, due.nanoseconds)))
        timer = (connector.eventLoop.assumeIsolated().scheduleTask(deadline: deadline) { self.wakeUp() }, due)
    }
}
