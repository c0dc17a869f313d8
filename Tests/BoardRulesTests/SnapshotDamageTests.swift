import NodeEngine
import Primitives
import TestSupport
import Testing

@testable import BoardRules
@testable import BoardState

/// Snapshots come from disks and peers. Any bytes must lead to a valid state or to an error.
@Suite struct SnapshotDamageTests {
    private static func sample(_ seed: UInt64, blocks: Int, format: DataFormat = .newest) throws -> [UInt8] {
        var maker = BlockMaker(seed: seed)
        var fixture = SnapshotService(format: format, rememberedEvents: 10)
        for _ in 0..<blocks { maker.took(fixture.apply(try maker.block(for: fixture.state.machine), at: maker.time).outcomes) }
        return fixture.bytes
    }

    @Test(arguments: DataFormat.all) func `every truncation is refused, and every byte too many`(format: DataFormat) throws {
        let bytes = try Self.sample(51, blocks: 20, format: format)
        for length in 0..<bytes.count {
            #expect(throws: SnapshotError.self) { try SnapshotService.read(Array(bytes.prefix(length))) }
        }
        #expect(throws: SnapshotError.self) { try SnapshotService.read(bytes + [0]) }
        var decoder = SnapshotDecoder(limits: RandomCommandTests.limits, rememberedEvents: 10)
        try decoder.take(bytes)
        #expect(throws: SnapshotError.self) { try decoder.take([0]) }
    }

    /// The hash at the end covers everything except the events. So a damaged snapshot that is accepted has at most a different
    /// event.
    @Test(arguments: DataFormat.all) func `every changed byte is refused, or leaves a state in order`(format: DataFormat) throws {
        let bytes = try Self.sample(52, blocks: 20, format: format)
        let fingerprint = try Fingerprint.of(SnapshotService.read(bytes).machine)
        var refused = 0
        for offset in bytes.indices {
            for change in [1, 0x80, 0xff] as [UInt8] {
                var broken = bytes
                broken[offset] ^= change
                do {
                    let state = try SnapshotService.read(broken)
                    #expect(Fingerprint.of(state.machine) == fingerprint, "byte \(offset)")
                    InvariantChecker(state.machine).checkOrStop()
                } catch is SnapshotError {
                    refused += 1
                }
            }
        }
        #expect(refused > 2 * bytes.count)
    }

    @Test(arguments: DataFormat.all, [53, 54] as [UInt64])
    func `many changed bytes never stop the program`(format: DataFormat, seed: UInt64) throws {
        let bytes = try Self.sample(seed, blocks: 60, format: format)
        var dice = SeededRandom(seed: seed)
        for _ in 0..<(runsProofs ? 1500 : 150) {
            var broken = bytes
            // Change only a few bytes, so that some changes are found late. Small numbers are likely to be valid tags, flags and
            // lengths.
            for _ in 0...dice.below(2) {
                broken[dice.below(broken.count)] = dice.chance(50) ? UInt8(dice.below(8)) : UInt8(dice.below(256))
            }
            if let state = try? SnapshotService.read(broken) { InvariantChecker(state.machine).checkOrStop() }
        }
    }

    /// If the same state came of them, the totals and the hash would not notice.
    @Test(arguments: DataFormat.all, (runsProofs ? 60 : 66)..<68 as Range<UInt64>)
    func `records in another order are refused`(format: DataFormat, seed: UInt64) throws {
        let bytes = try Self.sample(seed, blocks: 150, format: format)
        var records = [bytes.prefix(8)]
        var rest = bytes.dropFirst(8)
        while !rest.isEmpty {
            records.append(rest.prefix(4 + rest.prefix(4).reversed().reduce(0) { $0 << 8 | Int($1) }))
            rest = rest.dropFirst(records[records.count - 1].count)
        }
        for first in records.indices.dropLast() where records[first] != records[first + 1] {
            var swapped = records
            swapped.swapAt(first, first + 1)
            #expect(throws: SnapshotError.self, "record \(first)") { try SnapshotService.read(Array(swapped.joined())) }
        }
    }

    @Test func `another version is named`() throws {
        var bytes = try Self.sample(55, blocks: 1)
        bytes[4] = 9
        #expect(throws: SnapshotError("the snapshot has format 9, which this version does not know")) {
            try SnapshotService.read(bytes)
        }
        #expect(throws: SnapshotError("not a snapshot")) { try SnapshotService.read([7] + bytes) }
    }

    @Test func `a decoder that refused goes on refusing`() throws {
        let bytes = try Self.sample(56, blocks: 5)
        var decoder = SnapshotDecoder(limits: RandomCommandTests.limits, rememberedEvents: 10)
        #expect(throws: SnapshotError.self) { try decoder.take([UInt8](repeating: 1, count: 8)) }
        #expect(throws: SnapshotError.self) { try decoder.take(bytes) }
        #expect(throws: SnapshotError.self) { _ = try decoder.finish() }
    }

    /// Saves a machine with two claimed jobs and an unclaimed one, and restores it with one part changed.
    @Test func `parts that no machine comes apart into are refused`() throws {
        var fixture = BoardFixture()
        fixture.post(newJob(1) { $0.key = "k1" }, newJob(2) { $0.key = "k2" }, newJob(3) { $0.delayMilliseconds = 50 })
        _ = fixture.next(2)
        func rebuild(_ change: (inout [SavedJob]) -> Void) throws -> UInt64 {
            try fixture.rebuilt(picking: { if case .job(let job) = $0 { job } else { nil } }, as: SavedPart.job, change)
        }
        #expect(try rebuild { _ in } == Fingerprint.of(fixture.machine))
        let changes: [(inout [SavedJob]) -> Void] = [
            { $0[1].job.fence = $0[0].job.fence }, { $0[1].job.fence = 99 }, { $0[1].job.fence = nil },
            { $0[0].job.leaseUntil = nil }, { $0[0].job.owner = nil }, { $0[0].job.state = .unclaimed },
            { $0[0].job.state = .complete }, { $0[0].job.state = .trashed }, { $0[0].isReady = true },
            { $0[1].job.changeRare { $0.key = "k1" } }, { $0[2].job.changeRare { $0.notBefore = nil } },
            { $0[0].expiryArmed = true }, { $0[0].board = 1 }, { $0.swapAt(0, 1) }, { $0.append($0[2]) },
            { $0[2].job.lastModified = JobTimestamp(milliseconds: .max) },
            { $0[0].job.leaseUntil = JobTimestamp(milliseconds: .max) },
            { $0[0].job.owner = String(repeating: "w", count: 256) }, { $0[2].job.state = .claimed },
            { $0[2].job.fence = 1 }, { $0[2].job.leaseUntil = $0[0].job.leaseUntil },
        ]
        for (number, change) in changes.enumerated() {
            #expect(throws: BrokenInvariant.self, "change \(number)") { _ = try rebuild(change) }
        }
        // With another priority, the job is in order although it has the position of the first one.
        #expect(throws: BrokenInvariant("two jobs have position 1")) {
            _ = try rebuild { jobs in
                let old = jobs[2].job
                jobs[2].job = Job(
                    id: old.id, board: old.board, name: old.name, details: old.details, priority: .low, createdOn: old.createdOn,
                    position: 1, lastModified: old.lastModified, rare: old.rare)
            }
        }
    }
}
