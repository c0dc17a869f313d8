import ArgumentParser
import CommandSupport
import WireFormat

/// The result of `jobboard check`, in the terms of a Nagios plugin.
struct CheckResult: Equatable {
    /// The raw value is the exit code.
    enum State: Int32, Comparable {
        case ok, warning, critical, unknown

        static func < (left: State, right: State) -> Bool { left.rawValue < right.rawValue }
    }

    /// A figure, with the values above which it is a problem.
    struct Figure: Equatable {
        var name: String
        var value: UInt64
        var unit = ""
        var warning: UInt64?
        var critical: UInt64?

        var state: State { value > critical ?? .max ? .critical : value > warning ?? .max ? .warning : .ok }
    }

    enum Format: String, ExpressibleByArgument, CaseIterable {
        case nagios, json
    }

    let state: State
    let summary: String
    let figures: [Figure]

    /// The state is the worst of the given one and those of the figures.
    init(_ state: State = .ok, _ summary: String, _ figures: [Figure] = []) {
        self.state = figures.map(\.state).reduce(state, max)
        self.summary = summary
        self.figures = figures
    }

    func text(of check: String, as format: Format) -> String { (format == .json ? json(check) : nagios(check)) + "\n" }

    private func nagios(_ check: String) -> String {
        // A bar would begin the performance data.
        let text: [String] = Console.printable(summary).unicodeScalars.map { $0 == "|" ? "/" : String($0) }
        let line = "JOBBOARD \(check) \(state)".uppercased() + " - " + text.joined()
        let data = figures.map { figure in
            let limits = [figure.warning, figure.critical].map { $0.map { "\($0)" } ?? "" }
            return "\(figure.name)=\(figure.value)\(figure.unit);\(limits[0]);\(limits[1]);0"
        }
        return data.isEmpty ? line : line + " | " + data.joined(separator: " ")
    }

    private func json(_ check: String) -> String {
        var writer = JSONWriter()
        writer.beginObject()
        writer.field("check", check)
        writer.field("state", "\(state)")
        writer.field("summary", summary)
        writer.key("figures")
        writer.beginObject()
        for figure in figures { writer.field(figure.name, figure.value) }
        writer.endObject()
        writer.endObject()
        return writer.text
    }
}
