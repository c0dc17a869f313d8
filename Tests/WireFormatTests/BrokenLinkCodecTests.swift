import Primitives
import Testing
import WireFormat

struct BrokenLinkCodecTests {
    @Test func `broken links end a status, where older clients skip them`() throws {
        var status = GoldenSamples.status
        status.health = HealthStatus(sick: [.init(node: 2, sickness: .slowDisk)])
        let without = body(of: .status(status), number: 1)
        status.brokenLinks = [BrokenLink(from: 2, to: 3), BrokenLink(from: 5, to: 4)]
        let bytes = body(of: .status(status), number: 1)
        #expect(try bytes.withUnsafeBytes { try ClientCodec.decodeResponse($0) } == (1, .status(status)))
        #expect(Array(bytes[without.count...]) == [2, 2, 3, 5, 4])
        // The flag that announces them.
        #expect(zip(without, bytes).count { $0 != $1 } == 1)
    }
}
