import BoardRules
import Jobboard
import NodeEngine
import WireFormat

extension TestWorld {
    /// How long it takes a client to notice that a node can't be reached.
    private static let connectTimeout: Int64 = 1_000_000_000

    private var moment: Jobboard.Moment { Jobboard.Moment(nanoseconds: now) }

    mutating func add(on link: Int, _ make: (_ seed: UInt64) -> any Conversation) -> Int {
        conversations.append((link, make(nextSeed())))
        return conversations.count - 1
    }

    mutating func drain(_ outbox: Outbox, of number: Int) {
        guard let calls = conversations[number].machine as? CallConversation else { return }
        perform(calls.drain(outbox, now: moment), of: number)
    }

    mutating func startWatch(_ number: Int) {
        guard let watch = conversations[number].machine as? WatchConversation else { return }
        perform(watch.start(), of: number)
    }

    mutating func endWatch(_ number: Int) {
        guard let watch = conversations[number].machine as? WatchConversation else { return }
        perform(watch.end(), of: number)
    }

    mutating func wake(_ number: Int) {
        let machine = conversations[number].machine
        guard machine.nextWakeup <= moment else { return }
        perform(machine.wakeUp(now: moment), of: number)
    }

    /// Whether the line is still its conversation's current one, its node is running and its client is not cut off.
    func isOpen(_ line: Line) -> Bool {
        lines[line.conversation]?.connection == line.connection && nodes[line.node].engine != nil
            && !cutLinks.contains(conversations[line.conversation].link)
    }

    /// Passes something to the client, unless the line is closed or cut.
    mutating func talk(_ line: Line, _ body: (any Conversation, Jobboard.Moment) -> [ClientEffect]) {
        guard isOpen(line) else { return }
        perform(body(conversations[line.conversation].machine, moment), of: line.conversation)
    }

    mutating func connect(_ line: Line) {
        guard isOpen(line), let engine = nodes[line.node].engine else {
            // If the process is not running, the connection is refused at once; if the network is cut, the client's connection
            // times out.
            let isCut = cutLinks.contains(conversations[line.conversation].link)
            let cause = JobboardError.Cause(isCut ? .unreachable : .connectionRefused, "unreachable")
            return plan(.disconnect(line, cause), after: isCut ? Self.connectTimeout : Self.delay)
        }
        let hello = ClientHello(
            cluster: settings.cluster, node: UInt64(line.node + 1), leader: engine.leaderAddress, term: engine.ledTerm,
            members: engine.memberAddresses
        ).knowingAttempts
        step(line.node, [.connectionOpened(line.number)])
        talk(line) { $0.connected(line.connection, now: $1) }
        plan(.greet(line, hello), after: 2 * Self.delay)
    }

    mutating func disconnect(_ line: Line, _ cause: JobboardError.Cause) {
        guard lines[line.conversation]?.connection == line.connection else { return }
        lines[line.conversation] = nil
        let machine = conversations[line.conversation].machine
        perform(machine.disconnected(line.connection, because: cause, now: moment), of: line.conversation)
    }

    mutating func reply(_ client: ClientReference, _ response: Response, from node: Int) {
        // Request number 0 has no call that waits for the answer.
        guard client.request > 0 else { return }
        let line = Line(
            conversation: Int(client.connection >> 32), connection: client.connection & 0xffff_ffff, node: node)
        plan(.reply(line, number: client.request, response), after: Self.delay)
    }

    private mutating func perform(_ effects: [ClientEffect], of number: Int) {
        for effect in effects {
            switch effect {
            case .connect(let address, let connection):
                guard let node = endpoints.firstIndex(where: { $0.description == address }) else { continue }
                let line = Line(conversation: number, connection: connection, node: node)
                lines[number] = line
                plan(.connect(line), after: Self.delay)
            case .close(let connection):
                guard let line = lines[number], line.connection == connection else { continue }
                lines[number] = nil
                step(line.node, [.connectionClosed(line.number)])
            case .send(let request, let body):
                guard let line = lines[number] else { continue }
                plan(.request(line, number: request, body), after: Self.delay)
            case .resume(let resume): resumeLater(resume)
            }
        }
        let due = conversations[number].machine.nextWakeup
        if due < .never { plan(.wake(conversation: number), after: max(1000, due.nanoseconds - now)) }
    }
}
