import Consensus
import BoardRules
import NodeEngine
import WireFormat

/// Clients that ask for as much as they can, cancel requests (their own and others), leave answers unread, and disconnect without
/// warning. They use a separate random stream, so that a run without them is unchanged.
struct HostileClients {
    struct Connection {
        var node: Int
        var number: UInt64
        /// The number of the last request; those just before it are probably still open.
        var request: UInt64 = 0
    }

    static let firstConnection: UInt64 = 1_000_000_000
    static let most = 6
    var random: SplitMix64
    var open: [Connection] = []
    var next = firstConnection

    init(seed: UInt64) { random = SplitMix64(seed: seed) }

    mutating func input(for offset: Int, knownJobs: [JobID], term: UInt64) -> EngineInput {
        let connection = open[offset].number
        let dice = random.below(100)
        if dice < 8 { return .connectionBlocked(connection) }
        if dice < 14 { return .connectionWritable(connection) }
        open[offset].request += 1
        let reference = ClientReference(connection: connection, request: open[offset].request)
        return .request(reference, request(dice, last: open[offset].request, knownJobs, term))
    }

    private mutating func request(_ dice: UInt64, last: UInt64, _ knownJobs: [JobID], _ term: UInt64) -> Request {
        let missing = "missing\(random.below(5))"
        let board = random.below(2) == 0 ? SimulatedClient.board : missing
        let wait = UInt32(random.below(4000))
        if dice < 17 {
            let job = knownJobs.last ?? JobID.random(using: &random)
            let after = random.below(2) == 0 ? 0 : random.next() >> random.below(64)
            let query = OutputQuery(board: board, job: job, after: after, limit: UInt32(random.below(3)))
            return dice == 14
                ? .waitForAnswer(board: board, request: missing, milliseconds: wait) : .follow(query, milliseconds: wait)
        }
        if dice < 26 { return .waitForClaimable(board: board, milliseconds: wait) }
        if dice < 34 {
            let known = knownJobs.isEmpty ? nil : knownJobs[Int(random.below(UInt64(knownJobs.count)))]
            return .waitForEnd(board: SimulatedClient.board, job: known ?? JobID.random(using: &random), milliseconds: wait)
        }
        if dice < 62 {
            var want = ClaimNext(board: board, who: "stranger", count: 1 + UInt32(random.below(5)))
            want.name = [nil, "work", "other\(random.below(20))"][Int(random.below(3))]
            want.priorities = JobPriorities(JobPriority.allCases.filter { _ in random.below(3) == 0 })
            // With a valid session, claim only on boards without jobs, to leave the jobs to the honest clients. Without one, any
            // claim is refused.
            let hasSession = random.below(2) == 0
            if hasSession { want.board = missing }
            let claim = ClaimCredential(board: board, job: knownJobs.last ?? JobID(high: 0, low: 0), who: "stranger")
            let commands: [Command] = [
                .exchange([.claimNext(want), .claimNext(want)]),
                .workflow(.emit(EmitRequest(claim, first: last, values: [EmitRequest.Value(missing, json: [])]))),
                .workflow(.send(SignalRequest(board: missing, to: .existing(.key("key")), name: "n", value: [], request: "r"))),
            ]
            let call = SessionCommand(
                session: random.below(3) + (hasSession ? 0 : 1 << 40), sequence: 1 + random.below(40), acknowledgedBelow: 1,
                command: last % 3 == 0 ? commands[Int(last / 3 % 3)] : .claimNext(want))
            return .write(call, Sending(term: term, isRepeated: last % 2 == 0, waitMilliseconds: wait))
        }
        if dice < 64 { return .read(.explainClaim(ClaimNext(board: board, who: "stranger")), fresh: random.below(2) == 0) }
        if dice < 66, let job = knownJobs.last { return .read(.explain(board: board, job), fresh: random.below(2) == 0) }
        if dice < 68 {
            let want = BulkRequest(board: board, filter: JobFilter(), action: .trash)
            return .read(.bulkPreview(want, from: nil), fresh: random.below(2) == 0)
        }
        if dice < 76 {
            return .read(.jobs(JobsQuery(board: board, states: .all, limit: 10_000)), fresh: random.below(2) == 0)
        }
        if dice < 80 { return .read(.digest, fresh: random.below(2) == 0) }
        if dice < 84 {
            return .watch(
                board: random.below(2) == 0 ? nil : board, after: random.below(2) == 0 ? JobEvent.Cursor(after: 0) : nil)
        }
        if dice < 90 {
            return .session(
                local: random.below(3), SessionToken(high: random.below(50), low: random.below(3)), ttlMilliseconds: 60_000,
                resumed: random.below(3) == 0)
        }
        return .cancel(random.below(2) == 0 ? last - min(last, 1 + random.below(8)) : random.next())
    }
}

extension SimulatedCluster {
    mutating func hostileTurn() throws {
        guard phase == .faulty else { return }
        queue.plan(.hostileTurn, at: time + 1000 * (1 + hostile.random.below(2 * plan.hostility)))
        if hostile.open.count < HostileClients.most {
            let node = Int(hostile.random.below(UInt64(nodes.count)))
            hostile.open.append(HostileClients.Connection(node: node, number: hostile.next))
            hostile.next += 1
        }
        let offset = Int(hostile.random.below(UInt64(hostile.open.count)))
        let connection = hostile.open[offset]
        if hostile.random.below(20) == 0 {
            hostile.open.remove(at: offset)
            return try disconnect(connection.number, at: connection.node)
        }
        // The process may have restarted and not know the connection.
        var inputs: [EngineInput] = [.connectionOpened(connection.number)]
        for _ in 0...hostile.random.below(6) {
            inputs.append(
                hostile.input(for: offset, knownJobs: checker.record.knownJobs, term: nodes[connection.node].engine?.ledTerm ?? 0)
            )
            report.coverage.add(.hostileRequests)
        }
        try step(connection.node, inputs)
    }

    /// A paused process notices only later that a connection closed, and then frees what it held.
    mutating func disconnect(_ connection: UInt64, at node: Int) throws {
        guard time >= nodes[node].faults.pausedUntil else {
            return queue.plan(.disconnect(node: node, connection: connection), at: nodes[node].faults.pausedUntil)
        }
        try step(node, [.connectionClosed(connection)])
    }

    /// All hostile clients disconnect, so that the others can finish.
    mutating func endHostility() throws {
        for connection in hostile.open { try step(connection.node, [.connectionClosed(connection.number)]) }
        hostile.open = []
    }
}

extension EngineSettings {
    /// Draws budgets that are as small as honest clients of a simulated cluster can work with.
    mutating func drawSmallBudgets(from seed: UInt64) {
        var random = SplitMix64(seed: seed)
        largestCommand = 3 << 10
        waitingBytes = (1 << 10) << Int(random.below(5))
        writesAwaitingTermStart = 2 + Int(random.below(10))
        claimCopies = 1 + Int(random.below(6))
        parkedRequests = 10 + Int(random.below(30))
        parkedBytes = (8 << 10) + Int(random.below(16 << 10))
        pendingReads = 12 + Int(random.below(40))
        pendingReadBytes = (8 << 10) + Int(random.below(16 << 10))
        listingsPerConnection = 1 + Int(random.below(3))
        answerBytesPerTurn = 300 + Int(random.below(8 << 10))
        scannedRecordsPerTurn = 10 + Int(random.below(200))
        parkedAnswersPerTurn = 1 + Int(random.below(8))
        digestRequests = 1 + Int(random.below(4))
        noOpAnswers = Int(random.below(40))
    }
}
