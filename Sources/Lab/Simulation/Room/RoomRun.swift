import BoardState
import Consensus
import DiskSimulation
import EventLog
import NodeEngine
import NodeStorage
import WireFormat

/// The cluster of a `RoomTrial`, `DiskTrial` or `DetailsTrial`, with its only client. A node's log and archive share one disk.
struct RoomRun {
    static let connection = SimulatedCluster.maintenanceConnection - 1
    /// How long a request may take with its retries, in microseconds.
    private static let timeout: UInt64 = 25_000_000

    private static let checkPause: UInt64 = 50_000

    var cluster: SimulatedCluster
    /// Nil in trials that damage files.
    var truthCheck: TruthCheck?
    /// Whether the last write that kept failing was refused for want of room.
    private(set) var wasOverloaded = false
    private var lastRequest: UInt64 = 0
    private var lastSequence: UInt64 = 0
    /// The term of the leader that knows the client's session.
    private var sessionTerm: Term = 0
    private var nextDiskCheck: UInt64 = 0

    init(cluster: SimulatedCluster) {
        self.cluster = cluster
        for node in cluster.nodes {
            node.disk.neighbour = node.archive.disk
            node.archive.disk.neighbour = node.disk
        }
    }

    var runningNodes: [Int] { cluster.nodes.indices.filter { cluster.nodes[$0].isRunning } }
    var followers: [Int] { runningNodes.filter { cluster.nodes[$0].id != cluster.leader?.id } }

    var description: String {
        let disks: [String] = cluster.nodes.map { node in
            let files = [node.disk, node.archive.disk].flatMap { disk in
                disk.names.map { "\($0) \(disk.contents($0)?.count ?? 0)" }
            }
            let status = node.engine?.status
            return "node \(node.id) holds \(node.disk.reservedSpace()) for \(node.log?.reserve.budget.reserveBytes ?? 0), "
                + "lacks \(status?.backlog?.missing ?? 0) details, "
                + "is short for \(status?.archive.parts(where: \.isShort) ?? "nothing"), "
                + "copies \(status?.archive.parts { $0.missing > 0 } ?? "nothing"), and has " + files.joined(separator: ", ")
        }
        return ([cluster.description] + disks).joined(separator: "\n")
    }

    mutating func start() throws {
        cluster.planStarts()
        try wait(for: "a plan of the archive") { $0.checker.reference.state.machine.archive[.finished] != nil }
    }

    mutating func leaderOffset() throws -> Int {
        try wait(for: "a leader") { $0.leader != nil }
        return cluster.nodes.firstIndex { $0.id == cluster.leader?.id }!
    }

    mutating func leader() throws -> Engine {
        let node = try leaderOffset()
        return cluster.nodes[node].engine!
    }

    mutating func kill(_ node: Int, forGood: Bool) throws {
        if forGood { cluster.nodes[node].installed.isInService = false }
        try cluster.loseProcess(node, withPower: true)
    }

    // MARK: Disks

    mutating func leave(_ bytes: UInt64, freeAt node: Int) {
        let log = cluster.nodes[node].disk
        let archive = cluster.nodes[node].archive.disk
        log.capacity = log.usedSpace + archive.usedSpace + bytes
        archive.capacity = log.capacity
        cluster.checker.discards.nodes[node, default: .init()].wasShort = true
        cluster.nodes[node].details.wasFull = true
    }

    /// Does what a real node's timer does.
    private mutating func checkDisk(of node: Int) throws {
        if cluster.time % 1_000_000 < Self.checkPause { cluster.nodes[node].archive.service?.finished?.flush() }
        try cluster.checkFreeSpace(at: node)
        try cluster.reportDisk(at: node)
    }

    // MARK: Time

    mutating func pass(milliseconds: UInt64) throws {
        let end = cluster.time + 1000 * milliseconds
        while cluster.time < end { try advance() }
    }

    private mutating func advance() throws {
        try cluster.advance(until: cluster.time + 1000)
        guard cluster.time >= nextDiskCheck else { return }
        nextDiskCheck = cluster.time + Self.checkPause
        for node in runningNodes { try checkDisk(of: node) }
        try truthCheck?.check(cluster)
    }

    mutating func wait(for what: String, until condition: (SimulatedCluster) throws -> Bool) throws {
        let end = cluster.time + Self.timeout
        while try !condition(cluster) {
            guard cluster.time < end else { throw Violation("there is no end to the wait for \(what):\n\(description)") }
            try advance()
        }
    }

    // MARK: Requests

    /// Sends the commands together, and repeats them as a library does. Returns their outcomes.
    mutating func write(_ commands: [Command]) throws -> [Outcome] {
        let first = lastSequence + 1
        lastSequence += UInt64(commands.count)
        let calls = zip(first..., commands).map {
            SessionCommand(session: 1, sequence: $0, acknowledgedBelow: first, command: $1)
        }
        let end = cluster.time + Self.timeout
        while true {
            let node = try leaderOffset()
            let term = cluster.nodes[node].engine!.ledTerm
            if exchange(&sessionTerm, with: term) != term {
                _ = try ask(
                    [.session(local: 1, SessionToken(high: 1, low: 1), ttlMilliseconds: 600_000, resumed: false)], at: node)
            }
            let answers = try ask(calls.map { .write($0, Sending(term: term, waitMilliseconds: 0)) }, at: node)
            let outcomes = answers.compactMap(\.commandOutcome)
            if outcomes.count == calls.count { return outcomes }
            guard cluster.time < end else {
                wasOverloaded = answers.allSatisfy {
                    if case .failed(let error) = $0 { error.code == .overloaded } else { false }
                }
                throw Violation("writes keep failing: \(answers.filter { $0.commandOutcome == nil })\n\(description)")
            }
            try pass(milliseconds: 50)
        }
    }

    mutating func read(_ queries: [Query], at node: Int) throws -> [Response] {
        try ask(queries.map { .read($0, fresh: true) }, at: node)
    }

    private mutating func ask(_ requests: [Request], at node: Int) throws -> [Response] {
        let numbers = lastRequest + 1..<lastRequest + 1 + UInt64(requests.count)
        lastRequest = numbers.upperBound - 1
        let inputs: [EngineInput] = zip(numbers, requests).map {
            .request(ClientReference(connection: Self.connection, request: $0), $1)
        }
        try cluster.step(node, [.connectionOpened(Self.connection)] + inputs)
        try wait(for: "an answer of node \(node + 1)") { cluster in
            numbers.allSatisfy { cluster.checker.record.trialAnswers[$0] != nil }
        }
        return numbers.compactMap { cluster.checker.record.trialAnswers.removeValue(forKey: $0) }
    }
}
