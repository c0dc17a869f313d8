package import BoardRules

/// Reads a job to post from a JSON object: a line of `post --from`, or the body of an HTTP post.
///
/// The keys are those of `JobField.inputs`; for an optional one, `null` means no value. A printed job is accepted too: the keys
/// that the board sets are ignored. Lengths and other limits are checked by the board.
package enum NewJobJSON {
    /// Reads a whole text. `id` is the job's id if the text contains none; nil for a random one. Throws `invalid_argument` with a
    /// one-line message.
    package static func read(_ text: [UInt8], otherwise id: JobID? = nil) throws(JobboardError) -> NewJob {
        let value: JSONValue
        do {
            value = try JSONReader.read(text, deepest: JSONSyntax.maxDepth + 1)
        } catch {
            throw invalid("invalid JSON: \(error.message)")
        }
        return try read(value, of: text, otherwise: id)
    }

    /// Only a list of format 6 has such a row. Complete and gone jobs, and the answers to duplicate posts, may be partial too.
    private static func describesHeldJob(_ members: [JSONValue.Member]) -> Bool {
        func value(_ name: String) -> JSONValue? { members.first { $0.name == name }?.value }
        guard value("partial")?.content == .bool(true), value("gone") == nil, value("duplicate") == nil else { return false }
        return value("state")?.string.map { $0 != JobState.complete.name } ?? false
    }

    /// Reads a value of a text that was parsed before, such as an item of a list. With `name`, it needs none of its own.
    package static func read(
        _ value: JSONValue, of text: [UInt8], otherwise id: JobID? = nil, name: String? = nil
    ) throws(JobboardError) -> NewJob {
        guard let members = value.members else { throw invalid("a job must be an object") }
        var job = NewJob(id: id, name: name ?? "")
        job.markIDAsMadeUp()
        for (index, member) in members.enumerated() {
            guard !members[..<index].contains(where: { $0.name == member.name }) else {
                throw invalid("duplicate key \"\(member.name)\"")
            }
            if let field = JobField.inputs.first(where: { $0.key == member.name }) {
                if field.isRequired || !member.value.isNull { try set(field, to: member.value, of: text, in: &job) }
            } else if !JobField.outputs.contains(where: { $0.key == member.name }) {
                throw invalid("unknown key \(quoted(member.name))")
            } else if member.name == "schedule", member.value.string.map(Schedule.isName) == false {
                throw invalid("\"schedule\" can't make a job repeat; set a schedule instead, as with 'jobboard schedule set'")
            }
        }
        if job.details.isEmpty, describesHeldJob(members) {
            throw invalid("job \(job.id) is \"partial\", since its details are lost; give it \"details\", or leave it out")
        }
        for field in requiredFields where name == nil && !members.contains(where: { $0.name == field.key }) {
            throw invalid("\"\(field.key)\" is missing")
        }
        // The board can't tell "ended", the default, from no value.
        if job.keyMilliseconds != nil, members.contains(where: { $0.name == "key_until" && !$0.value.isNull }) {
            throw invalid("\"key_until\" and \"key_for_ms\" are mutually exclusive")
        }
        return job
    }

    private static let requiredFields = JobField.inputs.filter(\.isRequired)

    private static func set(
        _ field: JobField, to value: JSONValue, of text: [UInt8], in job: inout NewJob
    ) throws(JobboardError) {
        let key = field.key
        switch field.input {
        case .text(let store): store(&job, try string(key, value))
        case .flag(let store):
            guard case .bool(let flag) = value.content else { throw invalid("\"\(key)\" must be true or false") }
            store(&job, flag)
        case .uint64(let store): store(&job, try number(key, value, atMost: .max))
        case .uint32(let store): store(&job, UInt32(try number(key, value, atMost: UInt64(UInt32.max))))
        case .time(let store): store(&job, try moment(key, value))
        case .json(let store): store(&job, [UInt8](text[value.range]))
        case .uuid(let store): store(&job, try uuid(key, value))
        case .book(let store): store(&job, try book(value))
        case .priority(let store): store(&job, try word(key, value))
        case .keyEnd(let store): store(&job, try keyEnd(value))
        case .keyConflict(let store): store(&job, try word(key, value))
        case .failedDependency(let store): store(&job, try word(key, value))
        case .uuids(let store):
            guard let items = value.items else { throw invalid("\"\(key)\" must be an array of UUIDs") }
            store(&job, try items.map { item throws(JobboardError) in try uuid(key, item) })
        case .texts(let store): store(&job, try strings(key, value))
        case .job(let store):
            do throws(JobboardError) {
                store(&job, try read(value, of: text))
            } catch {
                throw invalid("\(key): \(error.message)")
            }
        case nil: break
        }
    }

    private static func book(_ value: JSONValue) throws(JobboardError) -> JobBook {
        guard let members = value.members else { throw invalid("\"book\" must be an object with \"uuid\" and \"name\"") }
        var id: JobID?
        var name: String?
        for member in members {
            switch member.name {
            case "uuid" where id == nil: id = try uuid("book.uuid", member.value)
            case "name" where name == nil: name = try string("book.name", member.value)
            case "uuid", "name": throw invalid("duplicate key \"book.\(member.name)\"")
            default: throw invalid("unknown key \(quoted("book." + member.name))")
            }
        }
        guard let id, let name else { throw invalid("\"book\" must have \"uuid\" and \"name\"") }
        return JobBook(uuid: id, name: name)
    }

    private static func strings(_ key: String, _ value: JSONValue) throws(JobboardError) -> [String] {
        guard let items = value.items else { throw invalid("\"\(key)\" must be an array of strings") }
        var strings: [String] = []
        for item in items { strings.append(try string(key, item)) }
        return strings
    }

    private static func string(_ key: String, _ value: JSONValue) throws(JobboardError) -> String {
        guard let text = value.string else { throw invalid("\"\(key)\" must be a string") }
        return text
    }

    private static func uuid(_ key: String, _ value: JSONValue) throws(JobboardError) -> JobID {
        guard let text = value.string, let id = JobID(spelled: text) else {
            throw invalid("\"\(key)\" must be a UUID")
        }
        return id
    }

    private static func word<Value: NamedCase>(_ key: String, _ value: JSONValue) throws(JobboardError) -> Value {
        guard let found = value.string.flatMap({ Value(spelled: $0) }) else {
            throw invalid("\"\(key)\" must be one of \(Value.allCases.map(\.name).joined(separator: ", "))")
        }
        return found
    }

    private static func keyEnd(_ value: JSONValue) throws(JobboardError) -> KeyEnd {
        guard let end = value.string.flatMap({ KeyEnd(text: $0) }) else {
            throw invalid("\"key_until\" must be claimed, ended, or \(RFC3339.requirement(for: value.string ?? ""))")
        }
        return end
    }

    private static func moment(_ key: String, _ value: JSONValue) throws(JobboardError) -> JobTimestamp {
        guard let text = value.string, let time = RFC3339.parse(text) else {
            throw invalid("\"\(key)\" must be \(RFC3339.requirement(for: value.string ?? (value.unsigned == nil ? "" : "0")))")
        }
        return time
    }

    private static func number(_ key: String, _ value: JSONValue, atMost limit: UInt64) throws(JobboardError) -> UInt64 {
        guard value.string.flatMap(Spelling.wholeNumber) == nil else {
            throw invalid("\"\(key)\" must be a number, without quotes")
        }
        guard let number = value.unsigned, number <= limit else {
            throw invalid("\"\(key)\" must be an integer from 0 to \(limit)")
        }
        return number
    }

    /// An unknown key as JSON text, so that the message stays on one line.
    private static func quoted(_ key: String) -> String {
        var writer = JSONWriter()
        writer.string(key)
        return writer.text
    }

    private static func invalid(_ message: String) -> JobboardError {
        JobboardError(.invalidArgument, message)
    }
}
