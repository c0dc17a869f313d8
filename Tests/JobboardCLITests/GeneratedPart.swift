import Foundation
import Testing

/// The part of a page in `Docs` that is rendered from the code. It stands between two markers.
struct GeneratedPart {
    static let docs = URL(filePath: #filePath).deletingLastPathComponent().deletingLastPathComponent()
        .deletingLastPathComponent().appending(path: "Docs")

    private let name: String
    private let page: String
    private let range: Range<String.Index>

    init(of name: String) throws {
        let page = try String(contentsOf: Self.docs.appending(path: name), encoding: .utf8)
        let begin = try #require(page.range(of: "<!-- generated: begin -->\n\n"), "\(name) lacks a marker")
        let end = try #require(page.range(of: "\n<!-- generated: end -->"), "\(name) lacks a marker")
        self.name = name
        self.page = page
        range = begin.upperBound..<end.lowerBound
    }

    var text: String { String(page[range]) }

    /// Compares the part with what the code renders. With `UPDATE_DOCS=1`, writes that into the page instead.
    func expect(_ rendered: String) throws {
        guard text != rendered else { return }
        if ProcessInfo.processInfo.environment["UPDATE_DOCS"] == "1" {
            let new = page.replacingCharacters(in: range, with: rendered)
            return try new.write(to: Self.docs.appending(path: name), atomically: true, encoding: .utf8)
        }
        Issue.record("Docs/\(name) differs from the code: run 'UPDATE_DOCS=1 Scripts/test --filter GeneratedDocsTests'")
    }
}
