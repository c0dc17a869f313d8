import ArgumentParser
import CommandSupport
import WireFormat

/// The option `-o`.
struct OutputOptions: ParsableArguments {
    @Option(
        name: .shortAndLong,
        help: ArgumentHelp(
            "Output format: table, json, jsonl or id. Default: table on a terminal, otherwise jsonl.", valueName: "form",
            variable: "JOBBOARD_OUTPUT"))
    var output: OutputFormat?

    var format: OutputFormat {
        output ?? (Console.isOutputTerminal ? .table : .jsonl)
    }

    /// Prints what is not a list: as text, unless something else was asked for, also if no terminal reads it.
    /// - Parameters:
    ///   - lines: the text.
    ///   - ids: what `-o id` prints; nil for the text.
    ///   - json: writes the fields of the JSON object.
    func print(_ lines: [String], ids: [String]? = nil, json: (inout JSONWriter) -> Void) throws(CommandFailure) {
        switch output {
        case nil, .table: try Self.print(lines)
        case .id: try Self.print(ids ?? lines)
        case .json, .jsonl:
            var writer = JSONWriter()
            writer.beginObject()
            json(&writer)
            writer.endObject()
            writer.endLine()
            try Console.write(writer.bytes)
        }
    }

    private static func print(_ lines: [String]) throws(CommandFailure) {
        for line in lines { try Console.write((Console.isOutputTerminal ? Console.printable(line) : line) + "\n") }
    }
}

/// The format of data on standard output.
enum OutputFormat: String, ExpressibleByArgument, CaseIterable {
    /// Aligned columns for people.
    case table
    /// One JSON value.
    case json
    /// One JSON value per line.
    case jsonl
    /// Only the ids, one per line.
    case id
}
