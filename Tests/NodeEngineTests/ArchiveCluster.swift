import BoardState
import Consensus
import DiskSimulation
import EventLog
import NodeStorage
import PeerProtocol
import Testing
import WireFormat

@testable import NodeEngine

/// Engines of the newest format with their archives, on a network without delays. Boards keep two complete jobs in memory.
struct ArchiveCluster {
    struct Node {
        var engine: Engine
        let log: EventLog
        let files: SimulatedDisk
        let service: ArchiveService
        let details: DetailsService
        /// It neither runs nor gets messages.
        var isDown = false
        /// What it should store is lost on the way to its files.
        var dropsPages = false
        /// It stores its events even then.
        var keepsEvents = false
        /// What its peers copy for it is lost.
        var losesCopies = false
        /// The work for its files while its disk hangs; nil while that works.
        var stalledWork: [ArchiveWork]?
        /// The disk hangs at the next search for finished jobs by their ids.
        var stallsAtLookup = false
        var failsToSync = false
        /// The writes to its log while that hangs; nil while it works.
        var stalledWrites: [LogWrite]?
        /// How often it has searched its files for finished jobs by their ids.
        var lookups = 0
        /// How far its clock is ahead, in milliseconds.
        var clockOffset: UInt64 = 0
        /// The entries at which it has begun a snapshot.
        var snapshots: [LogIndex] = []
        /// About its finished jobs.
        var notices: [Notice.ArchiveChange] = []
    }

    var nodes: [Node] = []
    private var now: UInt64 = 1
    private var inputs: [(node: Int, input: EngineInput)] = []
    private var replies: [UInt64: [Response]] = [:]
    private var request: UInt64 = 0
    private var sequence: UInt64 = 0

    /// One node for each of the options; nil for one without an archive. Each runs short with 100 KiB left, half of which is its
    /// reserve.
    init(
        _ options: [ArchiveOptions?] = Array(repeating: ArchiveOptions(maxBytes: 1 << 20), count: 3),
        format: DataFormat = .newest,
        change: (inout EngineSettings) -> Void = { _ in }
    ) throws {
        let ids = options.indices.map { NodeID(UInt64($0 + 1)) }
        var settings = EngineSettings(
            cluster: "test", clientAddresses: Dictionary(uniqueKeysWithValues: ids.map { ($0, "\($0)") }))
        settings.oldestFormat = format
        settings.snapshotBytes = 1 << 40
        settings.archiveInterval = 100
        settings.limits.completedJobs = 2
        settings.limits.tombstones = 2
        settings.rememberedEvents = 300
        settings.erasurePause = 0
        change(&settings)
        for (id, options) in zip(ids, options) {
            let files = SimulatedDisk()
            let service = try ArchiveService(
                on: files, cluster: "test", options: options ?? ArchiveOptions(), finished: options,
                reserve: DiskReserve(on: files, DiskBudget(segmentBytes: 25 << 10)))
            let found = try NodeRecovery.open(
                on: SimulatedDisk(), node: id, voters: ids, settings: settings, options: EventLogOptions(segmentBytes: 1 << 20),
                emptyLog: .beginning, archive: options == nil ? nil : service, seed: id.rawValue, now: moment)
            guard case .whole(let node) = found else { throw JobboardError(.unavailable, "an empty disk is damaged") }
            nodes.append(Node(engine: node.engine, log: node.log, files: files, service: service, details: node.details))
            inputs += (ids.map { .peerOffers($0, format) } + [.connectionOpened(1)]).map { (nodes.count - 1, $0) }
        }
        try wait { $0.leader != nil }
        try wait { $0.nodes.allSatisfy { $0.engine.state.machine.format == format } }
        if format >= .four, options.contains(where: { $0 != nil }) { try awaitPlans() }
    }

    mutating func raise(to format: DataFormat) throws {
        for node in nodes.indices { for peer in nodes { try give(.peerOffers(peer.engine.replica.id, format), to: node) } }
        while try ask(try #require(leader), .raiseFormat(format.rawValue)) != .ready(true) { try pass(50) }
    }

    mutating func awaitPlans() throws { try wait { $0.plan(.finished) != nil && $0.plan(.events) != nil } }

    private var moment: Moment { Moment(monotonic: now, wall: 1_700_000_000_000 + now) }
    var leader: Int? { nodes.indices.first { !nodes[$0].isDown && nodes[$0].engine.replica.isTermStartCommitted } }
    var followers: [Int] { nodes.indices.filter { $0 != leader } }
    func plan(_ part: ArchivePart) -> ArchivePlan? { leader.flatMap { nodes[$0].engine.state.machine.archive[part] } }

    // MARK: Time

    mutating func pass(_ milliseconds: UInt64) throws {
        for _ in 0..<milliseconds / 50 {
            now += 50
            inputs += nodes.indices.map { ($0, .tick) }
            try run()
        }
    }

    /// Moves the clocks without a tick.
    mutating func skip(_ milliseconds: UInt64) { now += milliseconds }

    /// Lets time pass until the condition holds.
    mutating func wait(until condition: (ArchiveCluster) -> Bool) throws {
        let deadline = now + 30_000
        while !condition(self), now < deadline { try pass(50) }
        let isMet = condition(self)
        try #require(isMet)
    }

    private mutating func run() throws {
        while !inputs.isEmpty {
            let round = exchange(&inputs, with: [])
            for node in nodes.indices where !nodes[node].isDown && round.contains(where: { $0.node == node }) {
                var effects: [EngineEffect] = []
                let moment = Moment(monotonic: now, wall: moment.wall + nodes[node].clockOffset)
                nodes[node].engine.step(round.filter { $0.node == node }.map(\.input), at: moment, into: &effects)
                for effect in effects { try carryOut(effect, at: node) }
            }
        }
    }

    private mutating func carryOut(_ effect: EngineEffect, at node: Int) throws {
        if case .archive(.read(_, .finished)) = effect { nodes[node].lookups += 1 }
        switch effect {
        case .persist(let write) where nodes[node].stalledWrites != nil: nodes[node].stalledWrites?.append(write)
        case .persist(let write):
            try nodes[node].log.append([write])
            inputs.append((node, .persisted(upTo: write.number)))
        case .load(let peer, let from, let bytes):
            let entries = try nodes[node].log.read(from: from, through: nodes[node].engine.replica.durableIndex, maxBytes: bytes)
            inputs.append((node, .loaded(for: peer, entries: entries)))
        case .send(let peer, let frame, let channel): inputs.append((Int(peer.rawValue) - 1, .peer(frame, via: channel)))
        case .transfer(let peer, let transfer):
            inputs.append((Int(peer.rawValue) - 1, .transfer(from: nodes[node].engine.replica.id, transfer)))
        case .reply(let client, let response): replies[client.request, default: []].append(response)
        case .archive(.read(let number, .finished(let search, let range))) where nodes[node].stallsAtLookup:
            nodes[node].stallsAtLookup = false
            nodes[node].stalledWork = [.read(number, .finished(search, range))]
        case .archive(let work) where nodes[node].stalledWork != nil: nodes[node].stalledWork?.append(work)
        case .archive(.write(let page)) where nodes[node].dropsPages && !nodes[node].keepsEvents:
            inputs.append((node, .archive(nodes[node].service.stored(PerPart(events: page.byteCount, finished: 0)))))
        case .archive(.store(let page)) where nodes[node].dropsPages && !page.positions.isEmpty:
            inputs.append((node, .archive(nodes[node].service.stored(PerPart(events: 0, finished: page.byteCount)))))
        case .archive(.sync) where nodes[node].failsToSync, .archive(.tend) where nodes[node].failsToSync:
            nodes[node].files.failNext(.sync)
            if case .archive(let work) = effect { inputs.append((node, .archive(nodes[node].service.carryOut(work)))) }
            nodes[node].files.forgetFailures()
        case .takeSnapshot(_, let last):
            nodes[node].snapshots.append(last.index)
            inputs.append((node, .snapshotTaken(nil, storedBytes: 0)))
        case .archive(.fill) where nodes[node].losesCopies: inputs.append((node, .archive(.filled(nil))))
        case .archive(let work): inputs.append((node, .archive(nodes[node].service.carryOut(work))))
        case .details(let work): inputs += try nodes[node].details.carryOut(work).map { (node, .details($0)) }
        case .notice(.archive(.finished, let change)): nodes[node].notices.append(change)
        case .halt(let reason): throw JobboardError(.unavailable, "node \(node + 1) halts: \(reason)")
        default: break
        }
    }

    mutating func give(_ input: EngineInput, to node: Int) throws {
        inputs.append((node, input))
        try run()
    }

    /// The node's disk no longer hangs.
    mutating func resume(_ node: Int) throws {
        for write in nodes[node].stalledWrites.take() ?? [] { try carryOut(.persist(write), at: node) }
        for work in nodes[node].stalledWork.take() ?? [] { try carryOut(.archive(work), at: node) }
        try run()
    }

    /// Only the nodes that are not listed store what happens in `work`. No hole is filled until `fillHoles`.
    mutating func without(_ others: [Int], _ work: (inout ArchiveCluster) throws -> Void) throws {
        try pass(200)
        for node in others {
            nodes[node].dropsPages = true
            nodes[node].losesCopies = true
        }
        try work(&self)
        try pass(200)
        for node in others { nodes[node].dropsPages = false }
    }

    mutating func fillHoles() throws {
        for node in nodes.indices { nodes[node].losesCopies = false }
        try pass(3000)
    }

    // MARK: Requests

    /// Returns all answers up to the first one that meets the condition.
    mutating func ask(_ node: Int, _ wanted: Request, until isLast: (Response) -> Bool) throws -> [Response] {
        request += 1
        inputs.append((node, .request(ClientReference(connection: 1, request: request), wanted)))
        try run()
        try wait { $0.replies[$0.request]?.contains(where: isLast) == true }
        return replies.removeValue(forKey: request) ?? []
    }

    mutating func ask(_ node: Int, _ wanted: Request) throws -> Response { try ask(node, wanted) { _ in true }[0] }

    /// Throws a refusal.
    @discardableResult
    mutating func write(_ command: Command) throws -> Outcome {
        try wait { $0.leader != nil }
        let node = try #require(leader)
        _ = try ask(node, .session(local: 1, SessionToken(high: 1, low: 1), ttlMilliseconds: 3_600_000, resumed: false))
        sequence += 1
        let call = SessionCommand(session: 1, sequence: sequence, acknowledgedBelow: sequence, command: command)
        let response = try ask(node, .write(call, Sending(term: nodes[node].engine.ledTerm, waitMilliseconds: 0)))
        if case .failed(let error) = response { throw error }
        let outcome = try #require(response.commandOutcome)
        if case .refused(let error) = outcome { throw error }
        return outcome
    }

    /// Sends a command whose ids a user chose, in a session of its own. Returns the request's number for `answer`.
    mutating func sendWithChosenIDs(_ command: Command) throws -> UInt64 {
        try wait { $0.leader != nil }
        let node = try #require(leader)
        let session = request + 2
        _ = try ask(node, .session(local: session, SessionToken(high: 2, low: session), ttlMilliseconds: 60_000, resumed: false))
        request += 1
        let call = SessionCommand(session: session, sequence: 1, acknowledgedBelow: 1, command: command)
        let sending = Sending(term: nodes[node].engine.ledTerm, chosenIDs: command.chosenIDs)
        try give(.request(ClientReference(connection: 1, request: request), .write(call, sending)), to: node)
        return request
    }

    mutating func answer(_ request: UInt64) throws -> Response {
        try wait { $0.replies[request] != nil }
        let answers = replies.removeValue(forKey: request)
        return try #require(answers?.first)
    }

    /// Repeats an operator's request as the command does, for ten seconds. Throws a refusal.
    mutating func maintain(_ step: MaintenanceStep, at node: Int) throws -> Bool {
        for _ in 0..<100 {
            let response = try ask(node, .read(.maintenance(step), fresh: false))
            if case .failed(let error) = response { throw error }
            if response == .ready(true) { return true }
            try pass(100)
        }
        return false
    }

    mutating func erase(at node: Int) throws -> Bool {
        try maintain(.eraseArchive(through: nodes[node].engine.state.machine.lastPosition), at: node)
    }

    static func id(_ number: Int) -> JobID { JobID(high: 9, low: UInt64(number)) }

    mutating func post(_ number: Int, _ change: (inout NewJob) -> Void = { _ in }) throws {
        var job = NewJob(id: Self.id(number), name: "work", details: Array("{}".utf8))
        change(&job)
        try write(.post(board: "default", jobs: [job]))
    }

    /// Posts and consumes jobs. A result is a text that begins with the run and the job's number.
    mutating func finish(_ numbers: Range<Int>, run: String = "first", group: String? = nil, padding: Int = 0) throws {
        for number in numbers {
            try post(number) { $0.group = group }
            try consume(number, run: run, padding: padding)
        }
    }

    mutating func consume(_ number: Int, run: String = "first", padding: Int = 0) throws {
        try write(.claim(board: "default", job: Self.id(number), who: "w", leaseMilliseconds: nil))
        var random = SplitMix64(seed: UInt64(number))
        let result = Array("\"\(run) \(number) ".utf8) + (0..<padding).map { _ in UInt8(97 + random.below(26)) } + [34]
        try write(.consume(ClaimCredential(board: "default", job: Self.id(number), who: "w"), result: result, followUps: []))
    }

    /// What each running node answers for these jobs: the run, or the reason or code of its error.
    mutating func read(_ numbers: some Sequence<Int>) throws -> Set<String> {
        var answers: Set<String> = []
        for node in nodes.indices where !nodes[node].isDown {
            for number in numbers {
                switch try ask(node, .read(.job(board: "default", Self.id(number)), fresh: true)) {
                case .job(let job):
                    let words = String(decoding: job.result?.dropFirst() ?? [], as: UTF8.self).split(separator: " ")
                    try #require(words[1] == "\(number)")
                    answers.insert(String(words[0]))
                case .failed(let error): answers.insert(error.reason?.rawValue ?? error.code.rawValue)
                case let other: throw JobboardError(.unavailable, "\(other)")
                }
            }
        }
        return answers
    }

    /// Those of these jobs whose results are in a node's files, hidden or not.
    func stored(_ numbers: Range<Int>, at node: Int) throws -> [Int] {
        nodes[node].service.finished?.flush(isThorough: true)
        return try storedInFiles(numbers, at: node)
    }

    /// The same without those that wait in memory.
    func storedInFiles(_ numbers: Range<Int>, at node: Int) throws -> [Int] {
        let files = ArchiveFiles(
            on: nodes[node].files.copy(), cluster: BlockCodec.clusterTag("test"), options: Self.finishedFiles)
        try files.open()
        var bytes: [UInt8] = []
        for range in files.readable.ranges {
            var position = range.lowerBound
            while position < range.upperBound, let block = try files.block(at: position) {
                bytes = bytes + block.payload
                position = block.end
            }
        }
        let words = Set(bytes.split(separator: 32).map { String(decoding: $0, as: UTF8.self) })
        return numbers.filter { words.contains("\($0)") }
    }

    private static var finishedFiles: ArchiveOptions {
        var options = ArchiveOptions()
        options.kind = .finished
        return options
    }
}
