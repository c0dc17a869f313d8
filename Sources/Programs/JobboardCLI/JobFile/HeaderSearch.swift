import BoardRules
import CommandSupport

/// Tells whether a table's header begins at a line, and what separates its cells.
struct HeaderSearch {
    enum Finding {
        /// The line is empty, a fence or Excel's `sep=`, or it lacks a needed column called `name`.
        case noHeader
        case needsMoreText
        case header(FileRecord, separator: UInt8)
    }

    /// The first rows, as one separator splits them.
    private struct Reading {
        let separator: UInt8
        let header: FileRecord
        let rows: ArraySlice<FileRecord>
        let lacksRows: Bool

        var width: Int { header.cells.count }
        var fittingRows: Int { rows.count { $0.misquoting == nil && $0.cells.count == width } }
        /// The header's commas are those of a sentence.
        var isProse: Bool {
            separator == UInt8(ascii: ",") && header.text.split(separator: separator).dropFirst().allSatisfy { $0.first == 0x20 }
        }
    }

    static let separators = Array(",;\t|".utf8)
    /// So much of a table decides between separators.
    private static let sample = (rows: 20, bytes: 64 << 10)

    let needsName: Bool
    /// Whether no more text will come, or none is to be waited for.
    let isAtEnd: Bool
    /// The separator that a line `sep=` has named.
    private var declared: UInt8?

    init(needsName: Bool, isAtEnd: Bool) {
        self.needsName = needsName
        self.isAtEnd = isAtEnd
    }

    /// `text`: from the start of that line on.
    mutating func look(at text: ArraySlice<UInt8>, line number: Int) throws(CommandFailure) -> Finding {
        let line = text.prefix { $0 != 0x0a }
        if line.starts(with: "sep=".utf8) {
            declared = line.dropFirst(4).first
            return .noHeader
        }
        guard !line.starts(with: "```".utf8), line.contains(where: { $0 > 0x20 && !Self.separators.contains($0) }) else {
            return .noHeader
        }
        var readings: [Reading] = []
        for separator in declared.map({ [$0] }) ?? Self.separators {
            guard let reading = try read(text, separator: separator, line: number) else { return .needsMoreText }
            if reading.header.line == number { readings.append(reading) }
        }
        let possible = readings.filter { reading in
            reading.header.misquoting == nil
                && (!needsName || reading.header.cells.contains { Spelling.word(String(decoding: $0, as: UTF8.self)) == "name" })
        }
        guard let first = possible.first else {
            if !needsName, let problem = readings.first?.header.misquoting { throw .usage("line \(number): \(problem)") }
            return .noHeader
        }
        let divided = possible.filter { $0.width > 1 }
        if divided.count != 1, possible.contains(where: \.lacksRows) { return .needsMoreText }
        guard let chosen = try Self.choose(among: divided) else {
            if declared == nil { try Self.requireSingleColumn(readings) }
            return .header(first.header, separator: first.separator)
        }
        return .header(chosen.header, separator: chosen.separator)
    }

    /// Nil if the first row has not ended yet.
    private func read(_ text: ArraySlice<UInt8>, separator: UInt8, line: Int) throws(CommandFailure) -> Reading? {
        var splitter = RowSplitter(separator: separator, firstLine: line)
        var rows: [FileRecord] = []
        var rest = text
        var isEnough = false
        while !isEnough, !rest.isEmpty {
            rows += try splitter.add(rest.prefix(1024))
            rest = rest.dropFirst(1024)
            isEnough = rows.count > Self.sample.rows || !rows.isEmpty && text.count - rest.count >= Self.sample.bytes
        }
        if rest.isEmpty, isAtEnd { rows += try splitter.finish() }
        guard let header = rows.first ?? (isAtEnd ? FileRecord(line: 0) : nil) else { return nil }
        let sample = rows.dropFirst().prefix(Self.sample.rows)
        return Reading(separator: separator, header: header, rows: sample, lacksRows: !isEnough && !isAtEnd)
    }

    /// Throws if the rows fit several separators equally well, unless all but one are plainly parts of titles.
    private static func choose(among readings: [Reading]) throws(CommandFailure) -> Reading? {
        let most = readings.map(\.fittingRows).max()
        let best = readings.filter { $0.fittingRows == most }.sorted { $0.width > $1.width }
        guard best.count > 1 else { return best.first }
        if let tabbed = best.first(where: { $0.separator == 0x09 }) { return tabbed }
        if best.dropFirst().allSatisfy({ $0.isProse && $0.width < best[0].width }) { return best[0] }
        let one = best[0].separator
        let other = best[1].separator
        throw .usage(
            "line \(best[0].header.line): cells may be separated by \(quoted(one)) or by \(quoted(other)); "
                + "add a first line that says which, such as sep=\(Unicode.Scalar(max(one, other)))")
    }

    /// A title above a table would make each of its rows one cell.
    private static func requireSingleColumn(_ readings: [Reading]) throws(CommandFailure) {
        for reading in readings {
            guard let first = reading.rows.first, first.cells.count > 1, reading.rows.count > 1,
                reading.rows.allSatisfy({ $0.cells.count == first.cells.count })
            else { continue }
            throw .usage(
                "line \(reading.header.line): the header has one column, but \(quoted(reading.separator)) divides all rows; "
                    + "remove the lines above the header, or put the cells in quotes")
        }
    }

    private static func quoted(_ separator: UInt8) -> String { separator == 0x09 ? "a tab" : "\"\(Unicode.Scalar(separator))\"" }
}
