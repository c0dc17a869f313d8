import Testing

@testable import BoardRules
@testable import BoardState

/// Compares the machine's data structures with simple ones that do the same, over many pages.
@Suite struct StorageTests {
    @Test func `a sorted list gives what a sorted array gives`() {
        var random = SeededRandom(seed: 1)
        var list = SortedPages<Int>()
        var array: [Int] = []
        for step in 0..<12_000 {
            // Grows to some pages, shrinks to nothing, and grows again.
            let grows = step % 6000 < 2500
            switch random.below(grows ? 20 : 4) {
            case 0 where !array.isEmpty:
                list.removeFirst()
                array.removeFirst()
            case 1 where !array.isEmpty, 2 where !array.isEmpty:
                list.remove(array.remove(at: random.below(array.count)))
            case 3 where !grows: break
            default:
                // Most are greater than all before, as positions and deadlines are.
                let value = random.chance(70) ? 1000 * step : random.below(1000 * step + 1)
                guard !array.contains(value) else { continue }
                list.insert(value)
                array.insert(value, at: array.firstIndex { $0 > value } ?? array.count)
            }
            #expect(list.first == array.first && list.count == array.count && list.isEmpty == array.isEmpty)
            guard step % 100 == 0 else { continue }
            var all: [Int] = []
            list.forEach { all.append($0) }
            #expect(all == array)
            let middle = random.below(1000 * step + 1)
            var location = list.location(after: middle)
            var after: [Int] = []
            while let element = list.element(from: &location) {
                after.append(element)
                location.moveOn()
            }
            #expect(after == array.filter { $0 > middle })
        }
    }

    /// Counts the entries that are looked at, since a node answers nothing else meanwhile: a change may look at a page, but not
    /// at all jobs, however many of them have ended before.
    @Test func `no change of a sorted list looks at more than a few entries`() {
        let looks = Looks()
        let count = 100_000
        var list = SortedPages<CountedEntry>()
        for value in 0..<count { list.insert(CountedEntry(value: value, looks: looks)) }
        func most(_ values: some Sequence<Int>, _ change: (CountedEntry) -> Void) -> Int {
            var most = 0
            for value in values {
                let before = looks.count
                change(CountedEntry(value: value, looks: looks))
                most = max(most, looks.count - before)
            }
            return most
        }
        // All but the first one end; then the first one does. Each order once left its entries behind until then.
        #expect(most(1..<count) { list.remove($0) } < 50)
        #expect(most(0..<1) { list.remove($0) } < 50 && list.isEmpty)
        var random = SeededRandom(seed: 3)
        #expect(most((0..<count).shuffled(using: &random)) { list.insert($0) } < 50)
        #expect(most((0..<count).shuffled(using: &random)) { list.remove($0) } < 50 && list.isEmpty)
    }

    /// A board can have had a million jobs and hold a few now.
    @Test func `the pages of a sorted list become fewer with its elements`() {
        var list = SortedPages<Int>()
        for value in 0..<100_000 { list.insert(value) }
        let pages = list.pageCount
        for value in 0..<100_000 where value % 200 != 0 { list.remove(value) }
        #expect(list.count == 500 && list.pageCount <= 6 && pages > 150)
    }

    @Test func `pages grow and shrink at the end, and a copy stays as it was`() {
        var pages = Pages(0..<300)
        let copy = pages
        for value in (200..<300).reversed() { #expect(pages.popLast() == value) }
        pages[5] = -5
        pages.append(7)
        #expect(Array(copy) == Array(0..<300))
        #expect(Array(pages) == Array(0..<5) + [-5] + Array(6..<200) + [7])
        while pages.popLast() != nil {}
        #expect(pages.isEmpty && pages.popLast() == nil)
    }

    @Test func `a split dictionary gives what a dictionary gives`() {
        var random = SeededRandom(seed: 5)
        var split = SplitDictionary<Int, Int>()
        var whole: [Int: Int] = [:]
        for step in 0..<20_000 {
            let key = random.below(5000)
            switch random.below(step < 10_000 ? 6 : 3) {
            case 0:
                split[key] = nil
                whole[key] = nil
            case 1: #expect(split.removeValue(forKey: key) == whole.removeValue(forKey: key))
            case 2:
                split[key, default: 0] += step
                whole[key, default: 0] += step
            case 3:
                split[key]? += 1
                whole[key]? += 1
            default:
                split[key] = step
                whole[key] = step
            }
            #expect(split.count == whole.count && split[key] == whole[key] && split.isEmpty == whole.isEmpty)
        }
        var all: [Int: Int] = [:]
        split.forEach { all[$0] = $1 }
        #expect(all == whole)
    }

    @Test func `keys are told apart by board and by text, however the text is written`() {
        var keys = SplitDictionary<BoardKey, Slot>()
        let first = BoardIndex(0)
        let second = BoardIndex(1)
        keys[first, "caf\u{e9}"] = Slot(1)
        keys[second, "caf\u{e9}"] = Slot(2)
        #expect(keys[first, "cafe\u{301}"] == Slot(1) && keys[second, "cafe\u{301}"] == Slot(2) && keys[first, "cafe"] == nil)
        keys[first, "cafe\u{301}"] = Slot(3)
        #expect(keys[first, "caf\u{e9}"] == Slot(3) && keys.count == 2)
        keys[first, "caf\u{e9}"] = nil
        #expect(keys[first, "cafe\u{301}"] == nil && keys.count == 1)
    }
}

/// How often entries were compared.
private final class Looks: @unchecked Sendable {
    var count = 0
}

private struct CountedEntry: Comparable, Sendable {
    let value: Int
    let looks: Looks

    static func < (left: CountedEntry, right: CountedEntry) -> Bool {
        left.looks.count += 1
        return left.value < right.value
    }

    static func == (left: CountedEntry, right: CountedEntry) -> Bool {
        left.looks.count += 1
        return left.value == right.value
    }
}
