import CommandSupport
import WireFormat

/// Finds the jobs in JSON that arrives in pieces: one per line, pretty-printed, or in arrays.
///
/// It only matches brackets. A broken line must not swallow those after it, so a record also ends before a line that starts with
/// `{` where no value can follow.
struct JSONSplitter {
    /// Whether each job so far has had a line of its own, outside of any array.
    private(set) var hasLinePerJob = true
    private var record: FileRecord?
    private var place = (line: 1, column: 1)
    private var depth = 0
    private var isInArray = false
    private var isInString = false
    private var isEscaped = false
    /// The record is not an object or has text after it, so it takes the rest of its line.
    private var isBroken = false
    /// The last byte that is not white space, and its line.
    private var previous = (byte: UInt8(0), line: 0)

    mutating func add(_ bytes: [UInt8]) throws(CommandFailure) -> [FileRecord] {
        var found: [FileRecord] = []
        for byte in bytes {
            if !byte.isBlank, record?.text.first == UInt8(ascii: "["), !isInArray, !isBroken { decideArray(byte, &found) }
            if record != nil, endsRecord(byte) { end(into: &found) }
            if record == nil { begin(byte) }
            if record != nil { take(byte) }
            if !byte.isBlank { previous = (byte, place.line) }
            place = byte == 0x0a ? (place.line + 1, 1) : (place.line, place.column + (byte & 0xc0 == 0x80 ? 0 : 1))
        }
        try record?.requireBoundedLength()
        return found
    }

    mutating func finish() -> [FileRecord] {
        var found: [FileRecord] = []
        let isCutOff = isInArray && depth == 0
        end(into: &found)
        // Reading this as a job reports that the file ends too early.
        if isCutOff { found.append(FileRecord(line: place.line, column: place.column, text: [UInt8(ascii: "[")])) }
        return found
    }

    /// `byte` follows a `[`, which may also start a line such as `[INFO] done`.
    private mutating func decideArray(_ byte: UInt8, _ found: inout [FileRecord]) {
        if byte == UInt8(ascii: "{") || byte == UInt8(ascii: "]") {
            record = nil
            depth = 0
            isInArray = true
            hasLinePerJob = false
        } else if previous.line < place.line {
            end(into: &found)
        } else {
            isBroken = true
        }
    }

    private mutating func endsRecord(_ byte: UInt8) -> Bool {
        if byte == 0x0a { return isBroken || isInString || depth == 0 }
        guard !isBroken, !isInString else { return false }
        guard depth == 0 else {
            return byte == UInt8(ascii: "{") && previous.line < place.line && !":[,".utf8.contains(previous.byte)
        }
        guard byte == UInt8(ascii: ",") || byte == UInt8(ascii: "{") || isInArray && byte == UInt8(ascii: "]") else {
            isBroken = !byte.isBlank && !isInArray
            return false
        }
        hasLinePerJob = false
        return true
    }

    private mutating func begin(_ byte: UInt8) {
        guard !byte.isBlank, byte != UInt8(ascii: ",") else { return }
        if isInArray, byte == UInt8(ascii: "]") {
            isInArray = false
        } else {
            record = FileRecord(line: place.line, column: place.column)
            depth = 0
            isInString = false
            isEscaped = false
            isBroken = !"{[".utf8.contains(byte) && !isInArray
        }
    }

    private mutating func take(_ byte: UInt8) {
        record?.text.append(byte)
        if isInString {
            isInString = isEscaped || byte != UInt8(ascii: "\"")
            isEscaped = !isEscaped && byte == UInt8(ascii: "\\")
        } else if byte == UInt8(ascii: "\"") {
            isInString = true
        } else if byte | 0x20 == UInt8(ascii: "{") {
            // Square brackets differ from braces in that one bit.
            depth += 1
        } else if byte | 0x20 == UInt8(ascii: "}") {
            depth = max(depth - 1, 0)
        }
    }

    private mutating func end(into found: inout [FileRecord]) {
        guard var ended = record.take() else { return }
        while ended.text.last?.isBlank == true { ended.text.removeLast() }
        found += Self.separated(ended)
    }

    /// Invalid JSON in which every line starts an object is a broken line and its successors.
    private static func separated(_ record: FileRecord) -> [FileRecord] {
        guard record.text.contains(0x0a) else { return [record] }
        let lines = record.text.split(separator: 0x0a, omittingEmptySubsequences: false).enumerated()
            .filter { $0.element.contains { !$0.isBlank } }
        guard lines.allSatisfy({ $0.element.first { !$0.isBlank } == UInt8(ascii: "{") }),
            (try? JSONReader.read(record.text, deepest: .max)) == nil
        else { return [record] }
        return lines.map { FileRecord(line: record.line + $0.offset, text: Array($0.element)) }
    }
}
