package import BoardRules
import WireFormat

/// The outcome of a handler that the cluster has refused for now. It waits in the job's checkpoint, so that the next attempt only
/// has to report it. The Python worker stores the same form: `{"result": RESULT, "post": [JOB]}`.
package struct SavedOutcome: Sendable, Equatable {
    /// The step that holds one that is too large for the checkpoint.
    static let step = "$refused outcome"

    package var result: [UInt8]?
    package var followUps: [NewJob]

    package init(result: [UInt8]?, followUps: [NewJob]) {
        (self.result, self.followUps) = (result, followUps)
    }

    package init(json: [UInt8]) throws {
        let whole = try JSONReader.read(json, opaque: ["result", "details"])
        guard let members = whole.members else { throw JobboardError(.invalidArgument, "it must be an object") }
        let result: [UInt8]? = members.first { $0.name == "result" }.map { Array(json[$0.value.range]) }
        let jobs: [JSONValue] = members.first { $0.name == "post" }?.value.items ?? []
        self.init(result: result, followUps: try jobs.map { try NewJobJSON.read($0, of: json) })
    }

    package var json: [UInt8] {
        var writer = JSONWriter()
        writer.beginObject()
        if let result, !result.isEmpty {
            writer.key("result")
            writer.raw(result)
        }
        writer.key("post")
        writer.beginArray()
        for job in followUps { Self.write(job, to: &writer) }
        writer.endArray()
        writer.endObject()
        return writer.bytes
    }

    /// Writes the fields that are set, as `NewJobJSON` reads them.
    private static func write(_ job: NewJob, isHook: Bool = false, to writer: inout JSONWriter) {
        let texts: [(String, String?)] = [
            ("uuid", isHook ? nil : job.id.description), ("name", job.name), ("priority", job.priority.name), ("key", job.key),
            ("key_until", job.keyUntil == .ended ? nil : job.keyUntil.text),
            ("on_conflict", job.onConflict == .same ? nil : job.onConflict.name),
            ("not_before", job.notBefore.map { RFC3339.text($0) }), ("traceparent", job.traceparent), ("group", job.group),
            ("after_group", job.afterGroup), ("after_failed", job.afterFailed == .trash ? nil : job.afterFailed.name),
        ]
        let numbers: [(String, UInt64?)] = [
            ("key_for_ms", job.keyMilliseconds), ("delay_ms", job.delayMilliseconds), ("max_delay_ms", job.maxDelayMilliseconds),
            ("expires_after_ms", job.expiresAfterMilliseconds), ("max_run_ms", job.maxRunMilliseconds),
        ]
        let small: [(String, UInt32?)] = [
            ("lease_ms", job.leaseMilliseconds), ("max_failures", job.failureLimit), ("max_lost_claims", job.lostClaimLimit),
        ]
        let lists: [(String, [String])] = [("tags", job.tags), ("after", job.after.map(\.description))]
        writer.beginObject()
        for case (let key, let text?) in texts { writer.field(key, text) }
        for case (let key, let number?) in numbers { writer.field(key, number) }
        for case (let key, let number?) in small { writer.field(key, UInt64(number)) }
        for (key, items) in lists where !items.isEmpty {
            writer.key(key)
            writer.beginArray()
            for item in items { writer.string(item) }
            writer.endArray()
        }
        if let book = job.book {
            writer.key("book")
            writer.beginObject()
            writer.field("uuid", book.uuid.description)
            writer.field("name", book.name)
            writer.endObject()
        }
        if let hook = job.onTrash {
            writer.key("on_trash")
            write(hook, isHook: true, to: &writer)
        }
        if !job.details.isEmpty {
            writer.key("details")
            writer.raw(job.details)
        }
        writer.endObject()
    }
}
