import Foundation
import Testing

/// What holds for every Swift file, and the formatter does not see.
struct DeclarationTests {
    private static let types = ["struct", "class", "enum", "actor", "protocol"]

    /// The declarations that begin in the first column: what they are, and the name.
    private func declarations(_ file: SourceTree.File) -> [(kind: String, name: String)] {
        file.lines.compactMap { line in
            guard let first = line.utf8.first, first != UInt8(ascii: " "), first != UInt8(ascii: "/") else { return nil }
            let words = line.split { " :<({".contains($0) }.map(String.init)
            guard let at = words.firstIndex(where: { Self.types.contains($0) || $0 == "extension" }), at + 1 < words.count else {
                return nil
            }
            return (words[at], words[at + 1])
        }
    }

    @Test func `a file is named after its first type, or Type+Topic where it extends one`() throws {
        var findings: [(path: String, what: String)] = []
        for file in SourceTree.swift where file.name != "Exports" && file.path.contains("/") && !file.path.hasPrefix("Examples/")
        {
            let all = declarations(file)
            let parts = file.name.split(separator: "+", maxSplits: 1).map(String.init)
            if parts.count == 2 {
                if all.contains(where: { $0.name == parts[0] || $0.name.hasPrefix(parts[0] + ".") }) { continue }
                findings.append((file.path, "it has nothing of \(parts[0])"))
            } else if let first = all.first(where: { $0.kind != "extension" }) ?? all.first,
                first.name != file.name || first.kind == "extension"
            {
                findings.append(
                    (
                        file.path,
                        first.kind == "extension"
                            ? "it extends \(first.name): \(first.name)+Topic.swift" : "its first type is \(first.name)"
                    ))
            }
        }
        try Exceptions.judge("names", findings)
    }

    @Test func `no line is longer than 130 columns, comments and texts included`() throws {
        var findings: [(path: String, what: String)] = []
        for file in SourceTree.swift {
            for (number, line) in file.lines.enumerated() where line.utf8.count > 130 && line.count > 130 {
                findings.append((file.path, "line \(number + 1) has \(line.count) columns"))
            }
        }
        try Exceptions.judge("width", findings)
    }

    /// A name that occurs once in all Swift files is declared and never used. Names that a protocol of a library asks for are
    /// exceptions, and what users of the library may use; so are cases, which can be made from raw values.
    @Test func `every declaration is used`() throws {
        var counts: [Substring: Int] = [:]
        var declared: [(path: String, name: Substring, line: Int)] = []
        for file in SourceTree.swift {
            var isOption = false
            for (number, line) in file.lines.enumerated() where !line.drop(while: { $0 == " " }).hasPrefix("//") {
                let words = line.split { !$0.isLetter && !$0.isNumber && $0 != "_" && $0 != "@" }
                for word in words { counts[word, default: 0] += 1 }
                let isAttribute = words.first?.hasPrefix("@") ?? false
                defer { isOption = isAttribute || (isOption && !words.contains("var")) }
                guard file.path.hasPrefix("Sources/"), !isOption, !isAttribute, !line.hasPrefix("            ") else { continue }
                if words.contains("public") || words.contains("override") { continue }
                let keywords: Set<Substring> = [
                    "func", "var", "let", "struct", "class", "enum", "protocol", "typealias", "actor",
                ]
                guard let at = words.firstIndex(where: keywords.contains), at + 1 < words.count else { continue }
                guard words[..<at].allSatisfy(Self.modifiers.contains) else { continue }
                declared.append((file.path, words[at + 1], number + 1))
            }
        }
        let dead = declared.filter { counts[$0.name] == 1 && !Self.calledByLibraries.contains($0.name) }
        try Exceptions.judge("dead", dead.map { ($0.path, "line \($0.line): \($0.name) is used nowhere") })
    }

    /// Requirements of protocols of SwiftNIO and the standard library.
    private static let calledByLibraries: Set<Substring> = [
        "cancelQueries", "channelReadComplete", "didTerminate", "enqueue", "handleScheduledCallback",
        "handlerRemoved", "initiateAAAAQuery", "initiateAQuery", "userInboundEventTriggered",
    ]

    private static let modifiers: Set<Substring> = [
        "package", "internal", "private", "fileprivate", "static", "final", "mutating", "indirect", "lazy", "weak", "unowned",
        "set",
        "nonisolated", "consuming", "borrowing",
    ]
}
