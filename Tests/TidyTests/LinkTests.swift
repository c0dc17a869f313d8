import Foundation
import Testing

/// What documents refer to exists.
struct LinkTests {
    private static let documents = SourceTree.files.filter { $0.path.hasSuffix(".md") }

    /// The lines outside of blocks of code.
    private static func prose(_ text: String) -> [Substring] {
        var isCode = false
        var lines: [Substring] = []
        for line in text.split(separator: "\n") {
            if line.hasPrefix("```") {
                isCode.toggle()
            } else if !isCode {
                lines.append(line)
            }
        }
        return lines
    }

    /// What a link to a heading ends with: `A full disk` has `a-full-disk`.
    private static func anchor(of heading: Substring) -> String {
        let text = heading.drop { $0 == "#" }.trimmingCharacters(in: .whitespaces).lowercased()
        return String(text.filter { $0.isLetter || $0.isNumber || " -_".contains($0) }).replacing(" ", with: "-")
    }

    private static func exists(_ path: String) -> Bool {
        FileManager.default.fileExists(atPath: SourceTree.root.appending(path: path).path)
    }

    @Test func `every link leads to a file and a heading`() {
        for file in Self.documents {
            let page = SourceTree.root.appending(path: file.path)
            let links = Self.prose(file.text).flatMap { line in line.matches(of: #/\]\(([^)\s]+)\)/#).map { $0.output.1 } }
            for link in links where !link.contains("://") {
                let parts = link.split(separator: "#", maxSplits: 1, omittingEmptySubsequences: false).map(String.init)
                let target =
                    parts[0].isEmpty ? page : page.deletingLastPathComponent().appending(path: parts[0]).standardizedFileURL
                guard FileManager.default.fileExists(atPath: target.path) else {
                    Issue.record("\(file.path) has a link to \(link), which does not exist")
                    continue
                }
                guard parts.count == 2, let text = try? String(contentsOf: target, encoding: .utf8) else { continue }
                let anchors = Self.prose(text).filter { $0.hasPrefix("#") }.map(Self.anchor)
                #expect(anchors.contains(parts[1]), "\(file.path) has a link to \(link), and there is no such heading")
            }
        }
    }

    /// `Sources/Node/EventLog`, `EventLog/Disk/Disk.swift`, `Disk/Disk.swift` and `Disk.swift` all name files here.
    @Test func `every source file and folder that is named exists`() throws {
        let folders: Set = ["Sources", "Tests", "Benchmarks", "Docs", "Scripts", "Examples", "Deploy", "Clients"]
        let sources = SourceTree.root.appending(path: "Sources")
        var layers: [String: String] = [:]
        for layer in try FileManager.default.contentsOfDirectory(atPath: sources.path) {
            for module in try FileManager.default.contentsOfDirectory(atPath: sources.appending(path: layer).path) {
                layers[module] = layer
            }
        }
        let names = Set(SourceTree.swift.map { $0.path.split(separator: "/").last! })
        for file in Self.documents {
            for quoted in Self.prose(file.text).flatMap({ String($0).quoted }) {
                let path = quoted.prefix { $0 != " " }
                if path.contains("…") || path.contains("*") { continue }
                let first = String(path.prefix { $0 != "/" })
                if !path.contains("/") {
                    #expect(!path.hasSuffix(".swift") || names.contains(path), "\(file.path) names \(path)")
                } else if folders.contains(first) {
                    #expect(Self.exists(String(path)), "\(file.path) names \(path)")
                } else if let layer = layers[first] {
                    #expect(Self.exists("Sources/\(layer)/\(path)"), "\(file.path) names \(path)")
                } else if path.hasSuffix(".swift") {
                    #expect(SourceTree.swift.contains { $0.path.hasSuffix("/\(path)") }, "\(file.path) names \(path)")
                }
            }
        }
    }

    /// `EventLog.open` names a member. Only its name is looked for, in any type.
    @Test func `every member of a type that is named is declared`() {
        let keywords: Set<Substring> = ["func", "var", "let", "case"]
        // Those of files, such as `Package.swift`.
        var declared: Set<Substring> = ["swift", "md", "json", "resolved"]
        for file in SourceTree.swift {
            let words: [Substring] = file.text.split { !$0.isLetter && !$0.isNumber }
            for (keyword, name) in zip(words, words.dropFirst()) where keywords.contains(keyword) { declared.insert(name) }
        }
        // That page is generated from TypeScript's declarations.
        for file in Self.documents where file.path != "Docs/TypeScriptReference.md" {
            for quoted in Self.prose(file.text).flatMap({ String($0).quoted }) {
                guard let match = quoted.wholeMatch(of: #/[A-Z][A-Za-z]+\.([a-z][A-Za-z]+)/#) else { continue }
                if !declared.contains(match.output.1) { Issue.record("\(file.path) names \(quoted), which is not declared") }
            }
        }
    }
}
