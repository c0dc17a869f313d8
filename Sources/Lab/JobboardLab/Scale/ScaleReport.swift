import CommandSupport

/// What was measured, and the promises that were broken.
struct ScaleReport: Sendable {
    private var rows: [[String]] = []
    private(set) var findings: [String] = []

    /// `limit`: what was promised.
    mutating func add(_ what: String, _ result: String, limit: String = "") { rows.append([what, result, limit]) }

    /// Adds a time, which is a finding if it is longer than the limit.
    mutating func add(_ what: String, _ time: Duration, within limit: Duration? = nil) {
        add(what, Self.text(time), limit: limit.map(Self.text) ?? "")
        if let limit, time > limit { find("\(what): \(Self.text(time)), more than \(Self.text(limit))") }
    }

    /// Adds a number that should be zero.
    mutating func add(_ what: String, none count: some BinaryInteger) {
        add(what, Figures.grouped(count), limit: "0")
        if count != 0 { find("\(what): \(Figures.grouped(count))") }
    }

    mutating func find(_ text: String) { findings.append(text) }

    var text: String {
        var table = TextTable([.init("MEASURED"), .init("RESULT", .right), .init("PROMISED", .right)])
        for row in rows { table.add(row) }
        let verdict = findings.isEmpty ? "GOOD" : "BAD: " + findings.joined(separator: "; ")
        return table.text + "verdict   \(verdict)\n"
    }

    private static func text(_ time: Duration) -> String {
        time < .seconds(1) ? Figures.fixed(time.inSeconds * 1000, 1) + " ms" : Figures.fixed(time.inSeconds, 2) + " s"
    }
}
