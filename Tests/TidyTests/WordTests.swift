import Foundation
import Testing

/// The words of `Docs/Glossary.md` are used, and not those that it lists in backticks as words not to use.
struct WordTests {
    /// A word or several in a row, and what to say.
    struct Banned {
        let words: [[UInt8]]
        let text: String
        let instead: String
    }

    static let banned: [Banned] = SourceTree.files.first { $0.path == "Docs/Glossary.md" }!.lines.flatMap { line in
        let cells = line.split(separator: "|").map { $0.trimmingCharacters(in: .whitespaces) }
        return cells.count < 3
            ? [] : cells[2].quoted.map { Banned(words: words(of: $0).map(\.word), text: $0, instead: cells[0]) }
    }

    /// The words of a text in lower case, those of identifiers one by one (`isHandOver`: is, hand, over), with their lines.
    static func words(of text: String) -> [(word: [UInt8], line: Int)] {
        var found: [(word: [UInt8], line: Int)] = []
        var word = [UInt8]()
        var line = 1
        var wasLower = false
        func end() {
            if !word.isEmpty { found.append((word, line)) }
            word.removeAll(keepingCapacity: true)
        }
        for byte in text.utf8 {
            let isUpper = (UInt8(ascii: "A")...UInt8(ascii: "Z")).contains(byte)
            let isLower = (UInt8(ascii: "a")...UInt8(ascii: "z")).contains(byte)
            if !isUpper && !isLower || isUpper && wasLower { end() }
            if isUpper || isLower { word.append(byte | 0x20) }
            if byte == UInt8(ascii: "\n") { line += 1 }
            wasLower = isLower
        }
        end()
        return found
    }

    @Test func `the glossary names the words that are not to be used`() {
        #expect(Self.banned.count > 20 && Self.banned.allSatisfy { !$0.words.isEmpty && !$0.instead.isEmpty })
        #expect(
            Self.words(of: "isHandOver, rot13\nRot").map { String(decoding: $0.word, as: UTF8.self) } == [
                "is", "hand", "over", "rot", "rot",
            ])
    }

    @Test func `sources, tests and documents use the words of the glossary`() throws {
        let starts = Dictionary(grouping: Self.banned) { $0.words[0] }
        var findings: [(path: String, what: String)] = []
        let files = SourceTree.files + SourceTree.otherCode
        for file in files where file.path != "Docs/Glossary.md" && !file.path.hasPrefix("Tests/TidyTests/") {
            let words = Self.words(of: file.text)
            for start in words.indices {
                guard let candidates = starts[words[start].word] else { continue }
                for banned in candidates where words[start...].prefix(banned.words.count).map(\.word) == banned.words {
                    findings.append((file.path, "line \(words[start].line): not '\(banned.text)' but \(banned.instead)"))
                }
            }
        }
        try Exceptions.judge("words", findings)
    }
}
