package import BoardRules

/// Reads a job to post from a JSON object: a line of `post --from`, or the body of an HTTP post.
///
/// For every key except `name`, `null` means the same as no value. A printed job is accepted too: the keys that the board
/// itself sets are ignored. Lengths and other limits are checked by the board.
package enum NewJobJSON {
    /// Reads a whole text. `id` is the job's id if the text contains none; nil for a random one. Throws `invalid_argument` with a
    /// one-line message.
    package static func read(_ text: [UInt8], otherwise id: JobID? = nil) throws(JobboardError) -> NewJob {
        let value: JSONValue
        do {
            value = try JSONReader.read(text)
        } catch {
            throw invalid("not JSON: \(error.message)")
        }
        return try read(value, of: text, otherwise: id)
    }

    /// Reads a value of a text that was parsed before, such as an item of a list.
    package static func read(_ value: JSONValue, of text: [UInt8], otherwise id: JobID? = nil) throws(JobboardError) -> NewJob {
        guard let members = value.members else { throw invalid("a job must be an object") }
        var job = NewJob(id: id, name: "")
        var seen: [String] = []
        for member in members {
            let key = member.name
            guard !seen.contains(key) else { throw invalid("duplicate key \"\(key)\"") }
            try set(key, member.value, of: text, in: &job)
            seen.append(key)
        }
        guard seen.contains("name") else { throw invalid("\"name\" is missing") }
        // The board can't tell "ended", the default, from no value.
        if job.keyMilliseconds != nil, members.contains(where: { $0.name == "key_until" && !$0.value.isNull }) {
            throw invalid("\"key_until\" and \"key_for_ms\" exclude each other")
        }
        return job
    }

    private static func set(
        _ key: String, _ value: JSONValue, of text: [UInt8], in job: inout NewJob
    ) throws(JobboardError) {
        let isNull = value.isNull
        switch key {
        case "name": job.name = try string(key, value)
        case "uuid": if !isNull { job.id = try uuid(key, value) }
        case "details": if !isNull { job.details = [UInt8](text[value.range]) }
        case "book": if !isNull { job.book = try book(value) }
        case "priority": if !isNull { job.priority = try priority(value) }
        case "key": if !isNull { job.key = try string(key, value) }
        case "key_until": if !isNull { job.keyUntil = try keyEnd(value) }
        case "key_for_ms": if !isNull { job.keyMilliseconds = try number(key, value, atMost: .max) }
        case "on_conflict": if !isNull { job.onConflict = try conflict(value) }
        case "not_before": if !isNull { job.notBefore = try moment(key, value) }
        case "delay_ms": if !isNull { job.delayMilliseconds = try number(key, value, atMost: .max) }
        case "expires_after_ms": if !isNull { job.expiresAfterMilliseconds = try number(key, value, atMost: .max) }
        case "lease_ms": if !isNull { job.leaseMilliseconds = UInt32(try number(key, value, atMost: UInt64(UInt32.max))) }
        case "max_failures": if !isNull { job.failureLimit = UInt32(try number(key, value, atMost: UInt64(UInt32.max))) }
        case "max_lost_claims": if !isNull { job.lostClaimLimit = UInt32(try number(key, value, atMost: UInt64(UInt32.max))) }
        case "tags": if !isNull { job.tags = try tags(value) }
        case "traceparent": if !isNull { job.traceparent = try string(key, value) }
        case "board", "state", "created_on", "last_modified", "position", "owner", "fence", "lease_until", "expires_on", "claims",
            "failures", "lost_claims", "last_failure", "result", "session", "progress", "last_progress", "duplicate", "partial",
            "follow_ups", "gone":
            break
        default: throw invalid("unknown key \(quoted(key))")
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

    private static func tags(_ value: JSONValue) throws(JobboardError) -> [String] {
        guard let items = value.items else { throw invalid("\"tags\" must be a list of strings") }
        var tags: [String] = []
        for item in items { tags.append(try string("tags", item)) }
        return tags
    }

    private static func string(_ key: String, _ value: JSONValue) throws(JobboardError) -> String {
        guard let text = value.string else { throw invalid("\"\(key)\" must be a string") }
        return text
    }

    private static func uuid(_ key: String, _ value: JSONValue) throws(JobboardError) -> JobID {
        guard let text = value.string, let id = JobID(text) else {
            throw invalid("\"\(key)\" must be a UUID of 36 characters")
        }
        return id
    }

    private static func priority(_ value: JSONValue) throws(JobboardError) -> JobPriority {
        guard let text = value.string, let priority = JobPriority(name: text) else {
            let words = JobPriority.allCases.map(\.name).joined(separator: ", ")
            throw invalid("\"priority\" must be one of \(words)")
        }
        return priority
    }

    private static func keyEnd(_ value: JSONValue) throws(JobboardError) -> KeyEnd {
        guard let end = value.string.flatMap({ KeyEnd(text: $0) }) else {
            throw invalid("\"key_until\" must be claimed, ended, or a time such as \"2026-03-01T12:00:00.250Z\"")
        }
        return end
    }

    private static func conflict(_ value: JSONValue) throws(JobboardError) -> KeyConflict {
        guard let conflict = value.string.flatMap({ KeyConflict(name: $0) }) else {
            let words = KeyConflict.allCases.map(\.name).joined(separator: ", ")
            throw invalid("\"on_conflict\" must be one of \(words)")
        }
        return conflict
    }

    private static func moment(_ key: String, _ value: JSONValue) throws(JobboardError) -> JobTimestamp {
        guard let text = value.string, let time = RFC3339.parse(text) else {
            throw invalid("\"\(key)\" must be a time such as \"2026-03-01T12:00:00.250Z\"")
        }
        return time
    }

    private static func number(_ key: String, _ value: JSONValue, atMost limit: UInt64) throws(JobboardError) -> UInt64 {
        guard let number = value.unsigned, number <= limit else {
            throw invalid("\"\(key)\" must be a whole number from 0 to \(limit)")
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
