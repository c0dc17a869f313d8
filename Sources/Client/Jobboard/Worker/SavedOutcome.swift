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
        self.result = result
        self.followUps = followUps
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
        for job in followUps { writer.write(job, fields: JobField.inputs) }
        writer.endArray()
        writer.endObject()
        return writer.bytes
    }
}
