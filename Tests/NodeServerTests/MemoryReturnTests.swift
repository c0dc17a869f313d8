import Testing

@testable import NodeServer

@Suite struct MemoryReturnTests {
    /// The seconds in which memory is returned, for a state with these sizes in MiB that then stays as it is for a minute.
    private func returns(_ sizes: [Int], heldUntil: Int = 0) -> [Int] {
        var memory = MemoryReturn()
        for _ in 0..<10 { _ = memory.isDue(stateBytes: 0, isSnapshotting: false) }
        let all = sizes + Array(repeating: sizes[sizes.count - 1], count: 60)
        return all.indices.filter { memory.isDue(stateBytes: all[$0] << 20, isSnapshotting: $0 < heldUntil) }
    }

    @Test func `a state that grows or varies a little returns nothing`() {
        #expect(returns([10, 500, 1000, 990, 1000, 985]).isEmpty)
    }

    @Test func `a drained backlog is returned in steps, and the rest once it is quiet`() {
        #expect(returns([500, 400, 300, 200, 100, 50]) == [2, 4, 10])
        #expect(returns([40, 20]) == [6])
    }

    @Test func `it waits for a snapshot that holds the old state`() {
        #expect(returns([500, 0], heldUntil: 20) == [20, 26])
    }

    @Test func `what a replay has left is returned once`() {
        var memory = MemoryReturn()
        #expect((0..<60).count { _ in memory.isDue(stateBytes: 0, isSnapshotting: false) } == 1)
    }
}
