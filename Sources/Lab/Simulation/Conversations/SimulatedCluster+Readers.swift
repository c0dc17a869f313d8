import BoardState
import Consensus
import NodeEngine
import WireFormat

/// A client that follows chats or waits for their answers, with each request on a new connection to any node.
struct SimulatedReader {
    enum Goal {
        case follow(Follower)
        case answer(String)
    }

    /// Above those of watchers.
    static let connections: Range<UInt64> = 500_000_000..<900_000_000

    var random: SplitMix64
    var goal: Goal?
    /// The request that is not answered yet.
    var asked: (node: Int, connection: UInt64, at: UInt64)?
    /// The incarnation of the node in which that request is parked.
    var parkedIn: UInt64?
    var count: UInt64 = 0
}

extension SimulatedCluster {
    /// How long a reader waits before it asks another node, in microseconds. The node would wait longer.
    private static let readerTimeout: UInt64 = 1_000_000

    var readersAreDone: Bool { watchers.readers.allSatisfy { $0.goal == nil } }

    mutating func readerTurn(_ reader: Int) throws {
        queue.plan(.readerTurn(reader), at: time + 5000 + watchers.readers[reader].random.below(30_000))
        if let asked = watchers.readers[reader].asked {
            try checkParked(watchers.readers[reader], at: asked.node)
            guard time > asked.at + Self.readerTimeout else { return }
            hangUp(reader)
        }
        if watchers.readers[reader].goal == nil, phase != .healing { chooseGoal(of: reader) }
        let request: Request
        switch watchers.readers[reader].goal {
        case .follow(let follower): request = .follow(follower.query, milliseconds: 3000)
        case .answer(let id): request = .waitForAnswer(board: SimulatedChats.board, request: id, milliseconds: 3000)
        case nil: return
        }
        let node = anyServer()
        watchers.readers[reader].count += 1
        let connection =
            SimulatedReader.connections.lowerBound + watchers.readers[reader].count * UInt64(watchers.readers.count)
            + UInt64(reader)
        watchers.readers[reader].asked = (node, connection, time)
        var bytes: [UInt8] = []
        ClientCodec.append(request, number: 1, to: &bytes)
        // Reads are confirmed in order, so the answer to this one shows that the first is parked.
        ClientCodec.append(Request.read(.count(board: SimulatedChats.board, state: nil), fresh: true), number: 2, to: &bytes)
        queue.plan(
            .request(to: node, client: reader, number: 1, bytes: bytes, connection: connection),
            at: time + 1 + watchers.readers[reader].random.below(2 * plan.delay))
    }

    /// One of the newest, or now and then any.
    private mutating func chooseGoal(of reader: Int) {
        let log = checker.reference.conversations
        var random = watchers.readers[reader].random
        defer { watchers.readers[reader].random = random }
        func pick<Element>(_ all: [Element]) -> Element? {
            all.suffix(random.below(4) == 0 ? .max : 3).randomElement(using: &random)
        }
        guard reader % 2 == 0 else {
            watchers.readers[reader].goal = pick(log.requests).map { .answer($0) }
            return
        }
        guard let job = pick(log.jobs) else { return }
        let topic = [nil, nil, ChatRun.tokens, ChatRun.status][Int(random.below(4))]
        let query = OutputQuery(board: SimulatedChats.board, job: job, topic: topic, limit: 1 + UInt32(random.below(12)))
        watchers.readers[reader].goal = .follow(Follower(query, mayLoseOldest: log.mayLoseOldest))
    }

    /// No one waits on a node that has something to tell.
    private func checkParked(_ reader: SimulatedReader, at node: Int) throws(Violation) {
        guard reader.parkedIn == nodes[node].incarnation, let engine = nodes[node].engine, !engine.hasDeferredWork else { return }
        let machine = engine.state.machine
        switch reader.goal {
        case .follow(let follower):
            let page = try? machine.output(follower.query, at: machine.now)
            // While it waits, entries of other topics may make room for another job's.
            let mayWait = follower.query.topic != nil && checker.reference.conversations.mayLoseOldest
            guard let page, page.entries.isEmpty || mayWait && page.entries.map(\.kind) == [.dropped] else {
                throw Violation("a follower of job \(follower.query.job) waits in vain on node \(nodes[node].id)")
            }
        case .answer(let id) where machine.status(ofChatRequest: id)?.state != .pending:
            throw Violation("an asker waits in vain on node \(nodes[node].id)")
        default: break
        }
    }

    private mutating func hangUp(_ reader: Int) {
        guard let asked = watchers.readers[reader].asked.take() else { return }
        watchers.readers[reader].parkedIn = nil
        queue.plan(.disconnect(node: asked.node, connection: asked.connection), at: time + 1)
    }

    mutating func replyToReader(_ reference: ClientReference, _ given: Response) throws {
        guard let reader = watchers.readers.firstIndex(where: { $0.asked?.connection == reference.connection }),
            let asked = watchers.readers[reader].asked
        else { return }
        guard reference.request == 1 else {
            if case .count = given { watchers.readers[reader].parkedIn = nodes[asked.node].incarnation }
            return
        }
        if watchers.readers[reader].parkedIn != nil { report.coverage.add(.readersWoken) }
        hangUp(reader)
        if phase == .faulty, watchers.readers[reader].random.below(1000) < plan.replyLoss { return }
        var bytes: [UInt8] = []
        ClientCodec.append(given, number: 1, to: &bytes)
        let (_, response) = try bytes[Framing.prefixLength...].withUnsafeBytes { try ClientCodec.decodeResponse($0) }
        let log = checker.reference.conversations
        switch (watchers.readers[reader].goal, response) {
        case (.follow(var follower), .output(let page)):
            let hasEnded = try log.check(page, for: &follower, &report.coverage)
            watchers.readers[reader].goal = hasEnded ? nil : .follow(follower)
            if hasEnded { report.coverage.add(.jobsFollowed) }
        case (.answer(let id), .request(let status)):
            try log.check(status, of: id)
            if status.state != .pending { watchers.readers[reader].goal = nil }
            if status.state == .answered { report.coverage.add(.answersRead) }
            if status.state == .unanswered { report.coverage.add(.requestsUnanswered) }
        case (.answer(let id), .failed(let error)) where error.code == .notFound:
            try log.check(nil, of: id)
            watchers.readers[reader].goal = nil
        case (_, .failed(let error)) where error.code == .unavailable || error.code == .overloaded: break
        case (_, .elsewhere): break
        default: throw Violation("a follower or an asker is answered \(response)")
        }
    }
}
