import Foundation
import Testing

/// The folders of the Swift library are its layers. They are one module and have no imports, so this looks at the types that
/// each file names.
struct LayerTests {
    private static let library = "Sources/Client/Jobboard/"

    /// For each folder, the others whose types it may name. The client itself is at the top, in ".".
    private static let below: [String: Set<String>] = [
        "Values": [],
        "Core": ["Values"],
        "Replay": ["Values"],
        "Shell": ["Values", "Core"],
        ".": ["Values", "Core", "Shell"],
        "Worker": ["Values", "Core", ".", "Replay"],
    ]

    /// Settings that the sockets need, and whose public names nest them in the client.
    private static let settings = ["JobboardClient.Configuration", "JobboardClient.Endpoint", "JobboardClient.KnownHistory"]

    private let files = SourceTree.swift.filter { $0.path.hasPrefix(Self.library) }

    private func layer(of file: SourceTree.File) -> String {
        let parts = file.path.dropFirst(Self.library.count).split(separator: "/")
        return parts.count == 1 ? "." : String(parts[0])
    }

    /// The words of a file's code, without its comments.
    private func words(of file: SourceTree.File) -> Set<Substring> {
        var code = file.lines.filter { !$0.drop { $0 == " " }.hasPrefix("//") }.joined(separator: "\n")
        if layer(of: file) == "Shell" { for name in Self.settings { code = code.replacingOccurrences(of: name, with: "") } }
        return Set(code.split { !$0.isLetter && !$0.isNumber && $0 != "_" })
    }

    /// The types that a file declares outside any other.
    private func types(in file: SourceTree.File) -> [Substring] {
        file.lines.filter { $0.first?.isLetter == true || $0.first == "@" }.compactMap { line in
            line.split { " :<{".contains($0) }.drop {
                !["struct", "class", "enum", "actor", "protocol", "typealias"].contains($0)
            }
            .dropFirst().first
        }
    }

    @Test func `a file of the Swift library names only types of its own layer and of those below`() throws {
        #expect(Set(files.map(layer)) == Set(Self.below.keys))
        let homes = Dictionary(files.flatMap { file in types(in: file).map { ($0, layer(of: file)) } }) { first, _ in first }
        #expect(homes["StepStore"] == "Worker")
        for file in files {
            let allowed = Self.below[layer(of: file), default: []].union([layer(of: file)])
            let wrong = words(of: file).filter { word in homes[word].map { !allowed.contains($0) } ?? false }
            #expect(wrong.isEmpty, "\(file.path) reaches up or across")
        }
    }

    @Test func `the cores have no task, lock, clock or log`() {
        let impure: Set<Substring> = [
            "async", "Task", "ContinuousClock", "Date", "Logging", "NIOConcurrencyHelpers", "NIOCore", "Synchronization",
            "Dispatch",
        ]
        for file in files where ["Core", "Replay"].contains(layer(of: file)) {
            #expect(words(of: file).intersection(impure).isEmpty, "\(file.path)")
        }
    }

    @Test func `nothing uses reflection, and only the origin of a request has the identity of a task`() {
        #expect(files.filter { words(of: $0).contains("Mirror") }.isEmpty)
        let users = files.filter { words(of: $0).contains("withUnsafeCurrentTask") }
        #expect(users.map(\.path) == [Self.library + "Worker/Steps/StepStore.swift"])
    }
}
