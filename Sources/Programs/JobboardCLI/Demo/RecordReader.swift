import CommandSupport
import Glibc
import BoardRules
import WireFormat

/// Reads the files in which the workers record their jobs, while they grow.
struct RecordReader {
    private struct Source {
        var path: String
        var file: Int32 = -1
        /// The beginning of a line whose end has not been written yet.
        var rest: [UInt8] = []
    }

    private var sources: [Source]
    private(set) var records: [DemoVerdict.Record] = []

    init(paths: [String]) {
        sources = paths.map { Source(path: $0) }
    }

    /// Reads the lines that were written since the last call.
    mutating func readOn() throws(CommandFailure) {
        for offset in sources.indices {
            if sources[offset].file < 0 { sources[offset].file = open(sources[offset].path, O_RDONLY | O_CLOEXEC) }
            guard sources[offset].file >= 0 else { continue }
            try readOn(offset)
        }
    }

    private mutating func readOn(_ offset: Int) throws(CommandFailure) {
        var piece = [UInt8](repeating: 0, count: 64 << 10)
        while true {
            let count = read(sources[offset].file, &piece, piece.count)
            guard count > 0 else { return }
            sources[offset].rest += piece[..<count]
            var lines = sources[offset].rest.split(separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false)
            sources[offset].rest = Array(lines.removeLast())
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
