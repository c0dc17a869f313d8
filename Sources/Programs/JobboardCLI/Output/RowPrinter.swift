import CommandSupport
import WireFormat

/// Prints a list that is short enough to be read at once, in the chosen format.
enum RowPrinter {
    /// The labels and values of one thing. Those without a value are left out.
    typealias Card = [(label: String, value: String?)]

    static func printOne(_ card: Card, _ format: OutputFormat, id: String, json: (inout JSONWriter) -> Void)
        throws(CommandFailure)
    {
        switch format {
        case .table:
            for case (let label, let value?) in card {
                try Console.write(label + String(repeating: " ", count: 17 - label.count) + Console.printable(value) + "\n")
            }
        case .id: try Console.write(id + "\n")
        case .json, .jsonl: try ExplanationText.writeJSON(json)
        }
    }

    static func print<Row>(
        _ rows: [Row], _ format: OutputFormat, columns: [TextTable.Column], id: (Row) -> String,
        json: (inout JSONWriter, Row) -> Void, cells: (Row) -> [String]
    ) throws(CommandFailure) {
        func text(_ row: Row) -> String {
            var writer = JSONWriter()
            json(&writer, row)
            return String(decoding: writer.bytes, as: UTF8.self)
        }
        switch format {
        case .table:
            guard !rows.isEmpty else { return }
            var table = TextTable(columns)
            for row in rows { table.add(cells(row)) }
            try Console.write(table.text)
        case .json: try Console.write("[" + rows.map(text).joined(separator: ",\n") + "]\n")
        case .jsonl: for row in rows { try Console.write(text(row) + "\n") }
        case .id:
            for row in rows { try Console.write(Console.isOutputTerminal ? Console.printable(id(row)) + "\n" : id(row) + "\n") }
        }
    }
}
