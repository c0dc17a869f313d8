import BoardRules
import Primitives
import Testing

@Suite struct MixerTests {
    @Test func `jobs that are hashed together get the hashes that they get alone`() {
        var random = SplitMix64(seed: 1)
        for count in 0..<200 {
            let jobs = (0..<count % 8).map { index in
                let details = (0..<random.next() % 70).map { _ in UInt8(truncatingIfNeeded: random.next()) }
                return NewJob(id: JobID(high: 1, low: 1), name: "job \(index)", details: details, priority: .normal)
            }
            #expect(NewJob.contents(of: jobs, on: "b") == jobs.map { $0.content(on: "b") })
        }
    }

    @Test func `a digest has the values of two separate mixers`() {
        for count in 0..<40 {
            let bytes = (0..<count).map { UInt8($0 * 5) }
            var first = Mixer()
            var second = Mixer()
            second.combine(1 as UInt64)
            first.combine(bytes)
            second.combine(bytes)
            #expect(ContentDigest(of: bytes) == ContentDigest(high: first.value, low: second.value))
        }
    }
}
