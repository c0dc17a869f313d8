package import BoardRules

/// A field of a job as users see it. `JobField.all` lists them; the JSON writer and reader, the HTTP schemas and the command
/// line's job card are driven by that table.
///
/// A class, so that a pass over the table copies no rows.
package final class JobField: Sendable {
    /// Selects the field's schema.
    package enum Kind: Sendable {
        case uuid, uuids, board, name, text, state, priority, json, book, time, keyEnd, keyConflict, tags, flag, group,
            failedDependency
        case number
        /// A job to post when this one is trashed.
        case hook
        /// Only in answers.
        case object(Schema)
        /// A number that must be in this range when it is posted.
        case bounded(ClosedRange<UInt64>)
    }

    /// The value of a field in one job. Nil and empty JSON text are written as null.
    package enum Value: Sendable, Equatable {
        case text(String?)
        case number(UInt64?)
        case time(JobTimestamp?)
        case json([UInt8]?)
        case book(JobBook?)
        case texts([String])
        case uuids([JobID])
        case flag(Bool)

        /// Whether a post needs it, or can leave it out.
        var isSet: Bool {
            switch self {
            case .text(nil), .number(nil), .time(nil), .json(nil), .json([]), .book(nil), .texts([]), .uuids([]), .flag(false):
                false
            default: true
            }
        }
    }

    /// When a job has the field, and how to get its value.
    package enum Output: Sendable {
        /// Never null.
        case always(@Sendable (Job) -> Value)
        case nullable(@Sendable (Job) -> Value)
        /// Null if the job is gone.
        case unlessGone(@Sendable (Job) -> Value)
        /// Omitted if nil.
        case ifSet(@Sendable (Job) -> Value?)
        /// The same for a field that only a job with extras can have.
        case inExtras(@Sendable (Job) -> Value?)
        /// Omitted if false.
        case ifTrue(@Sendable (Job) -> Bool)
        /// True in the response to a repeated post, and omitted otherwise.
        case ifDuplicate
    }

    /// How a posted value is parsed, and where it is stored.
    package enum Input: Sendable {
        case text(@Sendable (inout NewJob, String) -> Void)
        case flag(@Sendable (inout NewJob, Bool) -> Void)
        case uint64(@Sendable (inout NewJob, UInt64) -> Void)
        case uint32(@Sendable (inout NewJob, UInt32) -> Void)
        case time(@Sendable (inout NewJob, JobTimestamp) -> Void)
        case json(@Sendable (inout NewJob, [UInt8]) -> Void)
        case uuid(@Sendable (inout NewJob, JobID) -> Void)
        case book(@Sendable (inout NewJob, JobBook) -> Void)
        case priority(@Sendable (inout NewJob, JobPriority) -> Void)
        case keyEnd(@Sendable (inout NewJob, KeyEnd) -> Void)
        case keyConflict(@Sendable (inout NewJob, KeyConflict) -> Void)
        case texts(@Sendable (inout NewJob, [String]) -> Void)
        case uuids(@Sendable (inout NewJob, [JobID]) -> Void)
        case failedDependency(@Sendable (inout NewJob, FailedDependency) -> Void)
        case job(@Sendable (inout NewJob, NewJob) -> Void)
    }

    /// The JSON key.
    package let key: String
    /// The key as JSON text, with its colon.
    let label: [UInt8]
    package let kind: Kind
    /// Nil if the field exists only in a post.
    package let output: Output?
    /// Nil if only the board sets the field.
    package let input: Input?
    /// Gets the value back from a job to post. Nil for `on_trash`, which is a job itself.
    let posted: (@Sendable (NewJob) -> Value)?
    /// Whether every post must have it.
    package let isRequired: Bool
    /// Its description in the OpenAPI document.
    package let note: String?

    init(
        _ key: String, _ kind: Kind, _ note: String? = nil, get: Output? = nil, set: Input? = nil,
        posted: (@Sendable (NewJob) -> Value)? = nil, isRequired: Bool = false
    ) {
        self.key = key
        label = Array("\"\(key)\":".utf8)
        self.kind = kind
        self.note = note
        output = get
        input = set
        self.posted = posted
        self.isRequired = isRequired
    }

    /// Nil if the field is omitted from the job's JSON.
    package func value(of job: Job, duplicate: Bool = false) -> Value? {
        switch output {
        case .always(let get), .nullable(let get): get(job)
        case .unlessGone(let get): job.isGone ? .text(nil) : get(job)
        case .ifSet(let get), .inExtras(let get): get(job)
        case .ifTrue(let isTrue): isTrue(job) ? .flag(true) : nil
        case .ifDuplicate: duplicate ? .flag(true) : nil
        case nil: nil
        }
    }
}
