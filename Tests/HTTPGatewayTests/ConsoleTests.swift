import Crypto
import Foundation
import TestSupport
import Testing

@testable import HTTPGateway

@Suite(.alone, .timeLimit(.minutes(5))) struct ConsoleTests {
    private static let folder = URL(filePath: #filePath).deletingLastPathComponent()
        .appending(path: "../../Sources/Node/CConsole").standardizedFileURL

    private static func text(_ name: String) throws -> String {
        try String(contentsOf: folder.appending(path: "Files/\(name)"), encoding: .utf8)
    }

    @Test func `the program has all files of the console, as they are in the repository`() throws {
        let names = try FileManager.default.contentsOfDirectory(atPath: Self.folder.appending(path: "Files").path)
        #expect(ConsoleFile.all.map(\.name).sorted() == names.sorted())
        for file in ConsoleFile.all {
            let data = try Data(contentsOf: Self.folder.appending(path: "Files/\(file.name)"))
            #expect(file.bytes == [UInt8](data), "\(file.name)")
        }
    }

    @Test func `libraries are those that ThirdParty names, unchanged`() throws {
        let page = try String(contentsOf: Self.folder.appending(path: "ThirdParty.md"), encoding: .utf8)
        let rows = page.matches(of: /\| `([^`]+)` \|.*`([0-9a-f]{64})` \|/)
        #expect(Set(rows.map { String($0.1) }) == Set(ConsoleFile.all.map(\.name).filter { $0.contains(".min.") }))
        for row in rows {
            let file = try #require(ConsoleFile.find(String(row.1)))
            let digest = SHA256.hash(data: file.bytes).map { ($0 < 16 ? "0" : "") + String($0, radix: 16) }.joined()
            #expect(digest == row.2, "\(file.name)")
        }
    }

    /// What the policy forbids would fail in the browser without a word.
    @Test func `the page has no scripts or styles of its own, and every import is a file of the console`() throws {
        let page = try Self.text(ConsoleFile.page)
        #expect(page.matches(of: /<script[^>]*>/).count == 1 && page.contains("></script>"))
        #expect(!page.contains("<style") && page.firstMatch(of: /\s(style|on[a-z]+)=/) == nil)
        var named = Set(page.matches(of: /"console\/([^"]+)"/).map { String($0.1) })
        for file in ConsoleFile.all where file.name.hasSuffix(".js") && !file.name.contains(".min.") {
            let text = try Self.text(file.name)
            #expect(text.firstMatch(of: /\bstyle="|innerHTML|\beval\(|new Function/) == nil, "\(file.name)")
            named.formUnion(text.matches(of: /(?:from |import\()'\.\/([^']+)'/).map { String($0.1) })
        }
        #expect(named == Set(ConsoleFile.all.map(\.name)).subtracting([ConsoleFile.page]))
    }

    @Test func `a browser gets the page with a policy that allows nothing foreign, and its files`() async throws {
        try await TestGateway.with({ $0.others = { [2: "127.0.0.1:7302"] } }) { gateway in
            let page = try await gateway.get("/", ["Accept": "text/html,application/xhtml+xml,*/*;q=0.8"])
            #expect(page.status == 200 && page.headers["content-type"] == "text/html; charset=utf-8")
            let policy = page.headers["content-security-policy"] ?? ""
            #expect(policy.hasPrefix("default-src 'none'; script-src 'self'; style-src 'self';"))
            #expect(policy.contains("connect-src 'self' http://127.0.0.1:7302;") && !policy.contains("unsafe"))
            let script = try await gateway.get("/console/app.js", ["Accept": "*/*"])
            #expect(script.status == 200 && script.headers["content-type"] == "text/javascript; charset=utf-8")
            let tag = try #require(script.headers["etag"])
            #expect(try await gateway.get("/console/app.js", ["If-None-Match": tag]).status == 304)
            #expect(try await gateway.get("/console/other.js").status == 404)
        }
    }
}
