import BoardRules
import Testing

@testable import WireFormat

struct MaxBytesCodecTests {
    private static func settings(maxBytes: Int?) -> BoardSettings {
        var settings = BoardSettings()
        settings.maxJobs = 3
        settings.maxBytes = maxBytes
        return settings
    }

    private static func status(maxBytes: Int?, suspended: UInt64) -> BoardStatus {
        var board = BoardsPage.Board(name: "b")
        board.flow.suspended = suspended
        let bytes = maxBytes == nil ? 0 : 5
        return BoardStatus(summary: board, pauses: [], settings: settings(maxBytes: maxBytes), countedBytes: bytes)
    }

    private func encoded(_ status: BoardStatus) -> [UInt8] {
        var writer = ByteWriter()
        writer.status(status)
        return writer.bytes
    }

    @Test func `max_bytes is flag 8 of the settings`() throws {
        let settings = Self.settings(maxBytes: 64)
        var writer = ByteWriter()
        writer.settings(settings)
        #expect(writer.bytes == [0xC0, 0x02, 0x06, 0x80, 0x01])
        let command = Command.configure(board: "b", settings, resets: true)
        let calls = [SessionCommand(session: 1, sequence: 1, acknowledgedBelow: 1, command: command)]
        let back = try CommandCodec.encode(calls).withUnsafeBytes { try CommandCodec.decode($0, count: 1) }
        #expect(back == calls)
    }

    @Test(arguments: [0, 2] as [UInt64])
    func `max_bytes comes after all that older clients read of a board`(suspended: UInt64) throws {
        let limited = Self.status(maxBytes: 7, suspended: suspended)
        let old = encoded(Self.status(maxBytes: nil, suspended: suspended))
        let zeroCounts = [UInt8](repeating: 0, count: suspended == 0 ? 5 : 0)
        let expected: [UInt8] = old + zeroCounts + [14, 10]
        #expect(encoded(limited) == expected)
        let back = try expected.withUnsafeBytes { bytes in
            var reader = ByteReader(bytes)
            return try reader.boardStatus()
        }
        #expect(back == limited && back.bytes == 5)
    }
}
