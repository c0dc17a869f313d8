import Foundation
import Testing

/// The messages of the board's rules are replicated state, so a change of one is a change of format.
struct StoredMessageTests {
    /// The sources whose texts end up in refusals, jobs and events.
    private static let paths = [
        "BoardState/Rules/", "BoardState/Sessions/", "BoardState/Bulk/", "BoardRules/Bulk/BulkRequest",
        "BoardRules/Bulk/BulkOperation", "BoardState/Boards/", "BoardState/Groups/", "BoardState/Schedules/",
        "BoardState/Dependencies/", "BoardState/Workflows/", "BoardState/Validation/", "BoardState/Explanations/",
        "BoardState/Conversations/BoardMachine+Requests",
    ]

    /// The string literals of Swift code, with `%` for each interpolation. Literals that are joined with `+` count as one.
    /// Comments and the messages of assertions are left out.
    static func literals(in code: String) -> [String] {
        let lines = code.split(separator: "\n").filter { line in
            !line.drop { $0 == " " }.hasPrefix("//")
                && !["precondition", "require(", "assert("].contains { line.contains($0) }
        }
        var rest = Substring(lines.joined(separator: "\n").replacing(#/"\n\s*\+ "/#, with: ""))
        var found: [String] = []
        func readLiteral() {
            var text = ""
            while let character = rest.popFirst(), character != "\"" {
                guard character == "\\", let escaped = rest.popFirst() else {
                    text.append(character)
                    continue
                }
                text.append(escaped == "(" ? "%" : escaped)
                var depth = escaped == "(" ? 1 : 0
                while depth > 0, let inner = rest.popFirst() {
                    if inner == "\"" { readLiteral() }
                    if inner == "(" { depth += 1 }
                    if inner == ")" { depth -= 1 }
                }
            }
            found.append(text)
        }
        while let character = rest.popFirst() {
            if character == "\"" { readLiteral() }
        }
        return found.filter { !$0.isEmpty }
    }

    @Test func `literals are read with their interpolations`() {
        let code = #"""
            // "a comment"
            precondition(x, "an assertion")
            f("job \(g(a) ?? "gone") is "
                + "\"late\"")
            """#
        #expect(Self.literals(in: code) == ["gone", #"job % is "late""#])
    }

    @Test func `the rules keep their stored messages byte for byte`() {
        let files = SourceTree.swift.filter { file in Self.paths.contains { file.path.hasPrefix("Sources/Core/" + $0) } }
        let found = Set(files.flatMap { Self.literals(in: $0.text) })
        let why: Comment = """
            Sessions keep refusals with their messages, and snapshots and digests include them: nodes of two versions would \
            disagree about the same log. Restore the text and reword it in JobboardError+Wording.swift. Add to \
            StoredMessages only for a new command or a new format.
            """
        let stored = Set(StoredMessages.all + StoredMessages.ofFormatTwo + StoredMessages.ofFormatFour).union(
            StoredMessages.ofFormatFive + StoredMessages.ofFormatSix + StoredMessages.ofFormatSeven)
        #expect(stored.subtracting(found).sorted() == [], why)
        #expect(found.subtracting(stored).sorted() == [], why)
    }

    @Test func `the client rewords only messages that the rules have, and keeps their values`() throws {
        let table = try #require(SourceTree.swift.first { $0.name == "JobboardError+Wording" }).text
        let rules = SourceTree.swift.filter { $0.path.hasPrefix("Sources/Core/BoardState/") }
        let stored = rules.flatMap { Self.literals(in: $0.text) }
        let pairs = table.matches(of: #/\(\s*("[^"]+"(?: \+ "[^"]+")*),\s+"([^"]+)"\s*\)/#).map { ($0.output.1, $0.output.2) }
        try #require(pairs.count > 40)
        for (old, new) in pairs {
            let pieces = Self.literals(in: String(old))
            #expect(old.count { $0 == "%" } == new.count { $0 == "%" }, "\(old)")
            // The rules fill in the state of a key's job separately.
            for piece in pieces.flatMap({ $0.split(separator: ", which is % and") }) {
                #expect(stored.contains { $0.contains(piece) }, "no rule has the message \(old)")
            }
        }
    }
}
