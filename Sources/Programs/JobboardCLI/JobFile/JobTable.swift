import BoardRules
import CommandSupport
import WireFormat

/// The header of a CSV or TSV file, which turns its rows into jobs as JSON. Columns that are not fields of a job become strings
/// in the details.
struct JobTable {
    private enum Column {
        case field(key: String, JobField.Kind)
        /// A field in milliseconds, from a column of durations such as `5m`.
        case duration(key: String)
        case detail(String)
        /// Passed on as a string under its title, for `RowRules` to place.
        case plain(String)
        /// The same, unless it repeats the name from the command line.
        case name(title: String, given: String)
        case unnamed
    }

    /// The header may have this many lines above it.
    static let maxTitleLines = 20

    let separator: UInt8
    let header: FileRecord
    private let columns: [Column]

    init(header: FileRecord, separator: UInt8, rules: RowRules) throws(CommandFailure) {
        self.header = header
        self.separator = separator
        let number = header.line
        if let defect = header.defect { throw .usage("line \(number): \(defect)") }
        var keys: Set<String> = []
        var columns: [Column] = []
        for cell in header.cells {
            guard let title = String(validating: cell, as: UTF8.self) else { throw .usage("line \(number): \(Self.notUTF8)") }
            guard rules.name == nil || !Self.isData(Spelling.trimmed(title)) else {
                throw .usage("line \(number): \"\(title)\" looks like data; add a header, or rename that column")
            }
            let (column, key) = Self.column(Spelling.trimmed(title), rules)
            guard key.isEmpty || keys.insert(key).inserted else { throw .usage("line \(number): two columns are \"\(key)\"") }
            columns.append(column)
        }
        self.columns = columns
    }

    private static let notUTF8 = "the text is not UTF-8; save it as \"CSV UTF-8\", or pass --encoding windows-1252"

    /// An email address, a URL or a uuid.
    private static func isData(_ title: String) -> Bool {
        let isAddress: Bool = title.drop { $0 != "@" }.contains(".") && title.first != "@" || title.firstRange(of: "://") != nil
        return isAddress && !title.contains(" ") || JobID(parsing: title) != nil
    }

    private static func column(_ title: String, _ rules: RowRules) -> (Column, key: String) {
        let word = Spelling.word(title)
        if rules.isAllDetails, !title.isEmpty { return (.plain(title), title) }
        if word == "name", let name = rules.name { return (.name(title: title, given: name), word) }
        if word == "board" { return (.field(key: word, .board), word) }
        if let field = RowRules.options.first(where: { $0.key == word }) { return (.field(key: word, field.kind), word) }
        if RowRules.options.contains(where: { $0.key == word + "_ms" }) { return (.duration(key: word + "_ms"), word + "_ms") }
        return (title.isEmpty ? .unnamed : .detail(title), title)
    }

    /// False for a repeated header, as in files that were joined, and for the rules and fences of Markdown.
    func isJob(_ row: FileRecord) throws(CommandFailure) -> Bool {
        if row.misquoting != nil { return true }
        if row.text.starts(with: "```".utf8) || row.text.count > 2 && row.text.allSatisfy("-:| ".utf8.contains) { return false }
        // A header with another separator is a single cell.
        let cells =
            row.cells.count > 1
            ? row.cells : row.cells.flatMap { $0.split(whereSeparator: HeaderSearch.separators.contains).map(Array.init) }
        guard cells.contains(where: { $0.count < 12 && Self.word($0) == "name" }) else {
            // In a single column, a value may well equal the header.
            return cells.count == 1 || cells != header.cells
        }
        let words = cells.map(Self.word)
        if words == header.cells.map(Self.word) { return false }
        let fields = words.count { word in RowRules.options.contains { $0.key == word || $0.key == word + "_ms" } }
        guard Set(words).count > 1, fields > 1 || Set(words) == Set(header.cells.map(Self.word)) else { return true }
        throw .usage("line \(row.line): this looks like a header, but so does line \(header.line); remove one of them")
    }

    private static func word(_ cell: [UInt8]) -> String {
        Spelling.word(String(decoding: cell.trimmingPrefix([0xef, 0xbb, 0xbf]), as: UTF8.self))
    }

    var titles: [String] { header.cells.map { String(decoding: $0, as: UTF8.self) } }

    /// The titles of the columns that go into the details.
    var detailColumns: [String] { columns.compactMap { if case .detail(let title) = $0 { title } else { nil } } }

    /// A table that was made of a listing lacks what a copy of such a job needs.
    private static let listedStates: Set<String> = ["CLAIMED", "COMPLETE", "TRASHED"]

    private var hasIDs: Bool { columns.contains { if case .field("uuid", _) = $0 { true } else { false } } }

    func json(_ row: FileRecord) throws(JobboardError) -> [UInt8] {
        try requireJob(row)
        var job = JSONWriter()
        var extras = JSONWriter()
        var details = [UInt8]?.none
        job.beginObject()
        extras.beginObject()
        for (index, cell) in row.cells.enumerated() {
            guard let text = String(validating: cell, as: UTF8.self) else { throw Self.invalid(Self.notUTF8) }
            switch index < columns.count ? columns[index] : .unnamed {
            case .detail(let title) where Self.listedStates.contains(text) && Spelling.word(title) == "state" && hasIDs:
                throw Self.invalid(
                    "this \(text) job would run again; post the output of 'list -o jsonl', or rename the column \"\(title)\"")
            case .detail(let title): extras.field(title, text)
            case .plain(let title): job.field(title, text)
            case _ where text.isEmpty: break
            case .name(let title, let given): if text != given { job.field(title, text) }
            case .unnamed: break
            case .field("details", _): details = try Self.checked(cell, "details")
            case .field(let key, let kind): try Self.write(text, key, kind, to: &job)
            case .duration(let key):
                guard let length = Spelling.milliseconds(text) else {
                    throw Self.invalid("\"\(key.dropLast(3))\" must be \(Spelling.durationForms)")
                }
                job.field(key, length)
            }
        }
        extras.endObject()
        if let merged = try merged(details, extras.bytes) {
            job.key("details")
            job.raw(merged)
        }
        job.endObject()
        return job.bytes
    }

    /// Throws for cells without a column, and for the rows that spreadsheets have above and below their data.
    private func requireJob(_ row: FileRecord) throws(JobboardError) {
        for (index, cell) in row.cells.enumerated() where !cell.isEmpty {
            guard case .unnamed = index < columns.count ? columns[index] : .unnamed else { continue }
            throw Self.invalid(
                "column \(index + 1) has no header; put quotes around cells with a separator, and the header first"
            )
        }
        // Quotes say that a cell is meant as it is.
        guard let first = row.cells.first(where: { !$0.isEmpty }), row.text.firstRange(of: [0x22] + first) == nil else { return }
        let texts = row.cells.lazy.filter { !$0.isEmpty }.map { String(decoding: $0, as: UTF8.self) }
        let label = String(decoding: first, as: UTF8.self)
        let isTotal =
            Self.totals.contains(label) && texts.count > 1 && !texts.dropFirst().contains { $0.contains(where: \.isLetter) }
        let isFirstRow = row.line == header.line + 1 && row.cells[0].isEmpty
        guard isTotal || isFirstRow && texts.allSatisfy(Self.isUnit) else { return }
        throw Self.invalid("this looks like a row of \(isTotal ? "totals" : "units"); remove it, or put \(label) in quotes")
    }

    private static let totals: Set<String> = ["Total", "Total:", "TOTAL", "Totals", "Subtotal", "Grand Total", "Summe", "Gesamt"]

    private static func isUnit(_ text: String) -> Bool {
        text.allSatisfy { $0.isCurrencySymbol || $0 == "%" }
            || text.hasPrefix("(") && text.hasSuffix(")") && !text.contains(where: \.isNumber)
    }

    private func merged(_ details: [UInt8]?, _ extras: [UInt8]) throws(JobboardError) -> [UInt8]? {
        guard extras.count > 2 else { return details }
        guard let details else { return extras }
        guard let members = (try? JSONReader.read(details))?.members,
            !members.contains(where: { detailColumns.contains($0.name) })
        else { throw Self.invalid("\"details\" must be an object whose keys differ from the columns that are added to it") }
        return members.isEmpty ? extras : details.dropLast() + [UInt8(ascii: ",")] + extras.dropFirst()
    }

    private static func write(_ text: String, _ key: String, _ kind: JobField.Kind, to job: inout JSONWriter)
        throws(JobboardError)
    {
        job.key(key)
        switch kind {
        case .number, .bounded:
            guard let number = Spelling.wholeNumber(text) else {
                throw invalid("\"\(key)\" must be a whole number such as 1500, not \"\(text)\"")
            }
            job.number(number)
        case .book, .hook: job.raw(try checked(Array(text.utf8), key))
        case .tags where text.hasPrefix("["), .uuids where text.hasPrefix("["):
            job.raw(try checked(Array(text.utf8), key))
        case .tags, .uuids:
            job.beginArray()
            let tags = text.unicodeScalars.split { $0.properties.isWhitespace || ",;|".unicodeScalars.contains($0) }
            for tag in tags { job.string(String(tag)) }
            job.endArray()
        default: job.string(text)
        }
    }

    private static func checked(_ cell: [UInt8], _ key: String) throws(JobboardError) -> [UInt8] {
        do {
            return Array(cell[try JSONReader.read(cell).range])
        } catch {
            throw invalid("\"\(key)\" must be JSON: \(error.message)")
        }
    }

    private static func invalid(_ message: String) -> JobboardError { JobboardError(.invalidArgument, message) }
}
