/// Keeps the last line of a text that arrives in pieces.
package struct LineTail {
    /// In bytes. Only the beginning of a longer line is kept.
    package static let longest = 200

    private var current: [UInt8] = []
    private var complete: [UInt8] = []

    package init() {}

    package mutating func add(_ bytes: [UInt8]) {
        for byte in bytes {
            if byte == UInt8(ascii: "\n") {
                if Self.saysSomething(current) { complete = current }
                current.removeAll(keepingCapacity: true)
            } else if current.count <= Self.longest {
                current.append(byte)
            }
        }
    }

    /// The last line that is not blank, truncated to `longest`; empty if there is none.
    package var line: String {
        let last = Self.saysSomething(current) ? current : complete
        guard last.count > Self.longest else { return Self.text(last) }
        return Self.text(Self.cut(last)) + "…"
    }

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
