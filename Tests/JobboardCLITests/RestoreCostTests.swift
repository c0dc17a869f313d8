import BoardRules
import EventLog
import Testing

@testable import JobboardCLI
@testable import NodeStorage

@Suite struct RestoreCostTests {
    /// The old cluster kept 1 GiB.
    private static func warnings(bytes: UInt64, _ change: (inout RestoredArchive.Part) -> Void = { _ in }) -> [String] {
        var restored = RestoredArchive.Part(first: 1, missing: 0)
        var plan = ArchivePlan()
        plan.limits = [.init(node: 1, bytes: 1 << 30, age: 1)]
        change(&restored)
        return RestoreCost.warnings(
            for: restored, .finished, plan: plan, options: bytes > 0 ? ArchiveOptions(maxBytes: bytes) : nil)
    }

    @Test func `limits that cost nothing, or no more than the old ones, are not mentioned`() {
        #expect(Self.warnings(bytes: 1 << 20).isEmpty)
        #expect(Self.warnings(bytes: 1 << 30) { $0.tooLarge = RangeSet(1..<50) }.isEmpty)
        #expect(RestoreCost.warnings(for: .init(first: 1, missing: 0), .finished, plan: nil, options: nil).isEmpty)
    }

    @Test func `a limit that drops jobs is named with their positions`() {
        #expect(
            Self.warnings(bytes: 1 << 20) { $0.tooLarge = RangeSet(1..<50) } == [
                "this node drops the finished jobs of positions 1 to 49, since its finished_bytes is too small; to keep them, "
                    + "restore again with finished_bytes of 1073741824, as in the old cluster"
            ])
        #expect(Self.warnings(bytes: 0).joined().hasPrefix("this node drops all finished jobs, since its finished_bytes is 0"))
        let old = Self.warnings(bytes: 1 << 30) { $0.tooOld = RangeSet(1..<9) }
        #expect(old.joined().contains("positions 1 to 8, since they are older than its journal_days"))
    }
}
