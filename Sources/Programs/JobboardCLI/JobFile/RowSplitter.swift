import CommandSupport

/// Splits CSV (RFC 4180) that arrives in pieces into rows, with any separator. Spaces around a cell are dropped unless they are
/// inside its quotes.
///
/// Not SwiftCSV: it reads whole files, and needs all of Foundation.
struct RowSplitter {
    private enum State {
        case start, bare, quoted, afterQuote
    }

    let separator: UInt8
    private var row: FileRecord
    private var line: Int
    private var cell: [UInt8] = []
    private var state = State.start

    init(separator: UInt8, firstLine: Int = 1) {
        self.separator = separator
        line = firstLine
        row = FileRecord(line: firstLine)
    }

    mutating func add(_ bytes: some Sequence<UInt8>) throws(CommandFailure) -> [FileRecord] {
        var rows: [FileRecord] = []
        for byte in bytes {
            if byte == 0x0a { line += 1 }
            if byte == 0x0a, state != .quoted {
                endCell()
                if row.misquoting != nil || row.cells.contains(where: { !$0.isEmpty }) { rows.append(row) }
                row = FileRecord(line: line)
                continue
            }
            row.text.append(byte)
            take(byte)
        }
        try row.requireBoundedLength()
        return rows
    }

    mutating func finish() throws(CommandFailure) -> [FileRecord] {
        if state == .quoted {
            row.misquoting = "a closing quote is missing"
            if row.text.last == 0x0a { row.text.removeLast() }
            state = .afterQuote
        }
        return try add([0x0a])
    }

    private mutating func take(_ byte: UInt8) {
        switch (state, byte) {
        case (.quoted, UInt8(ascii: "\"")): state = .afterQuote
        case (.quoted, _): cell.append(byte)
        case (_, separator): endCell()
        case (.start, UInt8(ascii: "\"")): state = .quoted
        case (.afterQuote, UInt8(ascii: "\"")):
            cell.append(byte)
            state = .quoted
        case (.start, _) where byte.isBlank, (.afterQuote, _) where byte.isBlank: break
        case (.afterQuote, _):
            row.misquoting = "text follows a closing quote; put the whole cell in quotes, and double those in it"
            fallthrough
        default:
            cell.append(byte)
            state = .bare
        }
    }

    private mutating func endCell() {
        while state == .bare, cell.last?.isBlank == true { cell.removeLast() }
        row.cells.append(cell)
        cell = []
        state = .start
    }
}
