import Testing

@testable import BoardRules
@testable import BoardState

@Suite struct JobSlotsTests {
    private struct Key: Hashable {
        var board: BoardIndex
        var id: JobID

        var record: JobRecord {
            let time = JobTimestamp(milliseconds: 0)
            return JobRecord(NewJob(id: id, name: "n"), rare: nil, content: 0, board: board, position: 1, at: time)
        }
    }

    private let board = BoardIndex(1)

    @Test func `jobs are found as in a dictionary while the index splits, empties and fills again`() {
        var random = SeededRandom(seed: 7)
        let ids = (0..<10_000).map { _ in JobID(high: random.next(), low: random.next()) }
        let counted = (0..<5000).map { Key(board: board, id: JobID(high: 0, low: $0)) }
        let keys = ids.map { Key(board: board, id: $0) } + (2..<2000).map { Key(board: BoardIndex($0), id: ids[0]) } + counted
        var slots = JobSlots()
        var model: [Key: Slot] = [:]
        for step in 1...200_000 {
            let adds = random.below(10) < (step / 40_000 % 2 == 0 ? 8 : 2)
            let key = keys[random.below(keys.count)]
            if adds, model[key] == nil { model[key] = slots.insert(key.record, name: "n", details: []) }
            if !adds, let slot = model.removeValue(forKey: key) { slots.remove(slot) }
            guard step % 20_000 == 0 else { continue }
            #expect(keys.allSatisfy { slots.find($0.id, on: $0.board) == model[$0] })
            #expect(slots.count == model.count && slots.index.count == model.count)
        }
    }

    @Test func `a large index finds its jobs in the flat table and in the pages`() {
        var random = SeededRandom(seed: 5)
        let ids = (0..<10_000).map { _ in JobID(high: random.next(), low: random.next()) }
        var index = JobIndex(manyPages: 2)
        var isIn = ids.map { _ in false }
        for step in 1...100_000 {
            let slot = random.below(ids.count)
            if isIn[slot] {
                index.remove(board, ids[slot], slot: Slot(slot))
            } else {
                index.insert(board, ids[slot], slot: Slot(slot), isPrefetched: step % 3 == 0)
            }
            isIn[slot].toggle()
            guard step % 10_000 == 0 else { continue }
            index.prefetch { ids.map { (board, $0) } }
            #expect(ids.indices.map { slot in index.slot(board, ids[slot]) { $0 == Slot(slot) } != nil } == isIn)
            #expect(index.count == isIn.count { $0 })
        }
    }

    @Test(arguments: [1, 512])
    func `entries with the same hash are told apart by their records`(manyPages: Int) {
        let id = JobID(high: 1, low: 2)
        var index = JobIndex(manyPages: manyPages)
        for slot in 0..<3 { index.insert(board, id, slot: Slot(slot)) }
        index.remove(board, id, slot: Slot(1))
        #expect((0..<4).map { slot in index.slot(board, id) { $0 == Slot(slot) } } == [Slot(0), nil, Slot(2), nil])
    }

    @Test func `what a node holds by the million stays small`() {
        #expect(MemoryLayout<JobRecord>.stride == 104)
        #expect(MemoryLayout<JobEvent>.stride == 112)
        #expect(MemoryLayout<OrderedJob>.stride == 12)
        #expect(MemoryLayout<Timer>.stride == 24)
    }

    @Test func `an order keeps positions that need more than 32 bits`() {
        let positions: [UInt64] = [1, 1 << 32 - 1, 1 << 32, 1 << 32 + 1, .max]
        let jobs = positions.reversed().map { OrderedJob(position: $0, slot: .nowhere) }
        #expect(jobs.sorted().map(\.position) == positions)
    }

    @Test func `a copy keeps what it had`() {
        let keys = (0..<5000).map { Key(board: board, id: JobID(high: 1, low: $0)) }
        var slots = JobSlots()
        let first = slots.insert(keys[0].record, name: "n", details: [])
        let copy = slots
        for key in keys.dropFirst() { _ = slots.insert(key.record, name: "n", details: []) }
        slots.remove(first)
        #expect(keys.filter { copy.find($0.id, on: board) != nil } == [keys[0]])
        #expect(keys.filter { slots.find($0.id, on: board) == nil } == [keys[0]])
    }
}
