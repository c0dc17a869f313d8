import Consensus
import BoardState
import NodeEngine
import WireFormat

extension SimulatedCluster {
    /// How long a client waits for an answer before it asks a node again, in microseconds.
    private static let requestTimeout: UInt64 = 700_000

    mutating func clientTurn(_ client: Int) {
        queue.plan(.clientTurn(client), at: time + 2000 + random.below(20_000))
        if clients[client].goal == nil {
            switch phase {
            case .faulty:
                let format = max(plan.firstFormat, checker.reference.state.machine.format)
                clients[client].choose(&random, known: checker.record.knownJobs, format: format, at: time)
            // Begin nothing new, so that the nodes' states can be compared.
            case .healing: return
            case .draining:
                let machine = checker.reference.state.machine
                clients[client].chooseToDrain(&random, at: time) { machine.count(board: $0, state: nil) > 0 }
            }
            for part in clients[client].goal?.parts ?? [] {
                switch part {
                case .post(let job), .consume(_, _, let job?): checker.record.posts(job.id)
                case .result: noteResultRead(of: client)
                default: break
                }
            }
            if isRead(clients[client].goal) { clients[client].node.number = anyServer() }
            ask(client)
        } else if time - clients[client].copies.sentAt > Self.requestTimeout {
            clients[client].node.number = anyServer()
            if clients[client].changeSession() { report.coverage.add(.sessionsChanged) }
            ask(client)
        }
    }

    private func isRead(_ goal: SimulatedClient.Goal?) -> Bool {
        switch goal {
        case .owner, .show, .list, .result: true
        default: false
        }
    }

    /// Late copies arrive on connections that their clients have closed. Their numbers are the clients' own plus this offset.
    static let lateConnections: UInt64 = 500

    private mutating func ask(_ client: Int) {
        greet(client)
        guard clients[client].copies.addressed.allows(clients[client].node.term) else {
            // This node leads an earlier term than one that already has a copy.
            clients[client].node.number = anyServer()
            return askAgainSoon(client)
        }
        clients[client].copies.number += 1
        clients[client].copies.sentAt = time
        let arrival = time + 1 + random.below(2 * plan.delay)
        if phase == .faulty, random.below(1000) < plan.requestRepeat {
            // The client has given up the connection of this copy, so it says of the next one that it repeats the request.
            report.coverage.add(.requestsRepeated)
            let node = random.below(2) == 0 ? clients[client].node.number : anyServer()
            sendCopy(of: client, to: node, at: time + 1 + random.below(2_000_000), on: UInt64(client) + Self.lateConnections)
        }
        sendCopy(of: client, to: clients[client].node.number, at: arrival, on: UInt64(client))
    }

    private mutating func sendCopy(of client: Int, to node: Int, at arrival: UInt64, on connection: UInt64) {
        var bytes: [UInt8] = []
        let number = clients[client].copies.number
        let request = clients[client].makeRequest(sessionTTL: setup.sessionTTL)
        if case .write(var call, _) = request {
            call.session = clients[client].session
            checker.record.sent(call, number: number, by: client)
            // The node may be a different one, or may have restarted, so present the session again.
            let resumption = clients[client].presentation(sessionTTL: setup.sessionTTL, resumed: true)
            if !clients[client].hasCallerSession { ClientCodec.append(resumption, number: 0, to: &bytes) }
        }
        ClientCodec.append(request, number: number, to: &bytes)
        clients[client].copies.addressed.sent(to: clients[client].node.term)
        clients[client].copies.open += 1
        queue.plan(.request(to: node, client: client, number: number, bytes: bytes, connection: connection), at: arrival)
    }

    /// A client that connects to another node learns which term it leads.
    private mutating func greet(_ client: Int) {
        let target = clients[client].node.number
        guard clients[client].node.greetedBy != target else { return }
        clients[client].node.greetedBy = target
        clients[client].node.term = nodes[target].engine?.ledTerm ?? 0
    }

    /// Splits what a client or a watcher sent at once into requests.
    func requests(in bytes: [UInt8], on connection: UInt64) throws -> [EngineInput] {
        var inputs: [EngineInput] = []
        var offset = 0
        while offset < bytes.count {
            let start = offset + Framing.prefixLength
            let length = bytes[offset..<start].reversed().reduce(0) { $0 << 8 | Int($1) }
            offset = start + length
            let (number, request) = try bytes[start..<offset].withUnsafeBytes { try ClientCodec.decodeRequest($0) }
            inputs.append(.request(ClientReference(connection: connection, request: number), request))
        }
        return inputs
    }

    /// Delivers a node's answer to a client or a watcher.
    mutating func reply(_ reference: ClientReference, _ response: Response) throws {
        if SimulatedReader.connections.contains(reference.connection) { return try replyToReader(reference, response) }
        guard reference.connection < WatcherTable.firstConnection else { return try replyToWatcher(reference, response) }
        if let client = heartbeatClient(of: reference.connection) {
            return try heartbeatAnswered(client, reference.request, response)
        }
        // The answer to presenting a session again. No client waits for it.
        guard reference.request > 0 else { return }
        let isLate = reference.connection >= Self.lateConnections
        let client = Int(isLate ? reference.connection - Self.lateConnections : reference.connection)
        if isLate, case .otherTerm = response { report.coverage.add(.lateCopiesSentBack) }
        try checker.record.check(response, to: reference.request, of: client, &report.coverage)
        guard !isLate else { return }
        if case .exchanged? = response.commandOutcome, faults.killsLeaderAtNextExchange, phase == .faulty, let leader {
            faults.killsLeaderAtNextExchange = false
            report.coverage.add(.killsBeforeAnswers)
            return queue.plan(.kill(node: Int(leader.id.rawValue) - 1), at: time)
        }
        if phase == .faulty, random.below(1000) < plan.replyLoss {
            report.coverage.add(.repliesLost)
            return
        }
        var bytes: [UInt8] = []
        ClientCodec.append(response, number: reference.request, to: &bytes)
        let body = Array(bytes[Framing.prefixLength...])
        queue.plan(
            .reply(client: client, number: reference.request, bytes: body), at: time + 1 + random.below(2 * plan.delay))
    }

    mutating func takeReply(_ client: Int, _ number: UInt64, _ response: Response) throws {
        guard number == clients[client].copies.number, let goal = clients[client].goal else { return }
        switch response {
        case .elsewhere(let elsewhere):
            clients[client].takeBack(isShed: false)
            clients[client].node.number =
                elsewhere.addresses.first.flatMap { Int($0) }.map { $0 - 1 } ?? anyServer()
            askAgainSoon(client)
        case .otherTerm(let term):
            report.coverage.add(.otherTerms)
            clients[client].takeBack(isShed: false)
            clients[client].node.term = term
            askAgainSoon(client)
        case .failed(let error) where error.code == .unavailable || error.code == .overloaded:
            try checkBackPressure(error, for: goal)
            if error.outcome == .notApplied { clients[client].takeBack(isShed: error.code == .overloaded) }
            clients[client].node.number = anyServer()
            askAgainSoon(client)
        case .failed(let error):
            if case .result(let query) = goal { try checkMiss(error, of: query, client) }
            finish(client, .refused(code: error.code.rawValue, owner: error.owner))
        case .jobs:
            if case .result(let query) = goal { return try takeResult(response, to: query, client) }
            finish(client, .unknown)
        case .owner(let owner): finish(client, .seen(state: nil, owner: owner, fence: nil))
        case .flow:
            guard case .result(let query) = goal else { throw Violation("client \(client) got \(response) for \(goal)") }
            try takeResult(response, to: query, client)
        case .job(let job):
            if case .result(let query) = goal { return try takeResult(response, to: query, client) }
            if job.state == .trashed { clients[client].jobs.trashed = job.id }
            let isClaimed = job.state == .claimed
            finish(client, .seen(state: job.state, owner: isClaimed ? job.owner : nil, fence: isClaimed ? job.fence : nil))
        case .outcome(let outcome), .replayed(let outcome):
            if case .replayed = response { report.coverage.add(.answersReplayed) }
            report.acknowledged += 1
            if outcome.saysThatNothingHappened, !goal.parts.contains(where: \.mayChangeAnotherJob) {
                checker.record.hadNoEffect(CallKey(session: clients[client].session, sequence: clients[client].sequence))
            }
            try take(outcome, for: goal, client)
        case .count, .boards, .board, .bulkOperations, .bulkPreview, .explanation, .claimExplanation, .sessions, .entities,
            .status, .digest, .ready, .alive,
            .watching, .events, .history, .caller, .backup, .output, .request:
            throw Violation("client \(client) got an answer to a different request: \(response)")
        }
    }

    mutating func askAgainSoon(_ client: Int) {
        clients[client].copies.sentAt = time > Self.requestTimeout ? time - Self.requestTimeout : 0
    }

    mutating func killClient() {
        let client = Int(random.below(UInt64(clients.count)))
        report.coverage.add(.clientDeaths)
        finish(client, .unknown)
        trace.note(time, "\(clients[client].name) dies")
        clients[client].die()
    }
}

extension Outcome {
    /// The client concludes from this answer that the request had no effect and never will have one.
    fileprivate var saysThatNothingHappened: Bool {
        switch self {
        case .claimed(let jobs): jobs.isEmpty
        case .posted(_, let duplicates): duplicates.allSatisfy(\.self)
        case .refused(let error): error.outcome == .notApplied && !error.isOfRequestSession
        case .exchanged(let outcomes): outcomes.allSatisfy(\.saysThatNothingHappened)
        case .sessionOpened, .sessionClosed, .changed, .done, .bulk, .created: false
        }
    }
}
