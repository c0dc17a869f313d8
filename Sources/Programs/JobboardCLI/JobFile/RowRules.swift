import BoardRules
import WireFormat

/// Makes a job of a file's row, as the command line asks, and remembers how it has read the rows' keys.
struct RowRules: Sendable {
    private enum Use: String, CaseIterable {
        case detail = "went into the details"
        case option = "set the jobs' options"
        case ignored = "were ignored (--as-details keeps them)"
    }

    private static let optionKeys = Set(JobField.inputs.map(\.key) + ["board"])
    /// Without the keys that users' rows may well have as data.
    private static let knownKeys = Set(JobField.all.map(\.key)).subtracting([
        "steps_version", "overcome_failures", "lost_signals", "warnings", "may_be_outdated", "claimed_on", "strict", "held",
    ])
    private static let jobWords = Set(knownKeys.union(optionKeys).map(letters))
    private static let maxNotedKeys = 30

    /// The name of all jobs; nil if each has its own.
    let name: String?
    let isAllDetails: Bool
    private let defaults: JobDefaults?
    private var uses: [Use: [String]] = [:]

    init(name: String? = nil, isAllDetails: Bool = false, defaults: JobDefaults? = nil) {
        (self.name, self.isAllDetails, self.defaults) = (name, isAllDetails, defaults)
    }

    /// `titles`: the header of the row's table.
    mutating func job(_ row: JSONValue, of text: [UInt8], titles: [String]? = nil) throws(JobboardError) -> FiledJob {
        var (row, text, data) = (row, text, [UInt8]())
        if isAllDetails {
            (data, text) = (Array(text[row.range]), Array("{}".utf8))
        } else if name != nil, let members = row.members, !Self.isListed(members) {
            if let other = otherName(in: members), Self.arePlainlyOfJob(titles ?? members.map(\.name)) {
                throw JobboardError(
                    .invalidArgument,
                    "this is a job called \"\(other)\", not \"\(name ?? "")\"; if the rows are all data, pass --as-details")
            }
            let keys = dataKeys(of: members)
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
        return filed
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

    /// Keys that only the board sets, such as `owner`, are ignored in a job, but are data beside other data.
    private mutating func dataKeys(of members: [JSONValue.Member]) -> Set<String> {
        let isOtherName = members.contains { $0.name == "name" && $0.value.string != name }
        let hasData = uses[.detail] != nil || isOtherName || members.contains { !Self.knownKeys.contains($0.name) }
        var keys: Set<String> = []
        for key in members.map(\.name) where key != "details" && (key != "name" || isOtherName) {
            let use: Use = key != "name" && Self.optionKeys.contains(key) ? .option : hasData ? .detail : .ignored
            if use == .detail { keys.insert(key) }
            let noted = uses[use, default: []]
            if noted.count < Self.maxNotedKeys, !noted.contains(key) { uses[use] = noted + [key] }
        }
        return keys
    }

    private static func object(_ members: [JSONValue.Member], of text: [UInt8]) -> [UInt8] {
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
