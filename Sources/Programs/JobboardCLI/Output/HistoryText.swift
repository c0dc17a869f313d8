import BoardRules
import CommandSupport
import WireFormat

/// A job's history in the chosen format.
enum HistoryText {
    private static let columns: [TextTable.Column] = [
        .init("POSITION", .right), .init("TIME"), .init("EVENT"), .init("OWNER", .left, .cut),
        .init("FENCE", .right, .optional), .init("FAILURE", .left, .cut),
    ]

    static func text(of history: JobHistory, _ format: OutputFormat) -> [UInt8] {
        switch format {
        case .table:
            var table = TextTable(columns)
            for event in history.events {
                table.add([
                    "\(event.position)", RFC3339.text(event.time), event.kind.name, event.owner ?? "",
                    event.fence.map(String.init) ?? "", event.remark,
                ])
            }
            return Array(table.text.utf8)
        case .id, .jsonl:
            var printer = EventPrinter(format)
            return history.events.flatMap { printer.text(of: $0) }
        case .json:
            var writer = JSONWriter()
            writer.beginObject()
            writer.key("events")
            writer.beginArray()
            for event in history.events { writer.write(event) }
            writer.endArray()
            writer.field("complete", history.isComplete)
            writer.endObject()
            writer.endLine()
            return writer.bytes
        }
    }
}
