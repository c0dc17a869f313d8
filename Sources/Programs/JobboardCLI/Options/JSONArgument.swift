import BoardRules
import CommandSupport
import Glibc
import Transport
import WireFormat

/// JSON given on the command line: the text itself, `@FILE`, or `-` for standard input.
enum JSONArgument {
    /// In bytes. Far more than a board accepts; an endless input is refused at this length.
    private static let longest = 16 << 20

    /// Reads and validates the JSON, so that a typing error is reported before anything is sent.
    static func read(
        _ argument: String, option: String, deepest: Int = JSONReader.maximumDepth, ifTooLarge: () -> Void = {}
    ) throws(CommandFailure) -> [UInt8] {
        let isFile = argument == "-" || argument.hasPrefix("@")
        let bytes: [UInt8]
        do throws(WireError) {
            let path = argument == "-" ? nil : String(argument.dropFirst())
            bytes =
                isFile
                ? try FileBytes.text(path, limit: longest, ifTooLarge: ifTooLarge)
                : Array(argument.trimmingPrefix("\u{feff}").utf8)
        } catch {
            throw .usage("\(option): \(error.message)")
        }
        do {
            // Only the value: a line feed at the end of a file is not part of it.
            return Array(bytes[try JSONReader.readFile(bytes, deepest: deepest).range])
        } catch {
            throw .usage("\(option): not JSON: \(error.message)\(isFile ? "" : advice(for: argument))")
        }
    }

    static func read(ifGiven argument: String?, option: String) throws(CommandFailure) -> [UInt8]? {
        try argument.map { text throws(CommandFailure) in try read(text, option: option) }
    }

    /// A job as in `jobboard post --from`.
    static func job(_ argument: String, option: String, ifTooLarge: () -> Void = {}) throws(CommandFailure) -> NewJob {
        let json = try read(argument, option: option, deepest: JSONReader.maximumDepth + 1, ifTooLarge: ifTooLarge)
        do {
            return try NewJobJSON.read(json)
        } catch {
            throw .usage("\(option): \(error.message)")
        }
    }

    /// The same, or only the job's name.
    static func job(namedBy argument: String, option: String) throws(CommandFailure) -> NewJob {
        argument.hasPrefix("{") || argument.hasPrefix("@") ? try job(argument, option: option) : NewJob(name: argument)
    }

    private static func advice(for argument: String) -> String {
        if argument.hasSuffix(".json") || access(argument, R_OK) == 0 { return "; for a file, write @\(argument)" }
        return argument.first?.isLetter == true ? "; a string needs quotes, such as '\"hello\"'" : ""
    }
}
