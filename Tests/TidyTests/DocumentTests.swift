import Testing

/// Tables in documents say what the code does.
struct DocumentTests {
    /// The libraries that the manifest's constants and products stand for, as ARCHITECTURE calls them.
    private static let libraries = [
        "deque": "swift-collections", "heap": "swift-collections", "ordered": "swift-collections", "crypto": "swift-crypto",
        "logging": "Logging", "metrics": "Metrics", "lifecycle": "ServiceLifecycle", "signals": "UnixSignals", "nio": "NIO",
        "argumentParser": "ArgumentParser", "liblz4": "liblz4", "histogram": "hdrhistogram", "http1": "NIO",
        "tls": "swift-nio-ssl", "certificates": "swift-certificates",
    ]

    /// The targets that ship and what the manifest lets them import.
    private static func targets() -> [String: Set<String>] {
        var found: [String: Set<String>] = [:]
        let manifest = SourceTree.files.first { $0.path == "Package.swift" }!
        let code = manifest.lines.map { $0.drop { $0 == " " } }.filter { !$0.hasPrefix("//") }.joined()
        let shipped = code.split(separator: "tests(\"BoardRulesTests\"")[0]
        let declaration = #/(?:module|program|arget|systemLibrary)\((?:name: )?"(\w+)"(.*?)(?:\)|path:|exclude:)/#
        for match in shipped.matches(of: declaration) {
            let words = match.output.2.split { !$0.isLetter && !$0.isNumber }.map(String.init)
            let ours = words.filter { $0.first!.isUppercase || ["values", "engine", "node"].contains($0) }
            found[String(match.output.1)] = Set(ours + words.compactMap { libraries[$0] })
        }
        return found
    }

    @Test func `the table of modules in ARCHITECTURE names the imports of the manifest`() throws {
        let rows = SourceTree.table("| target | one line | imports of ours | libraries |")
        let targets = Self.targets()
        try #require(rows.count > 10 && targets.count > 10)
        for row in rows where row.count == 4 {
            let name = row[0].quoted.first ?? row[0]
            let named = (row[2] + ", " + row[3]).split(separator: ",").map { $0.filter { $0 != "`" && $0 != " " } }
            let expected = targets[name]
            #expect(expected != nil, "ARCHITECTURE has a row for \(name), and Package.swift no such target")
            #expect(Set(named).subtracting(["–", ""]) == expected ?? [], "the imports of \(name)")
        }
        let examples = ["HelloJobboard", "SubscriptionExample", "DocumentationSnippets"]
        let missing = Set(targets.keys).subtracting(rows.compactMap { $0[0].quoted.first }).subtracting(examples)
        #expect(missing.isEmpty, "ARCHITECTURE's table of modules lacks a row")
    }

    @Test func `the table of exit codes has each error code under the number that the command ends with`() throws {
        let errors = try #require(SourceTree.swift.first { $0.name == "JobboardError" }).lines
        let status = try #require(SourceTree.swift.first { $0.name == "ExitStatus" }).lines
        // static let notFound = Code(rawValue: "not_found")
        var codes: [String: String] = [:]
        for line in errors where line.contains("= Code(rawValue: \"") {
            let words = line.split { " `\"()".contains($0) }
            codes[String(words[words.firstIndex(of: "let")! + 1])] = String(words.last!)
        }
        // case notFound = 3, and further down: case .notFound, .compacted: self = .notFound
        var numbers: [String: String] = [:]
        var expected: [String: String] = [:]
        for line in status {
            let words = line.split { " ,:=".contains($0) }.map(String.init)
            guard words.first == "case" else { continue }
            if words.count == 3, Int(words[2]) != nil { numbers[words[1]] = words[2] }
            guard words.contains("self"), let end = words.last else { continue }
            for word in words where word.hasPrefix(".") && codes[String(word.dropFirst())] != nil {
                expected[codes[String(word.dropFirst())]!] =
                    expected[codes[String(word.dropFirst())]!] ?? numbers[String(end.dropFirst())]
            }
        }
        try #require(expected.count > 10)
        let rows = SourceTree.table("| exit code | meaning | error codes |")
        for (code, number) in expected.sorted(by: { $0.key < $1.key }) {
            #expect(rows.first { $0[2].quoted.contains(code) }?[0] == number, "the exit code of \(code)")
        }
        #expect(Set(rows.map { $0[0] }) == Set(numbers.values))
    }

    @Test func `the table of the cluster file has every key that is read, and no other`() throws {
        let reader = try #require(
            SourceTree.swift.first { $0.path.contains("/NodeServer/") && $0.text.contains("section.refuseOthers()") })
        var keys: Set<String> = []
        for method in ["name", "take", "optionalText", "optionalBool", "number", "port", "texts"] {
            for piece in reader.text.split(separator: ".\(method)(\"").dropFirst() {
                keys.insert(String(piece.prefix { $0 != "\"" }))
            }
        }
        let rows = SourceTree.table("| key | type | default | meaning |")
        #expect(keys.count > 10)
        #expect(Set(rows.compactMap { $0[0].quoted.first?.split(separator: ".").last.map(String.init) }) == keys)
    }

    /// A line is found where its text is fixed: `logger.info("node ready", …)`, `logger.log(level: …, isWhole ? "a" : "b", …)`.
    @Test func `the page of log lines has each line of a node, and no other`() throws {
        let call =
            #/(?:ogger\.(?:info|notice|warning|error|log)|trangers\.warning|[ .]say)\([^"()\[]*"([^"\\]+)"(?:\s+:\s"([^"\\]+)")?/#
        let folders = ["Sources/Node/NodeServer/", "Sources/Node/HTTPGateway/", "Sources/Programs/JobboardCLI/Node/"]
        var lines: Set<String> = []
        for file in SourceTree.swift where folders.contains(where: { file.path.hasPrefix($0) }) {
            for match in file.text.matches(of: call) {
                lines.insert(String(match.output.1))
                if let other = match.output.2 { lines.insert(String(other)) }
            }
        }
        let page = try #require(SourceTree.files.first { $0.path == "Docs/LogLines.md" })
        let described = Set(
            page.lines.filter { $0.hasPrefix("| `") }.flatMap { row in String(row.split(separator: "|")[0]).quoted })
        try #require(lines.count > 40)
        #expect(lines.subtracting(described).sorted() == [], "Docs/LogLines.md lacks these")
        // What a repair has come to is a text of its own, which may be joined from pieces.
        let repair = try #require(SourceTree.swift.first { $0.name == "NodeRepair" }).text
        let pieces: [String] = repair.matches(of: #/"([^"\n]+)"/#).map { String($0.output.1) }
        let lacking = pieces.filter { piece in !described.contains { $0.contains(piece) } }
        #expect(lacking == [], "Docs/LogLines.md lacks these")
        let gone = described.subtracting(lines).filter { line in !pieces.reduce(line) { $0.replacing($1, with: "") }.isEmpty }
        #expect(gone.sorted() == [], "Docs/LogLines.md describes these, and no node writes them")
    }
}
