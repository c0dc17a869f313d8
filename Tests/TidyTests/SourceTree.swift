import Foundation

/// The repository's text files, as the tests of this target read them.
struct SourceTree {
    struct File {
        /// From the repository's root on.
        let path: String
        let text: String

        var isSwift: Bool { path.hasSuffix(".swift") }
        /// The last part of the path, without its extension.
        var name: String { String(path.split(separator: "/").last!.split(separator: ".").first!) }
        var lines: [Substring] { text.split(separator: "\n", omittingEmptySubsequences: false) }

        /// The lines of a Swift file with their numbers, without comments and the texts that span lines.
        var linesOfCode: [(number: Int, line: Substring)] {
            var isText = false
            return zip(1..., lines).filter { _, line in
                let code = line.drop { $0 == " " }
                let wasText = isText
                isText = wasText ? !code.hasPrefix("\"\"\"") : code.hasSuffix("\"\"\"")
                return !wasText && !code.hasPrefix("//")
            }
        }
    }

    static let root = URL(filePath: #filePath).deletingLastPathComponent().deletingLastPathComponent().deletingLastPathComponent()

    /// In order of path. The corpus of the fuzzer and the mutants' patches are no text of ours.
    static let files = read([".swift", ".md", ".txt"])

    /// The files with these endings.
    static func read(_ kinds: [String]) -> [File] {
        let top = ["README.md", "ARCHITECTURE.md", "CHANGELOG.md", "CONTRIBUTING.md", "SECURITY.md", "Package.swift"]
        let folders = ["Sources", "Tests", "Benchmarks", "Docs", "Examples", "Clients", "Deploy", "Site"]
        let all = top + ["Scripts/README.md"] + folders.flatMap(paths)
        return all.filter { path in kinds.contains { path.hasSuffix($0) } }.sorted().compactMap(file)
    }

    static func file(_ path: String) -> File? {
        (try? String(contentsOf: root.appending(path: path), encoding: .utf8)).map { File(path: path, text: $0) }
    }

    /// Everything below a folder, except what tools build or install there.
    private static func paths(in folder: String) -> [String] {
        let generated: Set<Substring> = [".build", ".venv", "dist", "node_modules"]
        let all = FileManager.default.enumerator(atPath: root.appending(path: folder).path)?.compactMap { $0 as? String } ?? []
        return all.filter { generated.isDisjoint(with: $0.split(separator: "/")) }.map { "\(folder)/\($0)" }
    }

    static let swift = files.filter(\.isSwift)

    /// Python, Go and TypeScript, except the files that `Scripts/lint` skips.
    static let otherCode: [File] = {
        let scripts = ["Scripts", "Benchmarks"].flatMap(paths).filter { !$0.contains(".") }.compactMap(file)
        let all = read([".py", ".go", ".ts"]) + scripts.filter { $0.text.hasPrefix("#!/usr/bin/env python") }
        let exempt = Set(file("Scripts/lint-exempt.txt")!.lines.map { String($0) })
        return all.filter { !exempt.contains($0.path) }
    }()

    /// The document with a table that has this header, and the table's rows, each as its cells.
    static func table(_ header: String) -> [[String]] {
        for file in files where file.path.hasSuffix(".md") {
            guard let start = file.lines.firstIndex(where: { $0 == header }) else { continue }
            return file.lines[(start + 2)...].prefix { $0.hasPrefix("|") }.map { row in
                row.dropFirst().dropLast().replacing("\\|", with: "/").split(separator: "|", omittingEmptySubsequences: false)
                    .map { $0.trimmingCharacters(in: .whitespaces) }
            }
        }
        return []
    }
}

extension String {
    /// The parts that stand in backticks.
    var quoted: [String] {
        split(separator: "`", omittingEmptySubsequences: false).enumerated().filter { $0.offset % 2 == 1 }.map {
            String($0.element)
        }
    }
}
