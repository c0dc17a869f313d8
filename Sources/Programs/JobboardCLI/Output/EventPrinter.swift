import BoardRules
import CommandSupport
import WireFormat

/// Prints events in the chosen format as they arrive.
struct EventPrinter {
    private static let pieceBytes = 64 << 10
    /// The columns have fixed widths, since a stream of events has no last one to wait for.
    private static let columns: [(title: String, width: Int, alignment: TextTable.Alignment)] = [
        ("POSITION", 8, .right), ("TIME", 24, .left), ("EVENT", 13, .left), ("JOB", 36, .left), ("NAME", 20, .left),
        ("OWNER", 16, .left), ("FENCE", 6, .right), ("FAILURE", TextTable.widest, .left),
    ]

    private let format: OutputFormat
    private var pending: [UInt8] = []
    private var isFirst = true

    init(_ format: OutputFormat) { self.format = format }

    /// The event may be printed later, together with others; see `flush`.
    mutating func add(_ event: JobEvent) throws(CommandFailure) {
        pending += text(of: event)
        if pending.count >= Self.pieceBytes { try flush() }
    }

    mutating func flush() throws(CommandFailure) {
        try Console.write(pending)
        pending.removeAll(keepingCapacity: true)
    }

    /// Prints what is pending, and the end of a JSON array.
    mutating func finish() throws(CommandFailure) {
        pending += end
        try flush()
    }

    /// What is printed after the last event.
    var end: [UInt8] { format == .json ? Array((isFirst ? "[]\n" : "\n]\n").utf8) : [] }

    /// What is printed for the next event, with what comes before the first one.
    mutating func text(of event: JobEvent) -> [UInt8] {
        defer { isFirst = false }
        switch format {
        case .table: return Array(((isFirst ? Self.line(Self.columns.map(\.title)) : "") + Self.line(cells(of: event))).utf8)
        case .id: return Array("\(event.position)\n".utf8)
        case .json, .jsonl:
            var writer = JSONWriter()
            writer.write(event)
            let json = writer.bytes
            return format == .json ? Array((isFirst ? "[\n" : ",\n").utf8) + json : json + [UInt8(ascii: "\n")]
        }
    }

    private func cells(of event: JobEvent) -> [String] {
        [
            "\(event.position)", RFC3339.text(event.time), event.kind.name, event.job.map { "\($0)" } ?? "", event.name ?? "",
            event.owner ?? "", event.fence.map(String.init) ?? "", event.remark,
        ].map(TextTable.printable)
    }

    private static func line(_ cells: [String]) -> String {
        TextTable.line(zip(cells, columns).map { ($0, $1.width, $1.alignment) }) + "\n"
    }
}
