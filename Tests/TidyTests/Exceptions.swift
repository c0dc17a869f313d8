import Foundation
import Testing

/// What a rule finds is compared with the exceptions in `Exceptions/RULE.txt`: a file may have at most as many findings as are
/// listed there, and one that has none any more must be taken off the list. So the lists only shrink.
///
/// `UPDATE_TIDY=1` writes the lists again, for files that were renamed or improved; a number that grows needs a reason.
enum Exceptions {
    /// `findings`: a path and what is wrong there, a line each.
    static func judge(_ rule: String, _ findings: [(path: String, what: String)]) throws {
        let file = URL(filePath: #filePath).deletingLastPathComponent().appending(path: "Exceptions").appending(
            path: "\(rule).txt")
        let found = Dictionary(grouping: findings, by: \.path)
        if ProcessInfo.processInfo.environment["UPDATE_TIDY"] == "1" {
            let lines = found.keys.sorted().map { "\(found[$0]!.count) \($0)\n" }
            try lines.joined().write(to: file, atomically: true, encoding: .utf8)
        }
        var allowed: [String: Int] = [:]
        for line in try String(contentsOf: file, encoding: .utf8).split(separator: "\n") {
            let parts = line.split(separator: " ", maxSplits: 1)
            allowed[String(parts[1])] = Int(parts[0])
        }
        for (path, all) in found.sorted(by: { $0.key < $1.key }) where all.count > allowed[path] ?? 0 {
            let more = allowed[path].map { " (\(all.count) findings, at most \($0) are excepted)" } ?? ""
            Issue.record("\(path)\(more):\n\(all.prefix(5).map(\.what).joined(separator: "\n"))")
        }
        for path in allowed.keys.sorted() where found[path] == nil {
            Issue.record("\(path) is tidy, or gone: remove it from Tests/TidyTests/Exceptions/\(rule).txt")
        }
    }
}
