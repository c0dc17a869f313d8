import BoardRules
import NodeEngine
import Testing

@Suite struct SnapshotSizeTests {
    @Test func `a state that is larger than the node can hold is refused before its end has arrived`() throws {
        var service = SnapshotService(limits: BoardLimits())
        let open = Command.openSession(SessionKey(high: 1, low: 1), ttlMilliseconds: 60_000)
        _ = service.apply([SessionCommand(session: 0, sequence: 0, acknowledgedBelow: 0, command: open)], at: 1000)
        let bytes = Array(service.bytes.dropLast())
        func read(largest: UInt64) throws {
            var decoder = SnapshotDecoder(limits: BoardLimits(), rememberedEvents: 1, largest: largest)
            try decoder.take(bytes)
        }
        try read(largest: 1 << 30)
        let error = #expect(throws: SnapshotError.self) { try read(largest: 10) }
        #expect(error?.description.hasSuffix("exceed this node's limit of 10 bytes") == true)
    }
}
