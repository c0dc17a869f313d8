import BoardRules
import CommandSupport
import WireFormat

/// Prints jobs in the chosen format as they arrive. Only a table is printed at the end, since its widths depend on all rows.
struct JobPrinter {
    private static let pieceBytes = 64 << 10

    private let format: OutputFormat
    private let isList: Bool
    private let showsResults: Bool
    private let showsBoards: Bool
    private let now: JobTimestamp
    private var pending: [UInt8] = []
    private var table: TextTable
    private var count = 0
    private var outdated = 0
    private var flushed = 0

    /// - Parameters:
    ///   - isList: false if the command is about a single job, which `json` then prints without brackets.
    ///   - showsResults: a table has the jobs' results in place of their claims.
    init(_ format: OutputFormat, isList: Bool, showsResults: Bool = false, showsBoards: Bool = false, now: JobTimestamp = .now) {
        self.format = format
        self.isList = isList
        self.showsResults = showsResults
        self.showsBoards = showsBoards
        self.now = now
        let board: [TextTable.Column] = showsBoards ? [.init("BOARD")] : []
        table = TextTable(board + (showsResults ? JobRow.resultColumns : JobRow.columns))
    }

    mutating func add(_ job: Job, duplicate: Bool = false, isRead: Bool = false) throws(CommandFailure) {
        if job.isGone, !showsResults { Console.note("job \(job.id) no longer exists; only the outcome of the request is known") }
        switch format {
        case .table:
            let cells: [String] = showsResults ? JobRow.resultCells(of: job) : JobRow.cells(of: job, now: now, isRead: isRead)
            table.add((showsBoards ? [job.board] : []) + cells)
        case .id: pending += Array("\(job.id)\n".utf8)
        case .jsonl: pending += Self.json(job, duplicate, isListed: isRead) + [UInt8(ascii: "\n")]
        case .json:
            if isList { pending += Array((count == 0 ? "[\n" : ",\n").utf8) }
            pending += Self.json(job, duplicate, isListed: isRead)
        }
        count += 1
        if job.mayBeOutdated { outdated += 1 }
        guard pending.count >= Self.pieceBytes else { return }
        try Console.write(pending)
        pending.removeAll(keepingCapacity: true)
    }

    /// Prints the jobs so far.
    mutating func flush() throws(CommandFailure) {
        guard count > flushed else { return }
        flushed = count
        if format == .table { pending += Array(table.takeText().utf8) }
        try Console.write(pending)
        pending.removeAll(keepingCapacity: true)
    }

    mutating func finish() throws(CommandFailure) {
        switch format {
        case .table where count > flushed: pending += Array(table.takeText().utf8)
        case .json where isList: pending += Array((count == 0 ? "[]\n" : "\n]\n").utf8)
        case .json: pending += Array("\n".utf8)
        case .table, .jsonl, .id: break
        }
        try Console.write(pending)
        pending = []
        if outdated > 0 { LossNote.note(outdated: isList ? "\(Figures.grouped(outdated)) of these jobs" : "this job") }
    }

    private static func json(_ job: Job, _ duplicate: Bool, isListed: Bool) -> [UInt8] {
        var writer = JSONWriter()
        writer.write(job, duplicate: duplicate)
        let added = isListed ? ListedJob.addedMembers(of: job) : ""
        return added.isEmpty ? writer.bytes : writer.bytes.dropLast() + Array((added + "}").utf8)
    }

    /// Prints the one job that a command is about.
    static func printOne(_ job: Job, duplicate: Bool = false, _ format: OutputFormat) throws(CommandFailure) {
        var printer = JobPrinter(format, isList: false)
        try printer.add(job, duplicate: duplicate)
        try printer.finish()
    }
}
