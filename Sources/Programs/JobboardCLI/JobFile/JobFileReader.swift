import BoardRules
import CommandSupport
import WireFormat

/// Reads the jobs of a file, whose beginning tells whether it is JSON or a table.
struct JobFileReader: ~Copyable {
    /// A job of the file, or why its text is not one.
    struct Item: Sendable {
        /// How many come before it.
        var index: Int
        var line: Int
        var text: [UInt8]
        var job: Result<FiledJob, JobboardError>

        var isListed: Bool { (try? job.get())?.listed != nil }
        var isBad: Bool { (try? job.get()) == nil }
    }

    private enum Format {
        case unknown(beginning: [UInt8])
        case json(JSONSplitter)
        case table(JobTable, RowSplitter)
    }

    private(set) var file: LineFile
    private var format = Format.unknown(beginning: [])
    private var records: ArraySlice<FileRecord> = []
    private var count = 0
    private var isAtEnd = false
    private let skipsBad: Bool
    private(set) var rules: RowRules
    /// The rest of the file, once a listed job was read.
    private var rest: ArraySlice<Item>?
    /// Whether to read the rest of the file at the first listed job. Its bad lines come first then, and its listed jobs next.
    var gathersListings = false

    /// `skipsBad`: a file of no known format is a list of bad lines, not an error.
    init(_ path: String, encoding: TextDecoder.Encoding, rules: RowRules, skipsBad: Bool) throws(CommandFailure) {
        self.rules = rules
        self.skipsBad = skipsBad
        file = try LineFile(path, encoding: encoding)
    }

    var table: JobTable? { if case .table(let table, _) = format { table } else { nil } }

    /// Whether the rest of the file, from any job's line on, is a file of jobs too.
    var hasLinePerJob: Bool {
        if case .json(let splitter) = format { splitter.hasLinePerJob && file.isPlain && rest == nil } else { false }
    }

    /// Whether the next item belongs to a listing, which is copied as a whole.
    var isInListing: Bool { rest?.first.map { $0.isListed || $0.isBad } ?? false }

    mutating func next() async throws(CommandFailure) -> Item? {
        if rest != nil { return rest?.popFirst() }
        guard let first = try await nextInFile() else { return nil }
        guard gathersListings, first.isListed else { return first }
        var items = [first]
        while let item = try await nextInFile() { items.append(item) }
        var sorted = items.filter(\.isBad) + items.filter(\.isListed) + items.filter { !$0.isBad && !$0.isListed }
        for offset in sorted.indices { sorted[offset].index = first.index + offset }
        rest = sorted[...]
        return rest?.popFirst()
    }

    /// Takes back the listed job that `next` has returned last.
    mutating func putBack(_ item: Item) { rest = [item] + (rest ?? []) }

    private mutating func nextInFile() async throws(CommandFailure) -> Item? {
        while records.isEmpty, !isAtEnd {
            let piece = try await file.nextPiece()
            isAtEnd = piece == nil
            records = try split(piece ?? [])[...]
        }
        guard let record = records.popFirst() else { return nil }
        count += 1
        let job: Result<FiledJob, JobboardError>
        do throws(JobboardError) { job = .success(try read(record)) } catch { job = .failure(error) }
        if let doubt = rules.doubt { throw .usage("line \(table?.header.line ?? record.line): \(doubt)") }
        return Item(index: count - 1, line: record.line, text: record.text, job: job)
    }

    private mutating func split(_ piece: [UInt8]) throws(CommandFailure) -> [FileRecord] {
        switch format {
        case .json(var splitter):
            defer { format = .json(splitter) }
            return try splitter.add(piece) + (isAtEnd ? splitter.finish() : [])
        case .table(let table, var splitter):
            defer { format = .table(table, splitter) }
            let rows = try splitter.add(piece) + (isAtEnd ? splitter.finish() : [])
            var jobs: [FileRecord] = []
            for row in rows where try table.isJob(row) { jobs.append(row) }
            return jobs
        case .unknown(let beginning):
            let text = beginning + piece
            format = .unknown(beginning: text)
            return try chooseFormat(text).map { rest throws(CommandFailure) in try split(rest) } ?? []
        }
    }

    /// Returns the text that has the jobs; nil if more of it is needed to tell.
    private mutating func chooseFormat(_ text: [UInt8]) throws(CommandFailure) -> [UInt8]? {
        let lines = text.split(separator: 0x0a, maxSplits: JobTable.maxTitleLines + 1, omittingEmptySubsequences: false)
        var isTable = false
        // A title above JSON is no header.
        let hasJSON = lines.prefix(JobTable.maxTitleLines + 1).contains { $0.starts(with: "{\"".utf8) }
        let isAllRead = isAtEnd || text.count > FileRecord.longest
        var search = HeaderSearch(needsName: rules.name == nil || hasJSON, isAtEnd: isAllRead)
        for (index, line) in lines.prefix(JobTable.maxTitleLines + 1).enumerated() {
            let start = Array(line.lazy.filter { $0 > 0x20 }.prefix(2))
            if start.first == UInt8(ascii: "{") || ["[", "[{", "[]"].contains(String(decoding: start, as: UTF8.self)) {
                format = .json(JSONSplitter())
                return text
            }
            guard line.endIndex < text.count || isAllRead else { return nil }
            switch try search.look(at: text[line.startIndex...], line: index + 1) {
            case .noHeader: break
            case .needsMoreText: return nil
            case .header(let header, let separator):
                let table = try JobTable(header: header, separator: separator, rules: rules)
                let lastLine = header.line + header.text.count { $0 == 0x0a }
                format = .table(table, RowSplitter(separator: separator, firstLine: lastLine))
                return Array(text.dropFirst(line.startIndex + header.text.count))
            }
            isTable = isTable || !start.isEmpty
        }
        // After a long run of broken lines, JSON may still follow.
        guard !isTable || skipsBad || text.firstRange(of: "\n{".utf8) != nil else {
            throw .usage("line 1: expected JSON, or CSV with a header row that has a column called \"name\"")
        }
        format = .json(JSONSplitter())
        return text
    }

    private mutating func read(_ record: FileRecord) throws(JobboardError) -> FiledJob {
        if let defect = record.defect { throw JobboardError(.invalidArgument, defect) }
        let text = try table?.json(record) ?? record.text
        let value: JSONValue
        do {
            value = try JSONReader.readFile(text, origin: (record.line, record.column), deepest: JSONSyntax.maxEnclosingDepth)
        } catch {
            throw JobboardError(.invalidArgument, "invalid JSON: \(error.message)")
        }
        return try rules.job(value, of: text, in: table)
    }
}
