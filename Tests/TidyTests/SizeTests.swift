import Foundation
import Testing

/// Files that can be read at one sitting, and types whose state one can keep in mind.
struct SizeTests {
    private static let maxLines = 350
    private static let maxProperties = 15

    /// Plain records: they hold what other types set or read, and no rule relates their properties. The options of a command
    /// (`ParsableCommand`) are such a record too.
    private static let records = [
        "BoardLimits": "the limits of a board, as configured",
        "EngineSettings": "the settings of a node, as configured",
        "FaultPlan": "how often a simulated run has which fault",
        "Job": "a job, as users see it",
        "JobRecord": "a job, as a board stores it",
        "LogScan": "what was found in a log when it was opened",
        "NodeStatus": "a node's status, as it is sent",
        "SearchBounds": "the bounds of an exhaustive search, as configured",
        "Values": "what only some jobs have",
    ]

    /// The two types that connect all parts of the core. New rules go into parts that own their state.
    private static let roots = ["BoardMachine", "Engine"]

    /// Comments don't count, so that explaining something never forces a split.
    @Test func `no file has more than 350 lines of code`() {
        for file in SourceTree.swift + SourceTree.otherCode {
            let count = file.lines.count - Self.linesOfComments(in: file) - (file.text.hasSuffix("\n") ? 1 : 0)
            #expect(count <= Self.maxLines, "\(file.path): split it, each part named after what it is about")
        }
    }

    private static func linesOfComments(in file: SourceTree.File) -> Int {
        let isPython = ![".swift", ".go", ".ts"].contains(where: file.path.hasSuffix)
        let quotes = "\"\"\""
        var isOpen = false
        return file.lines.count { line in
            let text = line.drop { $0 == " " || $0 == "\t" }
            let opens = isPython ? text.hasPrefix(quotes) && text.dropFirst(3).first?.isLetter == true : text.hasPrefix("/*")
            guard isOpen || opens else { return text.hasPrefix(isPython ? "#" : "//") }
            isOpen = !text.dropFirst(isOpen ? 0 : 2).contains(isPython ? quotes : "*/")
            return true
        }
    }

    @Test(arguments: [
        ("a.py", "# Why.\n\"\"\"One line.\"\"\"\na = 1\n\"\"\"Two\nlines.\"\"\"\nb = 2", 4),
        ("a.ts", "/** One. */\na\n/**\n *\n */\n  * 2\n// Why.", 5),
    ])
    func `comments are told from code`(path: String, text: String, comments: Int) {
        #expect(Self.linesOfComments(in: SourceTree.File(path: path, text: text)) == comments)
    }

    @Test(arguments: [".py", ".go", ".ts", "Scripts/compare-speed"])
    func `the rules reach the other languages, and scripts without an extension`(ending: String) {
        let isFound = SourceTree.otherCode.contains { $0.path.hasSuffix(ending) }
        #expect(isFound)
    }

    @Test func `the README has fewer than 8,000 bytes`() throws {
        let size = try #require(SourceTree.file("README.md")).text.utf8.count
        #expect(size < 8000, "move details into the manual")
    }

    @Test func `no folder of the sources has more than 40 files`() {
        let sources = SourceTree.swift.filter { $0.path.hasPrefix("Sources/") }
        for (folder, files) in Dictionary(grouping: sources, by: { $0.path[..<$0.path.lastIndex(of: "/")!] }) {
            #expect(files.count <= 40, "\(folder): add subfolders by topic")
        }
    }

    @Test func `no type has more than 15 stored properties, apart from plain records and the core's roots`() {
        let types = SourceTree.swift.filter { $0.path.hasPrefix("Sources/") }.flatMap(TypeDeclaration.all)
        #expect(types.count > 500)
        let large = types.filter { $0.properties > Self.maxProperties && !$0.isCommand }
        let excepted = Set(Self.records.keys).union(Self.roots)
        for type in large where !excepted.contains(type.name) {
            let advice = "group those that change together into values"
            Issue.record("\(type.path): \(type.name) has \(type.properties) stored properties; \(advice)")
        }
        let unneeded = Set(Self.records.keys).subtracting(large.map(\.name))
        #expect(unneeded.isEmpty, "these are small, or gone: remove them from the list")
    }

    @Test func `stored properties are told from computed ones`() {
        let text = """
            package final class Thing<Part>: Sendable {
                static let most = 3
                let id: Int
                private(set) var (low, high) = (0, 1)
                @Option(help: "a (b)") package var name: String?
                var isEmpty: Bool { low == high }
                var size = 0 { didSet { note() } }
                private lazy var table: [Int] = {
                    let first = 1
                    return [first]
                }()
                var first, last: Int
                struct Inner {
                    weak var owner: Thing?
                }
                func note() {
                    let local = 1
                }
            }
            struct Empty {}
            """
        let types = TypeDeclaration.all(in: SourceTree.File(path: "Thing.swift", text: text))
        #expect(types.map(\.name) == ["Inner", "Thing", "Empty"] && types.map(\.properties) == [1, 8, 0])
    }
}

/// A struct, class, actor or enum, as far as its size matters.
private struct TypeDeclaration {
    let path: String
    let name: String
    /// The options of a command.
    let isCommand: Bool
    /// The number of stored properties of an instance.
    var properties = 0
    private let indentation: Int

    /// All types of a file, the inner ones before the outer one. Relies on the formatter: members are indented by four spaces
    /// more than their type.
    static func all(in file: SourceTree.File) -> [TypeDeclaration] {
        var found: [TypeDeclaration] = []
        var open: [TypeDeclaration] = []
        for (_, line) in file.linesOfCode {
            let code = line.drop { $0 == " " }
            guard !code.isEmpty else { continue }
            let indentation = line.utf8.count - code.utf8.count
            while let last = open.last, indentation <= last.indentation { found.append(open.removeLast()) }
            let (keyword, rest) = declaration(code)
            switch keyword {
            case "struct", "class", "actor", "enum":
                let name = String(rest.prefix { $0.isLetter || $0.isNumber || $0 == "_" })
                let type = TypeDeclaration(
                    path: file.path, name: name, isCommand: rest.contains("Parsable"), indentation: indentation)
                if code.hasSuffix("}") { found.append(type) } else { open.append(type) }
            case "var", "let":
                guard let type = open.last, indentation == type.indentation + 4 else { continue }
                open[open.count - 1].properties += stored(rest)
            default: break
            }
        }
        return found + open.reversed()
    }

    private static let modifiers: Set<Substring> = [
        "public", "package", "internal", "private", "fileprivate", "final", "lazy", "weak", "unowned", "nonisolated", "override",
        "indirect",
    ]

    /// The keyword of a declaration without its attributes and modifiers, and what follows it.
    private static func declaration(_ code: Substring) -> (keyword: Substring, rest: Substring) {
        var rest = code
        while true {
            let word = rest.prefix { $0.isLetter || $0 == "@" }
            rest = rest.dropFirst(word.count)
            let isModifier = word.hasPrefix("@") || modifiers.contains(word)
            if isModifier, rest.first == "(" { rest = afterParentheses(rest) }
            rest = rest.drop { $0 == " " }
            guard isModifier, !rest.isEmpty else { return (word, rest) }
        }
    }

    private static func afterParentheses(_ text: Substring) -> Substring {
        var depth = 0
        for index in text.indices {
            if text[index] == "(" { depth += 1 }
            if text[index] == ")" { depth -= 1 }
            if depth == 0 { return text[text.index(after: index)...] }
        }
        return text[text.endIndex...]
    }

    /// The number of properties that a declaration stores: none if it is computed.
    private static func stored(_ rest: Substring) -> Int {
        let head = rest.prefix { $0 != "=" }
        if head.contains("{"), !rest.contains("didSet"), !rest.contains("willSet") { return 0 }
        return 1 + head.prefix { $0 != ":" && $0 != "{" }.count { $0 == "," }
    }
}
