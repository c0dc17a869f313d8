/// Keeps the last lines of a program's output, which arrives in pieces, without its terminal control sequences.
package struct LineTail {
    /// In bytes. Only the beginning of a longer line is kept.
    package static let longest = 200
    /// Enough for the message above a stack trace of the usual depth.
    private static let maxLines = 20

    private enum Escape {
        case begun
        /// Colours and cursor movements, which end with a letter.
        case control
        /// Titles and links, which end with BEL or another escape.
        case command
    }

    private var current: [UInt8] = []
    private var complete: [[UInt8]] = []
    private var escape: Escape?
    /// A progress bar returns to the start of its line and overwrites it.
    private var hasReturned = false

    package init() {}

    package mutating func add(_ bytes: [UInt8]) {
        for byte in bytes {
            switch (escape, byte) {
            case (_, 0x0a):
                if Self.saysSomething(current) { complete = complete.suffix(Self.maxLines - 1) + [current] }
                current = []
                escape = nil
                hasReturned = false
            case (_, 0x1b): escape = .begun
            case (.begun, UInt8(ascii: "[")): escape = .control
            case (.begun, UInt8(ascii: "]")): escape = .command
            case (.begun, 0x30...), (.control, 0x40...), (.command, 0x07): escape = nil
            case (.some, _): break
            case (nil, 0x0d): hasReturned = true
            case (nil, _):
                if hasReturned {
                    current = []
                    hasReturned = false
                }
                if current.count <= Self.longest { current.append(byte) }
            }
        }
    }

    /// The last lines that are not blank, each truncated to `longest`.
    package var lines: [String] {
        (complete + (Self.saysSomething(current) ? [current] : [])).suffix(Self.maxLines).map { line in
            line.count > Self.longest ? Self.text(Self.cut(line)) + "…" : Self.text(line)
        }
    }

    /// The last of them; empty if there is none.
    package var line: String { lines.last ?? "" }

    /// The beginning of a long line, cut between two characters.
    private static func cut(_ line: [UInt8]) -> [UInt8] {
        var end = longest
        // In UTF-8, bytes of the form 0b10xxxxxx continue a character.
        while end > longest - 4, line[end] & 0b1100_0000 == 0b1000_0000 { end -= 1 }
        return Array(line[..<end])
    }

    private static func saysSomething(_ line: [UInt8]) -> Bool {
        line.contains { $0 > 0x20 }
    }

    private static func text(_ line: [UInt8]) -> String {
        Console.printable(String(decoding: line, as: UTF8.self))
    }
}
