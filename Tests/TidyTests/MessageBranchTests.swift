import Foundation
import Testing

/// No code branches on the text of a message: a new wording would change what it does. Errors have a code or a cause instead.
///
/// The exceptions are the places that translate a sentence which arrives as nothing else: from a released format
/// (`JobboardError+Wording`, the `reason` of a repair, a job's `dependency failed`, `cancelled` and `outcome unknown`),
/// from ArgumentParser, from BoringSSL, or from a node's standard error. `Machine` looks for a key of `/proc/cpuinfo` that
/// has two words, and the simulator for the name of the budget in a refusal.
struct MessageBranchTests {
    private static let message = #"(?i:message|(?<!Value)description|reason|failure|trouble|problem|cause|error|lastLine)"#
    private static let search =
        #"\.(?i:contains|includes|hasPrefix|hasSuffix|starts(with)?|endswith|(first|whole|prefix)?match(es)?|(first)?range"#
        + #"|trimmingPrefix|indexOf)\("#
    private static let sentence = #"["'](\\\(\w+\)|[\w ])*[a-z] [a-z]"#
    private static let patterns = [
        // A message is searched, or compared with a text.
        message + #"[?!)"]*(\.(lowercased|lower|toLowerCase)\(\))?"# + search,
        message + #" [!=]==? (["'][^"']* |Self\.|BoardMachine\.dependencyFailed|RepairStatus\.)"#,
        #"["'] (not )?in (str\(|[\w.]*(message|reason|cause)\b)"#,
        #"(re\.(search|match|fullmatch)|\.test|\.exec)\(.*(\bstr\(|message\))"#,
        // Whatever its name is, something is searched for a sentence, or compared with one.
        "(" + search + #"(of: |with: )?|[!=]==? |case )"# + sentence,
    ]

    private let branch: NSRegularExpression

    init() throws { branch = try NSRegularExpression(pattern: Self.patterns.joined(separator: "|")) }

    private func branches(_ line: String) -> Bool {
        branch.firstMatch(in: line, range: NSRange(location: 0, length: line.utf16.count)) != nil
    }

    @Test func `branches on messages are recognised in Swift, Python and JavaScript`() {
        let bad = [
            #"if error.message.contains("TLS") {"#, #"words.contains { failure?.message.hasPrefix($0) }"#,
            #"if "\(error)".lowercased().contains("eof") {"#, #"if reason != "connection closed" {"#,
            #"text.hasSuffix("requires a token")"#, #"case "no known leader": retry()"#, #"if "issuer" in cause:"#,
            #"if "refused" not in str(e):"#, #"re.search("timed", error.message)"#, "error.message.includes('token')",
            "/token/.test(error.message)",
        ]
        let good = [
            "error.cause?.kind == .tls", #"url.contains("://")"#, "reasons.contains(.paused)", "reason === 'paused'",
            #"if "error" in outcome:"#, "left.message == right.message",
        ]
        for line in bad { #expect(branches(line), "\(line)") }
        for line in good { #expect(!branches(line), "\(line)") }
    }

    @Test func `no code branches on the text of a message`() throws {
        let files = (SourceTree.swift + SourceTree.read([".py", ".js"])).filter { file in
            ["Sources/", "Clients/"].contains(where: file.path.hasPrefix) && !file.path.hasSuffix(".min.js")
        }
        var findings: [(path: String, what: String)] = []
        for file in files {
            for (number, line) in file.lines.enumerated() where branches(String(line)) {
                findings.append((file.path, "line \(number + 1) reads a message; give the error a code or a cause"))
            }
        }
        try Exceptions.judge("messages", findings)
    }
}
