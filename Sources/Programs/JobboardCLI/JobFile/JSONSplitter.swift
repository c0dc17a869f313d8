import CommandSupport

/// Finds the jobs in JSON that arrives in pieces: one per line, pretty-printed, or in arrays.
///
/// It only matches brackets. A broken line must not swallow those after it, so outside of an array, a record also ends before a
/// line that starts with `{`.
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

    mutating func add(_ bytes: [UInt8]) throws(CommandFailure) -> [FileRecord] {
        var found: [FileRecord] = []
        for byte in bytes {
            if record != nil, endsRecord(byte) { end(into: &found) }
            if record == nil { begin(byte) }
            if record != nil { take(byte) }
            place = byte == 0x0a ? (place.line + 1, 1) : (place.line, place.column + (byte & 0xc0 == 0x80 ? 0 : 1))
        }
        if let record, record.text.count > FileRecord.longest {
            throw .usage("line \(record.line): longer than \(FileRecord.longest) bytes")
        }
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

    private mutating func endsRecord(_ byte: UInt8) -> Bool {
        if byte == 0x0a { return isBroken || isInString || depth == 0 }
        guard !isBroken, !isInString else { return false }
        guard depth == 0 else { return byte == UInt8(ascii: "{") && place.column == 1 && !isInArray }
        guard byte == UInt8(ascii: ",") || byte == UInt8(ascii: "{") || isInArray && byte == UInt8(ascii: "]") else {
            isBroken = byte > 0x20 && !isInArray
            return false
        }
        hasLinePerJob = false
        return true
    }

    private mutating func begin(_ byte: UInt8) {
        guard byte > 0x20, byte != UInt8(ascii: ",") else { return }
        if byte == (isInArray ? UInt8(ascii: "]") : UInt8(ascii: "[")) {
            isInArray.toggle()
            hasLinePerJob = false
        } else {
            record = FileRecord(line: place.line, column: place.column)
            (depth, isInString, isEscaped, isBroken) = (0, false, false, byte != UInt8(ascii: "{") && !isInArray)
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
        while ended.text.last ?? .max <= 0x20 { ended.text.removeLast() }
        found.append(ended)
    }
}
