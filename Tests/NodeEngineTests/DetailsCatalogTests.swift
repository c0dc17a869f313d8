import Primitives
import TestSupport
import Testing

@testable import NodeEngine

@Suite struct DetailsCatalogTests {
    /// The same as a plain list, the newest copy last.
    private struct Model {
        var copies: [DetailsCopy] = []
        var sizes: [UInt32: UInt64] = [:]
        var open: UInt32 = 1

        func check(_ catalog: DetailsCatalog, keys: [UInt64]) throws {
            let byKey = Dictionary(grouping: copies, by: \.key)
            let byFile = Dictionary(grouping: copies, by: \.file)
            try #require(catalog.count == copies.count && catalog.bytes == sizes.values.reduce(0, +))
            try #require(catalog.files.map(\.number) == sizes.keys.sorted())
            for key in keys {
                let expected = Array(byKey[key, default: []].reversed())
                try #require(catalog.copies(of: key) == expected, "key \(key)")
            }
            for file in catalog.files {
                let found = catalog.copies(inFile: file.number)
                let expected = byFile[file.number, default: []]
                try #require(Set(found) == Set(expected) && found.map(\.key) == expected.map(\.key).sorted())
                try #require(file.bytes == sizes[file.number] && file.isClosed == (file.number != open))
                try #require(file.recordBytes == expected.reduce(0) { $0 + UInt64($1.size) })
            }
        }
    }

    /// With 3 keys, the copies of one fill several pages.
    @Test(arguments: [3, 500, 1 << 40] as [UInt64]) func `it answers like a plain list, whatever is done`(keys: UInt64) throws {
        var catalog = DetailsCatalog()
        var model = Model()
        var random = SplitMix64(seed: keys)
        var most = 0
        func key() -> UInt64 { random.below(50) == 0 ? .max : random.below(keys) }
        for step in 0..<(runsAllTests ? 5000 : 400) {
            switch random.below(8) {
            case 0...2 where model.copies.count < 2000:
                var added: [DetailsCopy] = []
                for _ in 0..<random.below(100) {
                    let offset = UInt32(model.sizes[model.open] ?? 24)
                    added.append(DetailsCopy(key: key(), file: model.open, offset: offset, size: UInt32(41 + random.below(99))))
                    model.sizes[model.open] = added.last?.end
                }
                catalog.add(added)
                model.copies += added
            case 3, 4:
                model.sizes[model.open, default: 0] += 36
                catalog.close(file: model.open, bytes: model.sizes[model.open] ?? 0)
                // Numbers that share their last bits share a page's filter.
                model.open += random.below(2) == 0 ? 1 : 64
            case 5:
                guard let copy = model.copies.randomElement(using: &random) else { continue }
                for _ in 0..<2 { catalog.forget(copy) }
                model.copies.removeAll { $0 == copy }
            default:
                guard let file = model.sizes.keys.sorted().randomElement(using: &random), file != model.open else { continue }
                for _ in 0..<2 { catalog.forget(file: file) }
                model.copies.removeAll { $0.file == file }
                model.sizes[file] = nil
            }
            most = max(most, catalog.count)
            if step % 20 == 0 { try model.check(catalog, keys: Set(model.copies.map(\.key) + [0, key(), .max]).sorted()) }
        }
        #expect(most > 3 * CatalogPage.limit)
    }

    @Test func `pages go when their last copy is forgotten`() {
        var catalog = DetailsCatalog()
        let copies = (0..<600).map { DetailsCopy(key: UInt64($0 / 200), file: 1, offset: UInt32(100 * $0), size: 100) }
        catalog.add(copies)
        for copy in copies.dropLast() { catalog.forget(copy) }
        #expect((0...3).flatMap(catalog.copies(of:)) == [copies[599]] && catalog.bytes == 60_000)
        catalog.forget(copies[599])
        #expect(catalog.count == 0 && catalog.copies(of: 2) == [] && catalog.files.map(\.recordBytes) == [0])
    }

    /// `overlap`: the number of files that take turns with consecutive keys.
    @Test(arguments: [1, 7, 100]) func `a copy takes at most 24 bytes, also once most files are gone`(overlap: Int) {
        let files = 100
        let each = 300
        var catalog = DetailsCatalog()
        for file in 0..<files {
            let first = file / overlap * overlap * each + file % overlap
            catalog.add(
                (0..<each).map {
                    DetailsCopy(key: UInt64(first + $0 * overlap), file: UInt32(file), offset: UInt32(100 * $0), size: 100)
                })
            catalog.close(file: UInt32(file), bytes: UInt64(100 * each))
        }
        #expect(catalog.count == files * each && catalog.memoryBytes <= 24 * catalog.count)
        for file in 0..<files where file % 20 != 0 { catalog.forget(file: UInt32(file)) }
        #expect(catalog.count == 5 * each && catalog.memoryBytes <= 24 * catalog.count)
        for file in catalog.files { catalog.forget(file: file.number) }
        #expect(catalog.count == 0 && catalog.bytes == 0 && catalog.memoryBytes == 0)
    }
}
