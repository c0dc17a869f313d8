import BoardRules
import Testing

@testable import WireFormat

struct FormatFiveCommandTests {
    private func encoded(_ command: Command, key: IdempotencyKey? = nil) throws -> [UInt8] {
        let calls = [SessionCommand(session: 1, sequence: 1, acknowledgedBelow: 1, key: key, command: command)]
        let bytes = CommandCodec.encode(calls)
        #expect(try bytes.withUnsafeBytes { try CommandCodec.decode($0, count: 1) } == calls)
        return bytes
    }

    @Test func `the names of a claim come last, under flag 5`() throws {
        var want = ClaimNext(board: "b", who: "w")
        want.names = ["x", "yz"]
        #expect(try encoded(.claimNext(want)) == [5, 0, 1, 1, 0, 0x20, 1, 98, 1, 119, 1, 2, 1, 120, 2, 121, 122])
    }

    @Test func `an automatic key differs only in flag 1`() throws {
        let command = Command.cancel(board: "b", job: JobID(high: 1, low: 2))
        let key = try #require(IdempotencyKey("auto-1", for: command))
        var plain = try encoded(command, key: key.unmarked)
        #expect(plain[1] == 0b01 && IdempotencyKey("order-1", for: command)?.isAutomatic == false)
        plain[1] = 0b11
        #expect(try encoded(command, key: key) == plain)
    }
}
