import Foundation
import Testing

struct IndexTests {
    @Test(arguments: ["Scripts", "Tests"]) func `a folder's index has one row for each entry`(folder: String) throws {
        let index = try #require(SourceTree.file("\(folder)/README.md"))
        let rows = index.lines.filter { $0.hasPrefix("| `") }.map { String($0).quoted[0] }
        let entries = try FileManager.default.contentsOfDirectory(atPath: SourceTree.root.appending(path: folder).path)
            .filter { !$0.hasPrefix(".") && !["README.md", "__pycache__"].contains($0) }
        #expect(Set(entries).subtracting(rows) == [], "\(index.path) lacks a row for these")
        #expect(Set(rows).subtracting(entries) == [], "\(index.path) has a row for these, but they don't exist")
        #expect(rows.count == Set(rows).count, "\(index.path) has two rows for one entry")
    }
}
