import Consensus
import DiskSimulation
import Testing
import WireFormat

@testable import BoardState
@testable import NodeEngine

/// A lone node with a cache of 20 KB, and jobs of 4 KB.
@Suite struct LargeDetailsTests {
    private let disk = SimulatedDisk()

    private func node(_ change: (inout EngineSettings) -> Void = { _ in }) throws -> LoneEngine {
        try LoneEngine(on: disk) { settings in
            settings.details.cacheBytes = 20_000
            settings.details.unwrittenBytes = 30_000
            settings.details.unreadBytes = 30_000
            change(&settings)
        }
    }

    private func details(_ number: Int) -> [UInt8] { Array("\"\(number)\(String(repeating: "x", count: 4000))\"".utf8) }

    private func post(_ number: Int, to node: inout LoneEngine, isLarge: Bool = true) throws -> JobboardError? {
        let job = NewJob(id: JobID(high: 1, low: UInt64(number)), name: "work", details: isLarge ? details(number) : [])
        try node.turn([node.write(.post(board: isLarge ? "default" : "small", jobs: [job]))])
        return refusal(in: try #require(node.takeReplies().first).response)
    }

    private func refusal(in response: Response) -> JobboardError? {
        switch response {
        case .failed(let error), .outcome(.refused(let error)): error
        default: nil
        }
    }

    private func claim(from node: inout LoneEngine, board: String = "default") throws -> [LoneEngine.Reply] {
        try node.turn([node.claim(board: board, wait: 0)])
        return node.takeReplies()
    }

    @Test func `a queue that is kept empty uses no file`() throws {
        var node = try node()
        for number in 0..<100 {
            #expect(try post(number, to: &node) == nil)
            let job = try #require(try claim(from: &node).first?.claimed?.first)
            #expect(job.details == details(number))
            try node.turn([
                node.write(.consume(ClaimCredential(board: "default", job: job.id, who: "w"), result: nil, followUps: []))
            ])
            _ = node.takeReplies()
        }
        #expect(!disk.names.contains { $0.hasPrefix("details") })
    }

    @Test func `while reads hang, claims of large jobs wait or are refused, and others go on`() throws {
        var node = try node()
        for number in 0..<40 { #expect(try post(number, to: &node) == nil) }
        node.stalledDetails = []
        let early = try (0..<20).flatMap { _ in try claim(from: &node) }
        #expect(early.count > 5 && early.allSatisfy(\.isOverloaded))
        #expect(try post(99, to: &node, isLarge: false) == nil && claim(from: &node, board: "small").first?.claimed?.count == 1)
        for _ in 0..<20 { try node.tick(1000) }
        #expect(node.takeReplies().isEmpty)
        try node.resumeDetails()
        #expect(node.takeReplies().compactMap(\.claimed?.first?.details) == (0..<20 - early.count).map(details))
    }

    @Test func `while writes hang, large posts are refused before they fill the memory`() throws {
        var node = try node()
        node.stalledDetails = []
        let refusals = try (0..<30).compactMap { try post($0, to: &node) }
        #expect(refusals.count > 10 && refusals.allSatisfy { $0.code == .overloaded })
        #expect(try post(99, to: &node, isLarge: false) == nil)
        try node.resumeDetails()
        #expect(try post(50, to: &node) == nil)
    }

    @Test(arguments: [true, false])
    func `large details count against the memory only if the settings say so`(countAsMemory: Bool) throws {
        var node = try node {
            $0.replica.memoryBytes = 200_000
            $0.details.countAsMemory = countAsMemory
        }
        let refusal = try (0..<100).compactMap { try post($0, to: &node) }.first
        #expect(countAsMemory ? refusal?.code == .readOnly && refusal?.message.contains("backlog_bytes") == true : refusal == nil)
    }

    @Test func `the limit on large details refuses no small job`() throws {
        var node = try node { $0.details.limit = 400_000 }
        let refusals = try (0..<120).compactMap { try post($0, to: &node) }
        #expect(refusals.first?.code == .readOnly && (20...35).contains(refusals.count) && node.engine.status.isReadOnly)
        #expect(try post(999, to: &node, isLarge: false) == nil)
    }
}
