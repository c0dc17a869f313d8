import BoardRules
import WireFormat

/// The keys by which a listing says which of a job's signals came with posts.
enum ListedPosts {
    private static let signalsKey = "posted_signals"
    private static let lastKey = "last_post"
    static let keys: Set<String> = [signalsKey, lastKey]

    /// Each after a comma. An `index` counts the job's steps, and then its inbox.
    static func members(of job: Job) -> String {
        guard let values = job.workflow?.values else { return "" }
        func member(_ key: String, _ post: NewJob?) -> String {
            guard let post else { return "" }
            var writer = JSONWriter()
            writer.write(ScheduledJob(post))
            return ",\"\(key)\":\(String(decoding: writer.bytes, as: UTF8.self))"
        }
        let all: [(SignalOrigin, NewJob?)] = values.steps.map { ($0.origin, nil) } + values.inbox.map { ($0.origin, $0.post) }
        let posted: [String] = all.indices.filter { all[$0].0.isPosted }.map { "{\"index\":\($0)\(member("post", all[$0].1))}" }
        return posted.isEmpty ? "" : ",\"\(signalsKey)\":[\(posted.joined(separator: ","))]" + member(lastKey, values.lastPost)
    }

    /// Adds them to the row's steps and signals.
    static func read(_ row: ListedFields, into values: inout JobWorkflow.Values) throws(JobboardError) {
        func post(_ fields: ListedFields?) throws(JobboardError) -> NewJob? {
            guard let fields else { return nil }
            return try NewJobJSON.read(fields.value, of: fields.text)
        }
        values.lastPost = try post(row[lastKey])
        for item in try row.list(signalsKey) {
            guard let index = item["index"]?.value.unsigned.map({ Int(clamping: $0) }), index < values.entryCount else {
                throw JobboardError(.invalidArgument, "\"\(signalsKey)\" has an index beyond the job's steps and signals")
            }
            if index < values.steps.count {
                values.steps[index].origin.isPosted = true
            } else {
                values.inbox[index - values.steps.count].origin.isPosted = true
                values.inbox[index - values.steps.count].post = try post(item["post"])
            }
        }
    }
}
