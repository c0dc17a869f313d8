import Consensus
import DiskSimulation
import TestSupport
import Testing

@testable import Simulation

@Suite struct ExhaustiveSearchTests {
    static func bounds(_ change: (inout SearchBounds) -> Void) -> SearchBounds {
        var bounds = SearchBounds()
        bounds.proposals = 0
        bounds.crashes = 0
        bounds.timeouts = 1
        bounds.messages = 3
        change(&bounds)
        return bounds
    }

    @Test(
        .proof,
        arguments: [
            (
                "an election",
                bounds {
                    $0.terms = 1
                    $0.messages = 2
                }, 1
            ),
            (
                "a crash at any point of a write",
                bounds {
                    $0.start = .led
                    $0.proposals = 1
                    $0.crashes = 1
                    $0.timeouts = 0
                },
                2
            ),
            (
                "a leader crashes",
                bounds {
                    $0.start = .led
                    $0.proposals = 1
                    $0.crashes = 1
                    $0.messages = 1
                }, 3
            ),
            (
                "a read while a leader is deposed",
                bounds {
                    $0.start = .led
                    $0.reads = 1
                    $0.timeouts = 2
                    $0.messages = 1
                }, 2
            ),
        ])
    func `every world in small bounds is good`(what: String, bounds: SearchBounds, committed: Int) throws {
        var search = ExhaustiveSearch(bounds)
        let report = try search.run()
        #expect(report.isExhausted && report.led > 0 && report.longestCommitted >= committed, "\(report)")
        #expect(
            (report.lossyCrashes > 0) == (bounds.crashes > 0) && (report.confirmedReads > 0) == (bounds.reads > 0), "\(report)")
    }

    /// A node that lost its vote and the end of its log continues after hearing from all peers, and votes only in much later
    /// terms.
    @Test(.proof) func `who has lost something breaks nothing`() throws {
        var search = ExhaustiveSearch(Self.loss)
        let report = try search.run()
        #expect(report.isExhausted && report.returns > 0 && report.led > 0 && report.longestCommitted == 3, "\(report)")
    }

    private static let loss = bounds {
        $0.start = .led
        $0.losses = 1
        $0.terms = 6
        $0.timeouts = 2
        $0.messages = 1
    }

    @Test(.proof) func `the word of one is not enough`() throws {
        // Without skipping terms, fewer elections suffice to show the problem. With so few, nothing breaks if all peers are
        // heard.
        var weakened = Self.loss
        weakened.skipsNoTerms = true
        weakened.proposals = 1
        weakened.timeouts = 1
        var strict = ExhaustiveSearch(weakened)
        #expect(try strict.run().isExhausted)
        weakened.learnsFromOne = true
        var search = ExhaustiveSearch(weakened)
        let failure = try #require(throws: SearchFailure.self) { try search.run() }
        #expect(failure.path.contains { $0.contains("is being repaired") }, "\(failure)")
    }

    /// It may have elected a leader in the newest term that its peers report, and must not elect another one there.
    @Test(.proof) func `a node that lost its vote must abstain where it may have voted`() throws {
        var weakened = Self.loss
        weakened.votesAgain = true
        weakened.start = .empty
        var search = ExhaustiveSearch(weakened)
        let failure = try #require(throws: SearchFailure.self) { try search.run() }
        #expect(failure.path.contains { $0.contains("is being repaired") }, "\(failure)")
    }

    /// A client sends one payload twice. Once it was told that the payload has no effect, the payload is never committed.
    @Test(.proof) func `a late copy of what was refused is never carried out`() throws {
        var search = ExhaustiveSearch(try #require(SearchBounds.named["late-copies"]))
        let report = try search.run()
        #expect(report.isExhausted && report.refused > 0 && report.twiceLed > 0 && report.longestCommitted >= 3, "\(report)")
    }

    @Test(.proof, arguments: ["takesAnyTerm", "remembersNothing", "answersTooSoon", "turnsBack"])
    func `each rule about late copies is needed`(rule: String) throws {
        let weakness: WritableKeyPath<SearchBounds, Bool> =
            switch rule {
            case "takesAnyTerm": \.takesAnyTerm
            case "remembersNothing": \.remembersNothing
            case "answersTooSoon": \.answersTooSoon
            default: \.turnsBack
            }
        var bounds = try #require(SearchBounds.named["late-copies"])
        bounds[keyPath: weakness] = true
        // A follower gets the copy and accepts it once it leads.
        bounds.asksFollowers = rule == "takesAnyTerm"
        var search = ExhaustiveSearch(bounds)
        let failure = try #require(throws: SearchFailure.self) { try search.run() }
        #expect(failure.violation.contains("told that it has no effect"), "\(failure)")
    }

    /// Raft paper, section 5.4.2. `Scripts/mutants` shows that the search finds the bug that figure 8 describes.
    @Test(.proof) func `around figure8 every world is good`() throws {
        var bounds = try #require(SearchBounds.named["figure-8"])
        bounds.timeouts = 1
        var search = ExhaustiveSearch(bounds)
        let report = try search.run()
        #expect(report.isExhausted && report.led == report.states && report.longestCommitted == 2, "\(report)")
        let start = try SearchWorld.start(bounds)
        #expect(start.replicas.map { $0.log.term(at: 1) } == [1, 2, nil] && start.replicas[0].term == 3)
        #expect(start.flights.count == 1 && start.record.committed.isEmpty)
    }

    @Test func `a search is the same every time`() throws {
        let bounds = Self.bounds {
            $0.depth = 6
            $0.timeouts = 2
            $0.crashes = 1
        }
        var first = ExhaustiveSearch(bounds)
        var second = ExhaustiveSearch(bounds)
        let report = try first.run()
        #expect(try report == second.run() && !report.isExhausted && report.depth == 6)
    }

    @Test func `a promise that the disk does not back is found on the shortest path`() throws {
        var search = ExhaustiveSearch(Self.bounds { $0.diskLies = true })
        let failure = try #require(throws: SearchFailure.self) { try search.run() }
        #expect(failure.violation.contains("is not on its disk"))
        #expect(failure.path.count == 6 && failure.path[0] == "node 1 times out", "\(failure)")
    }

    @Test(.proof) func `a disk that lies makes a node vote twice`() throws {
        let weakened = Self.bounds {
            $0.diskLies = true
            $0.checksPromises = false
            $0.crashes = 1
            $0.timeouts = 2
            $0.terms = 1
            $0.messages = 1
        }
        var search = ExhaustiveSearch(weakened)
        let failure = try #require(throws: SearchFailure.self) { try search.run() }
        #expect(failure.violation.contains("voted for") && failure.path.contains { $0.contains("crashes") }, "\(failure)")
    }

    @Test(.proof) func `a disk that lies loses what was committed`() throws {
        let weakened = Self.bounds {
            $0.start = .led
            $0.diskLies = true
            $0.checksPromises = false
            $0.proposals = 1
            $0.crashes = 1
            $0.messages = 1
        }
        var search = ExhaustiveSearch(weakened)
        let failure = try #require(throws: SearchFailure.self) { try search.run() }
        #expect(failure.path.contains { $0.contains("crashes") }, "\(failure)")
    }

    @Test func `worlds that differ by names alone are one`() throws {
        let fresh = SearchWorld(bounds: Self.bounds { $0.terms = 2 })
        var prints: Set<CanonicalHash> = []
        for node in 0..<3 as Range<UInt8> {
            var world = fresh
            try world.take(.timeOut(node))
            // Deliver the message to the next node in a circle, so that the three worlds differ only in names.
            let offset = try #require(world.flights.firstIndex { $0.to == (Int(node) + 1) % 3 })
            try world.take(.deliver(UInt8(offset)))
            prints.insert(world.fingerprint())
        }
        #expect(prints.count == 1)
        var other = fresh
        try other.take(.timeOut(0))
        #expect(!prints.contains(other.fingerprint()))
    }

    /// If the hash left out something relevant, two different worlds would count as one, and the search would skip states. So
    /// worlds with equal hashes must have the same successors.
    @Test(arguments: [
        bounds {
            $0.start = .led
            $0.reads = 1
            $0.beats = 1
            $0.cuts = 1
            $0.proposals = 1
        },
        bounds {
            $0.crashes = 1
            $0.timeouts = 2
            $0.repeats = 1
        },
    ])
    func `worlds that are held to be one have the same future`(bounds: SearchBounds) throws {
        func future(_ world: SearchWorld) throws -> Set<CanonicalHash> {
            Set(
                try world.moves().map { move in
                    var next = world
                    try next.take(move)
                    return next.fingerprint()
                })
        }
        var random = SplitMix64(seed: 5)
        var seen: [CanonicalHash: Set<CanonicalHash>] = [:]
        var compared = 0
        for _ in 0..<60 {
            var world = try SearchWorld.start(bounds)
            for _ in 0..<12 {
                let moves = world.moves()
                guard !moves.isEmpty else { break }
                try world.take(moves[Int(random.below(UInt64(moves.count)))])
                let print = world.fingerprint()
                let next = try future(world)
                if let known = seen[print] {
                    compared += 1
                    try #require(known == next)
                }
                seen[print] = next
            }
        }
        #expect(compared > 50, "too few worlds were reached twice: \(compared)")
    }
}

/// Tests the invariant checks themselves on worlds that violate them.
@Suite struct ExhaustiveSearchInvariantTests {
    static func entry(term: Term, index: LogIndex, parent: Digest = .zero, digest: UInt64) -> Entry {
        Entry(
            kind: .commands, term: term, index: index, time: 0, firstCommand: index - 1, commandCount: 1, parent: parent,
            digest: Digest(high: 1, low: digest), block: [0])
    }

    static func log(_ entries: [Entry]) -> ReplicaLog {
        ReplicaLog(summaries: entries.map(\.summary), tail: entries)
    }

    static let disk: SearchDisk = {
        var disk = SearchDisk()
        disk.order(
            LogWrite(number: 1, hardState: nil, truncateFrom: nil, entries: [entry(term: 1, index: 1, digest: 7)], commit: 0))
        _ = disk.complete(1, lying: false)
        return disk
    }()

    @Test func `two leaders or two votes in a term are seen`() throws {
        var record = SearchRecord()
        try record.lead(0, term: 2)
        try record.lead(0, term: 2)
        #expect(throws: Violation.self) { try record.lead(1, term: 2) }
        // A leader has voted for itself.
        #expect(throws: Violation.self) { try record.vote(of: 0, for: 2, term: 2) }
        try record.vote(of: 1, for: 2, term: 3)
        #expect(throws: Violation.self) { try record.vote(of: 1, for: 0, term: 3) }
    }

    @Test func `logs that differ at one index and term are seen`() throws {
        let log = Self.log([Self.entry(term: 1, index: 1, digest: 7)])
        try SearchWorld.checkMatching(log, log, 0, 1)
        try SearchWorld.checkMatching(log, Self.log([Self.entry(term: 2, index: 1, digest: 8)]), 0, 1)
        let other = Self.log([Self.entry(term: 1, index: 1, digest: 8)])
        #expect(throws: Violation.self) { try SearchWorld.checkMatching(log, other, 0, 1) }
    }

    @Test func `a commit without a majority or with other content is seen`() throws {
        var record = SearchRecord()
        let log = Self.log([Self.entry(term: 1, index: 1, digest: 7)])
        #expect(throws: Violation.self) {
            try record.commit(log, through: 1, term: 1, node: 0, disks: [Self.disk, SearchDisk(), SearchDisk()])
        }
        try record.commit(log, through: 1, term: 1, node: 0, disks: [Self.disk, SearchDisk(), Self.disk])
        let other = Self.log([Self.entry(term: 2, index: 1, digest: 8)])
        #expect(throws: Violation.self) { try record.commit(other, through: 1, term: 2, node: 1, disks: nil) }
    }

    @Test func `a read that misses what was committed or is answered twice is seen`() throws {
        var record = SearchRecord()
        let log = Self.log([Self.entry(term: 1, index: 1, digest: 7)])
        let early = record.ask(at: 0)
        try record.commit(log, through: 1, term: 1, node: 0, disks: nil)
        let late = record.ask(at: 1)
        try record.confirm(early, at: 0)
        #expect(throws: Violation.self) { try record.confirm(early, at: 1) }
        #expect(throws: Violation.self) { try record.confirm(late, at: 0) }
    }

    @Test func `a leader without a committed entry is seen`() throws {
        var bounds = SearchBounds()
        bounds.start = .led
        var world = try SearchWorld.start(bounds)
        try world.check()
        world.record = SearchRecord()
        let other = Self.log([Self.entry(term: 1, index: 1, digest: 8)])
        try world.record.commit(other, through: 1, term: 2, node: 1, disks: nil)
        try world.check()  // Committed in a later term than the leader's: an old leader need not have it.
        world.record = SearchRecord()
        try world.record.commit(other, through: 1, term: 1, node: 1, disks: nil)
        #expect(throws: Violation.self) { try world.check() }
    }

    @Test func `a promise without a disk behind it is seen`() throws {
        var bounds = SearchBounds()
        bounds.start = .led
        var world = try SearchWorld.start(bounds)
        let promises: [Message] = [
            .appendEntriesReply(AppendEntriesReply(term: 1, result: .durable(1))),
            .heartbeatReply(HeartbeatReply(term: 1, round: 1, durable: 1, wall: 0)),
        ]
        for promise in promises { try world.checkPromise(SearchWorld.Flight(from: 1, to: 0, message: promise)) }
        let vote = SearchWorld.Flight(
            from: 1, to: 2, message: .requestVoteReply(RequestVoteReply(term: 1, granted: true, wall: 0)))
        #expect(throws: Violation.self) { try world.checkPromise(vote) }
        world.disks[1] = SearchDisk()
        for promise in promises {
            #expect(throws: Violation.self) { try world.checkPromise(SearchWorld.Flight(from: 1, to: 0, message: promise)) }
        }
    }
}
