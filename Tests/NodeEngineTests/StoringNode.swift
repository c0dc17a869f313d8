import BoardState
import Consensus
import DiskSimulation
import EventLog
import NodeStorage
import Testing
import WireFormat

@testable import NodeEngine

/// An engine that has two complete jobs in memory, and the others on its disk.
struct StoringNode {
    private let log: SimulatedDisk
    private let files: SimulatedDisk
    let service: ArchiveService
    let store: StoredJobs
    var node: LoneEngine

    init(
        log: SimulatedDisk = SimulatedDisk(), files: SimulatedDisk = SimulatedDisk(), maxBytes: UInt64 = 1 << 20,
        format: DataFormat = .newest
    ) throws {
        let finished = ArchiveOptions(maxBytes: maxBytes)
        let service = try ArchiveService(on: files, cluster: "test", options: ArchiveOptions(), finished: finished)
        self.log = log
        self.files = files
        self.service = service
        store = try #require(service.finished)
        let isNew = try log.list().isEmpty
        // After a restart it only reads: its session would repeat the numbers of its requests.
        var node = try LoneEngine(
            on: log, archive: service,
            {
                $0.limits.completedJobs = 2
                $0.newestFormat = format
            }, leads: isNew)
        try node.lead()
        if !isNew { try node.turn([.connectionOpened(1)]) }
        self.node = node
    }

    static func id(_ number: Int) -> JobID { JobID(high: 9, low: UInt64(number)) }
    static func job(_ number: Int) -> NewJob { NewJob(id: id(number), name: "work", details: Array("[\(number)]".utf8)) }

    private mutating func answer(_ input: EngineInput) throws -> Response {
        try node.turn([input])
        let replies = node.takeReplies()
        let reply = replies.first { $0.client == input.client }
        return try #require(reply).response
    }

    mutating func ask(_ request: Request) throws -> Response {
        let input = node.request(1, request)
        return try answer(input)
    }

    /// Throws a refusal.
    @discardableResult mutating func write(_ command: Command) throws -> Outcome {
        let input = node.write(command)
        let response = try answer(input)
        let outcome = try #require(response.commandOutcome)
        if case .refused(let error) = outcome { throw error }
        return outcome
    }

    mutating func configure(_ change: (inout BoardSettings) -> Void) throws {
        var settings = BoardSettings()
        change(&settings)
        try write(.configure(board: "default", settings, resets: true))
        try node.tick()
    }

    /// Posts and consumes jobs, twenty to a block. A job's result is its number, and then a text of this length.
    mutating func finish(_ numbers: Range<Int>, group: String? = nil, padding: Int = 0) throws {
        for start in stride(from: numbers.lowerBound, to: numbers.upperBound, by: 20) {
            let block = start..<min(start + 20, numbers.upperBound)
            var jobs = block.map { Self.job($0) }
            for index in jobs.indices { jobs[index].group = group }
            try write(.post(board: "default", jobs: jobs))
            try write(.claimNext(ClaimNext(board: "default", who: "w", count: UInt32(block.count))))
            var inputs: [EngineInput] = []
            for number in block {
                let claim = ClaimCredential(board: "default", job: Self.id(number), who: "w")
                inputs.append(node.write(.consume(claim, result: Self.result(number, padding: padding), followUps: [])))
            }
            try node.turn(inputs)
            try node.tick()
            store.flush()
        }
    }

    static func result(_ number: Int, padding: Int = 0) -> [UInt8] {
        // Letters that don't compress.
        var random = SplitMix64(seed: UInt64(number))
        let noise = (0..<min(padding, 1000)).map { _ in UInt8(97 + random.below(26)) }
        return Array("[\(number),\"".utf8) + noise + repeatElement(120, count: padding - noise.count) + "\"]".utf8
    }

    mutating func read(_ number: Int) throws -> Response { try ask(.read(.job(board: "default", Self.id(number)), fresh: true)) }

    /// Those of these jobs that are not served.
    mutating func missing(_ numbers: Range<Int>) throws -> [Int] {
        var missing: [Int] = []
        for number in numbers {
            let response = try read(number)
            guard case .job(let job) = response else {
                #expect(response.failure?.code == .notFound)
                missing.append(number)
                continue
            }
            #expect(job.id == Self.id(number) && job.state == .complete && job.result?.starts(with: "[\(number),".utf8) == true)
        }
        return missing
    }

    /// Throws the error of any page.
    mutating func parents(of number: Int) throws -> [Job] {
        var jobs: [Job] = []
        var cursor: String? = ""
        while let from = cursor {
            let response = try ask(
                .read(.flow(board: "default", .parents(Self.id(number), from: from, limit: 1000)), fresh: true))
            guard case .flow(.related(let page)) = response else {
                throw response.failure ?? JobboardError(.unavailable, "no page")
            }
            try #require(!page.jobs.isEmpty)
            jobs += page.jobs
            cursor = page.cursor
        }
        return jobs
    }

    /// The files of jobs, or their indexes, the oldest first.
    func names(indexes: Bool = false) throws -> [String] {
        try files.list().filter { $0.hasPrefix("finished-") && $0.hasPrefix("finished-index-") == indexes }.sorted()
    }

    func damage(_ name: String) { files.flipBit(0, ofByte: UInt64((files.contents(name)?.count ?? 0) / 2), in: name) }

    func restarted() throws -> StoringNode {
        files.kill()
        return try StoringNode(log: log.copy(), files: files)
    }

    /// Asks the files alone, as a new process finds them. Returns the jobs that they lack.
    func reopened(lacking numbers: Range<Int>) throws -> (missing: [Int], reach: FinishedReach) {
        files.kill()
        let finished = ArchiveOptions(maxBytes: 1 << 20)
        let service = try ArchiveService(on: files, cluster: "test", options: ArchiveOptions(), finished: finished)
        let missing = numbers.filter { number in
            let search = FinishedSearch(board: "default", keys: [.job(JobExtras.Dependency(id: Self.id(number)))])
            var before = UInt64.max
            while before > 1,
                case .finished(let found, let rest, _) = service.answer(
                    .finished(search, SearchRange(1..<before, skipsHoles: true)))
            {
                if found[0] != nil { return false }
                before = rest
            }
            return true
        }
        return (missing, service.finished?.reach ?? FinishedReach())
    }
}

extension Response {
    var failure: JobboardError? { if case .failed(let error) = self { error } else { nil } }
}
