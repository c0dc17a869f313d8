import BoardRules
import Primitives
import Testing
import WireFormat

struct JSONWriterValueTests {
    @Test func `numbers, uuids and times have the same text as their descriptions`() {
        var random = SplitMix64(seed: 1)
        let last = BoardLimits.lastMoment.milliseconds
        let edges: [Int64] = [.min, -1, 0, -1, 86_399_999, 86_400_000, last, last + 1, last, .max]
        let usual = (0..<100).map { _ in 1_800_000_000_000 + Int64(random.below(200_000_000)) }
        var writer = JSONWriter()
        var expected: [String] = []
        for value in edges + usual {
            let id = JobID(high: random.next(), low: random.next())
            let time = JobTimestamp(milliseconds: value)
            writer.number(value)
            writer.number(UInt64(bitPattern: value))
            writer.uuid(id)
            writer.time(time)
            expected += ["\(value)", "\(UInt64(bitPattern: value))", "\"\(id)\"", "\"\(time.rfc3339)\""]
        }
        #expect(writer.text == expected.joined(separator: ","))
    }
}
