import CommandSupport
import Simulation

/// How a search without a violation ended.
enum SearchEnd: Equatable {
    case complete
    /// The option whose limit was reached, and its value.
    case stopped(by: String, at: Int)

    init(_ report: SearchReport, within bounds: SearchBounds) {
        if report.isExhausted {
            self = .complete
        } else {
            self =
                report.depth >= bounds.depth ? .stopped(by: "depth", at: bounds.depth) : .stopped(by: "states", at: bounds.states)
        }
    }

    var limit: String? { if case .stopped(let option, _) = self { option } else { nil } }

    var text: String { if case .stopped(let option, let value) = self { "stopped at --\(option) \(value)" } else { "complete" } }

    /// A table of the searches, and a last line that can stand alone.
    static func summary(_ ends: [(name: String, end: SearchEnd)]) -> String {
        var table = TextTable([.init("BOUNDS"), .init("SEARCH")])
        for (name, end) in ends { table.add([name, end.text]) }
        let stopped = ends.filter { $0.end != .complete }.map(\.name)
        let rest = stopped.isEmpty ? "" : "; stopped early: \(stopped.joined(separator: ", "))"
        return table.text + "\nno violation; \(ends.count - stopped.count) of \(ends.count) searches complete\(rest)\n"
    }
}
