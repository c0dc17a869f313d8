import BoardRules
import Testing

@testable import JobboardLab

struct ChaosBodiesTests {
    private let jobs = (1...20_000).map { JobID(high: 0, low: UInt64($0)) }

    @Test(arguments: [(UInt16(3), 256 << 10), (UInt16(4), 1 << 20)])
    func `most bodies are small, and the largest have the limit of the format`(format: UInt16, limit: Int) throws {
        let bodies = ChaosBodies(format: format)
        let sizes = jobs.map { bodies.sizes(of: $0, on: ChaosWorker.board) }
        for each in [sizes.map(\.details), sizes.map(\.result)] {
            #expect(each.max() == limit)
            #expect(each.filter { $0 < 4096 }.count > 19_600)
        }
        let largest = try #require(jobs.first { bodies.sizes(of: $0, on: ChaosWorker.board).result == limit })
        #expect(bodies.result(of: largest, on: ChaosWorker.board).count == limit)
        #expect(jobs.allSatisfy { bodies.isLarge($0, on: ChaosBursts.board) })
    }
}
