import BoardRules
import WireFormat

/// Makes a job of a file's row, as the command line asks, and remembers how it has read the rows' keys.
struct RowRules: Sendable {
    private enum Use: String, CaseIterable {
        case detail = "went into the details"
        case option = "set the jobs' options"
        case ignored = "were ignored (--as-details keeps them)"
    }

    /// The fields that a column can set. A job from a file has no ancestor, so keys about inheritance are data.
    static let options = JobField.inputs.filter { $0.key != "inherit" && $0.key != "group_inherited" }
    private static let optionKeys = Set(options.map(\.key) + ["board"])
    /// Without the keys that users' rows may well have as data.
    private static let knownKeys = Set(JobField.all.map(\.key)).subtracting([
        "steps_version", "overcome_failures", "lost_signals", "warnings", "may_be_outdated", "claimed_on", "strict", "held",
        "inherit", "group_inherited", "superseded", "step_changes",
    ])
    private static let jobWords = Set(knownKeys.union(optionKeys).map(letters))
    /// The options whose names an export may have for its own columns.
    private static let everydayWords: Set<String> = [
        "key", "priority", "group", "tags", "board", "book", "delay", "lease", "after",
    ]
    private static let maxNotedKeys = 30

    /// The name of all jobs; nil if each has its own.
    let name: String?
    let isAllDetails: Bool
    /// The user has said that rows may set options.
    var allowsOptions = false
    /// The user has said what is to happen if a key is taken.
    var knowsConflicts = false
    /// Why no row can be read until the user says what a key means.
    private(set) var doubt: String?
    private let defaults: JobDefaults?
    private var uses: [Use: [String]] = [:]

    init(name: String? = nil, isAllDetails: Bool = false, defaults: JobDefaults? = nil) {
        self.name = name
        self.isAllDetails = isAllDetails
        self.defaults = defaults
    }

    mutating func job(_ row: JSONValue, of text: [UInt8], in table: JobTable? = nil) throws(JobboardError) -> FiledJob {
        let titles = table?.titles
        var hasData = table?.detailColumns.isEmpty == false
        var row = row
        var text = text
        var data = [UInt8]()
        if isAllDetails {
            data = Array(text[row.range])
            text = Array("{}".utf8)
        } else if name != nil, let members = row.members, !Self.isListed(members) {
            if let other = otherName(in: members), Self.arePlainlyOfJob(titles ?? members.map(\.name)) {
                throw JobboardError(
                    .invalidArgument,
                    "this is a job called \"\(other)\", not \"\(name ?? "")\"; if the rows are all data, pass --as-details")
            }
            let keys = dataKeys(of: members)
            hasData = hasData || !keys.isEmpty
            if hasData, !allowsOptions { doubt = Self.doubt(about: titles ?? members.map(\.name), isTable: table != nil) }
            if !keys.isEmpty {
                data = Self.object(members.filter { keys.contains($0.name) }, of: text)
                text = Self.object(members.filter { !keys.contains($0.name) }, of: text)
            }
        }
        if !data.isEmpty { row = (try? JSONReader.read(text, deepest: JSONSyntax.maxEnclosingDepth)) ?? row }
        var filed: FiledJob
        do {
            filed = try FiledJob(row, of: text, name: name)
            filed.job.details = try Self.joined(data, filed.job.details)
        } catch {
            throw name == nil ? error : JobboardError(error.code, "\(error.message); if the rows are all data, pass --as-details")
        }
        defaults?.apply(to: &filed.job, from: row)
        filed.mayMeetOtherWork = hasData && !knowsConflicts && row.members?.contains { $0.name == "on_conflict" } == false
        return filed
    }

    /// Nil if no key could be data as well as an option, or if another key shows that the rows were written as jobs.
    private static func doubt(about keys: [String], isTable: Bool) -> String? {
        let words = isTable ? keys.map { Spelling.word($0) } : keys
        guard let offset = words.firstIndex(where: everydayWords.contains) else { return nil }
        let options = words.filter { optionKeys.contains($0) || optionKeys.contains($0 + "_ms") }
        guard !options.contains(where: { $0 == "details" || $0.contains("_") }) else { return nil }
        return "the \(isTable ? "column" : "key") \"\(keys[offset])\" may be data, or set the jobs' \(words[offset]); "
            + "pass --as-details or --as-options"
    }

    /// For the user, since a key may have been meant in another way.
    func notes(table: JobTable?) -> [String] {
        Use.allCases.compactMap { use -> String? in
            var keys = uses[use, default: []]
            if use == .detail, let table { keys += table.detailColumns }
            if keys.isEmpty { return nil }
            return "these \(table == nil ? "keys" : "columns") \(use.rawValue): \(keys.joined(separator: ", "))"
        }
    }

    /// A job that `jobboard list` has printed is never data, whatever its name.
    private static func isListed(_ members: [JSONValue.Member]) -> Bool {
        ["uuid", "state", "claims"].allSatisfy { key in members.contains { $0.name == key } }
    }

    private func otherName(in members: [JSONValue.Member]) -> String? {
        let own = members.first { $0.name == "name" } ?? members.first { Self.letters($0.name) == "name" }
        return own?.value.string.flatMap { $0 == name ? nil : $0 }
    }

    /// All keys are a job's, in any spelling, and it has details of its own.
    private static func arePlainlyOfJob(_ keys: [String]) -> Bool {
        let words = keys.map(letters).filter { !$0.isEmpty }
        return words.allSatisfy { jobWords.contains($0) || jobWords.contains($0 + "ms") }
            && words.contains("details")
    }

    private static func letters(_ key: String) -> String { Spelling.word(key).filter { $0 != "_" } }

    /// Keys that only the board sets, such as `owner`, are ignored in a job that has its name or details, unless it has data.
    private mutating func dataKeys(of members: [JSONValue.Member]) -> Set<String> {
        let isOtherName = members.contains { $0.name == "name" && $0.value.string != name }
        let isJob = members.contains { $0.name == "name" || $0.name == "details" }
        let hasData = !isJob || uses[.detail] != nil || isOtherName || members.contains { !Self.knownKeys.contains($0.name) }
        var keys: Set<String> = []
        for key in members.map(\.name) where key != "details" && (key != "name" || isOtherName) {
            let use: Use = key != "name" && Self.optionKeys.contains(key) ? .option : hasData ? .detail : .ignored
            if use == .detail { keys.insert(key) }
            let noted = uses[use, default: []]
            if noted.count < Self.maxNotedKeys, !noted.contains(key) { uses[use] = noted + [key] }
        }
        return keys
    }

    static func object(_ members: [JSONValue.Member], of text: [UInt8]) -> [UInt8] {
        var writer = JSONWriter()
        writer.beginObject()
        for member in members {
            writer.key(member.name)
            writer.raw(Array(text[member.value.range]))
        }
        writer.endObject()
        return writer.bytes
    }

    private static func joined(_ data: [UInt8], _ details: [UInt8]) throws(JobboardError) -> [UInt8] {
        if data.isEmpty || details.isEmpty { return data + details }
        guard let merged = JobDefaults.merged(data, details), !merged.overlaps else {
            throw JobboardError(.invalidArgument, "\"details\" must be an object whose keys differ from those added to it")
        }
        return merged.json
    }
}
