import BoardRules
import CommandSupport
import WireFormat

/// Prints bulk operations, and what one would do.
enum BulkPrinter {
    private static let columns: [TextTable.Column] = [
        .init("ID", .right), .init("BOARD"), .init("ACTION"), .init("STATE"), .init("DONE", .right), .init("CHANGED", .right),
        .init("SKIPPED", .right), .init("STARTED"), .init("WHO"), .init("FILTER"),
    ]

    static func print(_ operations: [BulkOperation], _ format: OutputFormat) throws(CommandFailure) {
        try RowPrinter.print(
            operations, format, columns: columns, id: { "\($0.id)" }, json: { $0.write($1) },
            cells: { operation in
                let want = operation.request
                return [
                    "\(operation.id)", want.board, want.action.name, operation.state.name, share(of: operation),
                    Figures.grouped(operation.changed), Figures.grouped(operation.skipped), RFC3339.text(operation.startedOn),
                    want.worker ?? "-", want.filter.isEmpty ? "-" : want.filter.description,
                ]
            })
    }

    /// Prints the one operation that a command is about.
    static func printOne(_ operation: BulkOperation, _ format: OutputFormat) throws(CommandFailure) {
        guard format == .json else { return try print([operation], format) }
        var writer = JSONWriter()
        writer.write(operation)
        writer.endLine()
        try Console.write(writer.bytes)
    }

    /// How much of its way the operation has gone.
    static func share(of operation: BulkOperation) -> String {
        if operation.state == .done { return "100 %" }
        // The estimate leaves out the archive.
        if operation.request.purgesComplete, operation.examined > operation.expected { return "-" }
        // Below 100 until it has ended, since the number of jobs to look at is an estimate.
        return "\(min(99, operation.examined * 100 / max(1, operation.expected))) %"
    }

    /// The first jobs that an operation would change; as JSON with the counts.
    static func print(_ preview: BulkPreview, _ format: OutputFormat) throws(CommandFailure) {
        switch format {
        case .table, .id:
            var printer = JobPrinter(format, isList: true)
            for job in preview.sample { try printer.add(job) }
            try printer.finish()
        case .json, .jsonl:
            var writer = JSONWriter()
            writer.write(preview)
            writer.endLine()
            try Console.write(writer.bytes)
        }
    }
}
