import Foundation
import Jobboard
import Testing

/// The Swift code that documents show is an excerpt of an example that is compiled.
@Suite struct ReadmeTests {
    private static let root = URL(filePath: #filePath).resolvingSymlinksInPath()
        .deletingLastPathComponent().deletingLastPathComponent().deletingLastPathComponent()

    /// Without indentation and empty lines.
    private static func lines(of code: String) -> [String] {
        code.split(separator: "\n").map { $0.trimmingCharacters(in: .whitespaces) }.filter { !$0.isEmpty }
    }

    private static func text(_ path: String) throws -> String {
        try String(contentsOf: root.appending(path: path), encoding: .utf8)
    }

    /// The documents that show Swift code.
    private static let pages =
        ["README.md", "Docs/Swift.md"]
        + [
            "GettingStarted", "WorkersAndLeases", "FencingWhatYouWriteTo", "PostingExactlyOnce", "WatchingABoard",
            "TestingWithoutServers",
        ].map { "Sources/Client/Jobboard/Jobboard.docc/\($0).md" }

    @Test(arguments: ReadmeTests.pages)
    func `each line of the Swift code stands in one example, in this order`(page: String) throws {
        let examples = try [
            "HelloJobboard/Sources/HelloJobboard/HelloJobboard.swift", "Thumbnails/Sources/Thumbnails/Thumbnails.swift",
            "Thumbnails/Tests/ThumbnailsTests/ThumbnailsTests.swift", "Subscription/Subscription.swift",
            "../Tests/JobboardTests/SubscriptionTests.swift",
        ].map { Self.lines(of: try Self.text("Examples/\($0)")) }
        let blocks = try Self.text(page).components(separatedBy: "```swift\n").dropFirst().map {
            Self.lines(of: $0.components(separatedBy: "```")[0])
        }
        #expect(!blocks.isEmpty)
        for block in blocks {
            // The first line that an example lacks behind those before it; nil when it has all of them.
            let missing = examples.map { example in
                var rest = example[...]
                return block.first { line in
                    guard let found = rest.firstIndex(of: line) else { return true }
                    rest = rest[(found + 1)...]
                    return false
                }
            }
            #expect(missing.contains(nil), "no example has these lines: \(missing.compactMap { $0 })")
        }
    }

    @Test func `the library's page names the default timeouts of the client`() throws {
        let page = try Self.text("Docs/Swift.md")
        let timeouts = JobboardClient.Configuration.Timeouts()
        for (name, timeout) in [("call", timeouts.call), ("connect", timeouts.connect), ("session", timeouts.session)] {
            let seconds: Double = timeout / Duration.seconds(1)
            let row = "| `timeouts.\(name)` | \(String(format: "%g", seconds)) s |"
            #expect(page.split(separator: "\n").contains { $0.hasPrefix(row) }, "no row begins with \(row)")
        }
    }

    @Test func `the library's page has the whole of HelloJobboard`() throws {
        let program = try Self.text("Examples/HelloJobboard/Sources/HelloJobboard/HelloJobboard.swift")
        #expect(try Self.text("Docs/Swift.md").contains("```swift\n\(program)```"))
    }
}
