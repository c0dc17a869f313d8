import Testing

@testable import BoardState

@Suite struct JobTablesTests {
    @Test(arguments: [0, 3] as [Int32])
    func `details of mixed sizes come back unchanged, also from a copy, and leave no memory behind`(loosePages: Int32) {
        var random = SeededRandom(seed: 3)
        var table = DetailsTable(loosePages: loosePages)
        var model = [[UInt8]]()
        var maxPacked = 0
        func details() -> [UInt8] {
            let count = [0, 1, 200, 511, 511, 512, random.below(600)][random.below(7)]
            return (0..<count).map { [start = random.next()] in UInt8(truncatingIfNeeded: start &+ UInt64($0)) }
        }
        for slot in 0..<1000 {
            model.append(details())
            table.put(model[slot], in: Slot(slot))
        }
        let copy = table
        let copied = model
        for step in 0..<12_000 {
            let slot = random.below(model.count)
            #expect(table.count(of: Slot(slot)) == model[slot].count && table[Slot(slot)] == model[slot])
            table.withBytes(of: Slot(slot)) { #expect(Array($0) == model[slot]) }
            #expect(table.take(from: Slot(slot)) == model[slot])
            // The table empties and fills in turns.
            model[slot] = step / 3000 % 2 == 0 ? [] : details()
            table.put(model[slot], in: Slot(slot))
            guard step % 100 == 0 else { continue }
            #expect(table.packedBytes <= 2 * model.reduce(0) { $0 + $1.count })
            if step > 3000 { maxPacked = max(maxPacked, table.packedBytes) }
        }
        #expect(copy.packedBytes > 0 && maxPacked > 0)
        #expect(copied.indices.allSatisfy { copy[Slot($0)] == copied[$0] })
        for slot in model.indices { #expect(table.take(from: Slot(slot)) == model[slot]) }
        #expect(table.packedBytes == 0)
    }

    @Test func `a page of the largest details that are packed fits`() {
        var table = DetailsTable(loosePages: 0)
        for slot in 0..<128 { table.put(Array(repeating: UInt8(slot), count: 511), in: Slot(slot)) }
        #expect(table.packedBytes == 128 * 511)
        #expect(table[Slot(127)] == Array(repeating: 127, count: 511))
    }

    @Test func `equal texts share an entry, and entries are reused`() {
        var table = SharedTexts()
        let first = table.add("resize")
        #expect(table.add("resize") == first)
        table.release(first)
        for round in 0..<3 {
            let texts = (0..<5000).map { "worker \(round) \($0)" }
            let numbers = texts.map { table.add($0) }
            #expect(numbers.map { table[$0] } == texts)
            for number in numbers { table.release(number) }
        }
        #expect(table[first] == "resize" && table.capacity == 5001)
    }

    @Test func `a free entry is not taken for an empty text`() {
        var table = SharedTexts()
        table.release(table.add("a"))
        let empty = table.add("")
        let other = table.add("b")
        #expect(table[empty] == "" && table[other] == "b")
    }

    @Test func `each spelling of a text keeps its bytes`() {
        // Equal texts of equal length. With this many orders of the marks, some have the same place in the cache.
        var random = SeededRandom(seed: 1)
        let marks = ["\u{334}", "\u{327}", "\u{31b}", "\u{323}", "\u{307}", "\u{315}", "\u{345}"]
        let texts = (0..<2000).map { _ in "q" + marks.map { ($0, random.next()) }.sorted { $0.1 < $1.1 }.map(\.0).joined() }
        #expect(texts.allSatisfy { $0 == texts[0] })
        var table = SharedTexts()
        let numbers = texts.map { table.add($0) }
        #expect(numbers.map { Array(table[$0].utf8) } == texts.map { Array($0.utf8) })
        let letter = table.add("K")
        let kelvin = table.add("\u{212a}")
        #expect(table[letter] == table[kelvin] && table[kelvin].utf8.count == 3)
    }
}
