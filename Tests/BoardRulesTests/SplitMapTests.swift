import Testing

@testable import BoardRules
@testable import BoardState

@Suite struct SplitMapTests {
    private struct Key: Hashable {
        var board: Int32
        var id: JobID
    }

    /// Few ids and many steps, so that all of them are added and removed often. Most of them share tables.
    @Test func `it holds what a dictionary holds`() {
        var random = SeededRandom(seed: 7)
        // Some ids are on two boards.
        let ids = (0..<5000).map { _ in JobID(high: random.next(), low: random.next()) }
        let keys = ids.map { Key(board: 1, id: $0) } + ids.prefix(1000).map { Key(board: 2, id: $0) }
        var map = SplitMap()
        var model: [Key: Int32] = [:]
        var countsAgree = true
        for step in 0..<200_000 {
            // The map fills up, becomes nearly empty, and fills up again.
            let adds = random.below(10) < (step / 40_000 % 2 == 0 ? 8 : 2)
            let key = keys[random.below(keys.count)]
            let slot: Int32? = adds ? Int32(random.below(1000)) : nil
            map[key.board, key.id] = slot
            model[key] = slot
            if step % 20_000 == 0 { #expect(keys.allSatisfy { map[$0.board, $0.id] == model[$0] }) }
            countsAgree = countsAgree && map.count == model.count
        }
        #expect(keys.allSatisfy { map[$0.board, $0.id] == model[$0] } && countsAgree)
    }

    @Test func `a copy keeps what it had`() {
        let id = JobID(high: 1, low: 2)
        var map = SplitMap()
        map[7, id] = 3
        let copy = map
        map[7, id] = 4
        map[7, JobID(high: 1, low: 3)] = 5
        #expect(copy[7, id] == 3 && copy.count == 1 && map[7, id] == 4 && map.count == 2)
        map[7, id] = nil
        #expect(copy[7, id] == 3 && map[7, id] == nil && map.count == 1)
    }
}
