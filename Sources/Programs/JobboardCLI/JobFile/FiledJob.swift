import BoardRules
import WireFormat

/// A job as a file has it, which may be the output of `jobboard list`.
struct FiledJob: Sendable {
    var job: NewJob
    let board: String?
    /// The rest of it, if it has a state.
    let listed: ListedJob?
    /// It names a schedule, which can't make it repeat.
    let hasIgnoredSchedule: Bool
    /// Its `key` or `uuid` stands among data, so a job that has the same may be other work.
    var mayMeetOtherWork = false

    /// The job gets its uuid here, so that repeating its post can't create a second one.
    init(_ value: JSONValue, of text: [UInt8], name: String?) throws(JobboardError) {
        let row = ListedFields(value: value, text: text)
        listed = try ListedJob(row)
        let post = listed == nil ? row : row.without(ListedJob.addedKeys)
        job = try NewJobJSON.read(post.value, of: post.text, otherwise: .random(), name: name)
        if let name, !job.name.hasSameBytes(as: name) {
            throw JobboardError(.invalidArgument, "\"name\" must be \"\(name)\", as on the command line")
        }
        board = row["board"]?.value.string
        if board == nil, row["board"] != nil { throw JobboardError(.invalidArgument, "\"board\" must be a string") }
        hasIgnoredSchedule = listed == nil && row["schedule"] != nil
    }
}
