import CommandSupport
import Glibc
import BoardRules
import WireFormat

/// Follows the files that the demo's workers append to with `jobboard work --record`. Each line is a JSON object with a job's
/// uuid, fence and worker, which `DemoVerdict` checks.
struct RecordReader {
    private struct Source {
        var path: String
        /// The descriptor; -1 while the file isn't open.
        var file: Int32 = -1
        /// The beginning of a line whose end has not been written yet.
        var partialLine: [UInt8] = []
    }

    private var sources: [Source]
    private(set) var records: [DemoVerdict.Record] = []

    init(paths: [String]) {
        sources = paths.map { Source(path: $0) }
    }

    /// Adds the lines that were written since the last call to `records`. A file that can't be opened yet is skipped.
    mutating func readOn() throws(CommandFailure) {
        for offset in sources.indices {
            if sources[offset].file < 0 { sources[offset].file = open(sources[offset].path, O_RDONLY | O_CLOEXEC) }
            guard sources[offset].file >= 0 else { continue }
            try readNewLines(ofSource: offset)
        }
    }

    private mutating func readNewLines(ofSource offset: Int) throws(CommandFailure) {
        var piece = [UInt8](repeating: 0, count: 64 << 10)
        while true {
            let count = read(sources[offset].file, &piece, piece.count)
            guard count > 0 else { return }
            sources[offset].partialLine += piece[..<count]
            var lines = sources[offset].partialLine.split(separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false)
            sources[offset].partialLine = Array(lines.removeLast())
            for line in lines { records.append(try Self.record(Array(line))) }
        }
    }

    static func record(_ line: [UInt8]) throws(CommandFailure) -> DemoVerdict.Record {
        guard let members = try? JSONReader.read(line).members,
            let job = members.first(where: { $0.name == "uuid" })?.value.string.flatMap({ JobID($0) }),
            let fence = members.first(where: { $0.name == "fence" })?.value.unsigned,
            let who = members.first(where: { $0.name == "who" })?.value.string
        else { throw .failed("a worker recorded '\(String(decoding: line, as: UTF8.self))'") }
        return DemoVerdict.Record(job: job, fence: fence, who: who)
    }

    mutating func close() {
        for offset in sources.indices where sources[offset].file >= 0 {
            _ = Glibc.close(sources[offset].file)
            sources[offset].file = -1
        }
    }
}
