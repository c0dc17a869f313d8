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
    /// The rest of the file, once it was read to be sorted.
    private var sorted: ArraySlice<Item>?
    /// The first job, if `review` has read only that.
    private var ahead: Item?
    /// Whether to sort from the first listed job on, and not only from the first one with dependencies.
    var sortsListings = false

    /// `skipsBad`: a file of no known format is a list of bad lines, not an error.
    init(_ path: String, encoding: TextDecoder.Encoding, rules: RowRules, skipsBad: Bool) throws(CommandFailure) {
        (self.rules, self.skipsBad) = (rules, skipsBad)
        file = try LineFile(path, encoding: encoding)
    }

    var table: JobTable? { if case .table(let table, _) = format { table } else { nil } }

    /// Whether the rest of the file, from any job's line on, is a file of jobs too.
    var hasLinePerJob: Bool {
        if case .json(let splitter) = format { splitter.hasLinePerJob && file.isPlain && sorted == nil } else { false }
    }

    /// A listing has its jobs by priority, so a job may come before one that it waits for. The rest of such a file is read at
    /// once, and is returned in an order in which it can be posted.
    mutating func next() async throws(CommandFailure) -> Item? {
        if let item = ahead.take() { return item }
        if sorted != nil { return sorted?.popFirst() }
        guard let first = try await nextInFile() else { return nil }
        guard case .success(let filed) = first.job, filed.position != nil,
            sortsListings || !filed.job.after.isEmpty || filed.job.afterGroup != nil
        else { return first }
        var rest = [first]
        while let item = try await nextInFile() { rest.append(item) }
        sorted = Self.inPostingOrder(rest)[...]
        return sorted?.popFirst()
    }

    /// Reads the whole file if it starts with a listed job, and lets `change` see and replace all its jobs before any is posted.
    mutating func review(_ change: ([FiledJob]) async throws -> [FiledJob]) async throws {
        guard let first = try await next() else { return }
        guard let rest = sorted else { return ahead = first }
        var items = [first] + rest
        var changed = try await change(items.compactMap { try? $0.job.get() })[...]
        for offset in items.indices {
            if case .success = items[offset].job, let job = changed.popFirst() { items[offset].job = .success(job) }
        }
        sorted = items[...]
    }

    /// Board by board. What is not from a listing comes last, in its order.
    private static func inPostingOrder(_ items: [Item]) -> [Item] {
        var (boards, others) = ([String: [(position: UInt64, item: Item, job: NewJob)]](), [Item]())
        for item in items {
            if case .success(let filed) = item.job, let position = filed.position {
                boards[filed.board ?? "", default: []].append((position, item, filed.job))
            } else {
                others.append(item)
            }
        }
        var ordered: [Item] = []
        for name in boards.keys.sorted() {
            let listed = boards[name, default: []].sorted { $0.position < $1.position }
            ordered += PostingOrder.of(listed.map(\.job)).map { listed[$0].item }
        }
        ordered += others
        for offset in ordered.indices { ordered[offset].index = items[offset].index }
        return ordered
    }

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
        for (index, line) in lines.prefix(JobTable.maxTitleLines + 1).enumerated() {
            let start = Array(line.lazy.filter { $0 > 0x20 }.prefix(2))
            if start.first == UInt8(ascii: "{") || ["[", "[{", "[]"].contains(String(decoding: start, as: UTF8.self)) {
                format = .json(JSONSplitter())
                return text
            }
            guard line.endIndex < text.count || isAtEnd || text.count > FileRecord.longest else { return nil }
            if let table = try JobTable(line: line, number: index + 1, needsName: rules.name == nil || hasJSON, rules: rules) {
                format = .table(table, RowSplitter(separator: table.separator, firstLine: index + 1))
                return Array(text[line.endIndex...])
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
        let text = try table?.json(record) ?? record.text
        let value: JSONValue
        do {
            value = try JSONReader.readFile(text, origin: (record.line, record.column), deepest: JSONSyntax.maxEnclosingDepth)
        } catch {
            throw JobboardError(.invalidArgument, "invalid JSON: \(error.message)")
        }
        return try rules.job(value, of: text, titles: table?.titles)
    }
}
