/// A named entry of a job: a result, a sleep, a wait for a signal, or the call of a child. It is settled once.
public struct JobStep: Sendable, Equatable {
    /// What settles the step.
    @nonexhaustive public enum Kind: UInt8, Sendable, CaseIterable {
        /// The job's owner, with a result or an error.
        case value = 0
        /// Time.
        case sleep = 1
        /// A signal, or else its timeout.
        case signal = 2
        /// The end of another job.
        case child = 3

        /// The name in the command line and in JSON.
        public var name: String { ["value", "sleep", "signal", "child"][Int(rawValue)] }
    }

    /// How the step stands.
    @nonexhaustive public enum State: UInt8, Sendable, CaseIterable {
        /// Not settled yet.
        case pending = 0
        /// `value` is the result, the signal's value or the child's result.
        case done = 1
        /// `value` is the error that the owner kept, or the trashed child's last failure as a JSON string, cut to 1 KiB.
        case failed = 2
        /// No signal came in time.
        case timedOut = 3
        /// The work was done, but its result could not be stored.
        case unstored = 4
        /// A restore has given the step another chance. Recording it again calls its child again, or waits again.
        case reopened = 5
        /// Another step has won its race. An attempt no longer counts, since the job was restored.
        case withdrawn = 6

        /// The name in the command line and in JSON.
        public var name: String {
            ["pending", "done", "failed", "timed_out", "unstored", "reopened", "withdrawn"][Int(rawValue)]
        }
    }

    package indirect enum Subject: Sendable, Equatable {
        case signal(String)
        /// A wait that has taken a signal which is not plain.
        case received(String, SignalOrigin)
        case child(JobLink)
        /// The name of the step whose attempt has failed.
        case attempt(String)
    }

    private struct Marks: Sendable, Equatable {
        var isReferenced = false
        var isUnhandled = false
        var isLate = false
        var isHandled = false
    }

    /// Unique in its job. Names are compared by their bytes.
    public let name: String
    /// JSON text; empty for none.
    public package(set) var value: [UInt8] = []
    /// When it was recorded.
    public package(set) var startedOn: JobTimestamp
    /// Negative for none. Optionals would make each step a quarter larger.
    private var storedEnd = -1 as Int64
    private var storedUntil = -1 as Int64
    package var subject: Subject?
    /// What the worker has given to recognise the step by; 0 for nothing.
    public package(set) var digest: UInt64 = 0
    /// Its place in the order in which the job's steps were settled, from 1. It is 0 until then, and before format 5.
    public package(set) var order: UInt32 = 0
    /// How long its function ran, in the attempt that settled it; 0 if that is unknown.
    public package(set) var runMilliseconds: UInt32 = 0
    /// The same number for all steps of one race; 0 for a step outside any.
    public package(set) var race: UInt16 = 0
    /// What settles the step.
    public let kind: Kind
    /// How the step stands.
    public package(set) var state = State.pending
    private var marks = Marks()

    /// The child's result is too large to be copied into `value`. Reading the job's steps gives it.
    public package(set) var isReferenced: Bool {
        get { marks.isReferenced }
        set { marks.isReferenced = newValue }
    }
    /// The job is known not to have handled the step's error.
    public package(set) var isUnhandled: Bool {
        get { marks.isUnhandled }
        set { marks.isUnhandled = newValue }
    }
    /// It was recorded after its run was cancelled, so it may have stopped early. The job's next claim drops it.
    public package(set) var isLate: Bool {
        get { marks.isLate }
        set { marks.isLate = newValue }
    }
    /// The job has begun another step after it got this one's error, so a restore doesn't reopen it.
    public package(set) var isHandled: Bool {
        get { marks.isHandled }
        set { marks.isHandled = newValue }
    }

    package init(_ name: String, _ kind: Kind, startedOn: JobTimestamp) {
        self.name = name
        self.kind = kind
        self.startedOn = startedOn
    }

    /// When it was settled.
    public package(set) var endedOn: JobTimestamp? {
        get { storedEnd < 0 ? nil : JobTimestamp(milliseconds: storedEnd) }
        set { storedEnd = newValue?.milliseconds ?? -1 }
    }

    /// When the sleep ends, or the wait for a signal times out.
    public package(set) var until: JobTimestamp? {
        get { storedUntil < 0 ? nil : JobTimestamp(milliseconds: storedUntil) }
        set { storedUntil = newValue?.milliseconds ?? -1 }
    }

    /// The name of the signal that it waits for.
    public var signal: String? {
        switch subject {
        case .signal(let name), .received(let name, _): name
        default: nil
        }
    }
    /// The id of the request that it has taken; nil for a signal that wants no answer.
    public var request: String? { origin.request }
    /// How the signal that it has taken came.
    package var origin: SignalOrigin {
        get { if case .received(_, let origin) = subject { origin } else { SignalOrigin() } }
        set { subject = signal.map { newValue.isPlain ? .signal($0) : .received($0, newValue) } ?? subject }
    }
    /// The job that it has called.
    public var child: JobLink? { if case .child(let link) = subject { link } else { nil } }
    /// For the sleep between two attempts of a step: that step's name. `value` is the error of the attempt.
    public var attemptOf: String? { if case .attempt(let name) = subject { name } else { nil } }

    /// What it counts towards the 3 MiB of a job's steps and signals.
    public var byteCount: Int {
        StateCost.step + name.utf8.count + value.count + ((signal ?? child?.board ?? attemptOf)?.utf8.count ?? 0)
            + (request?.utf8.count ?? 0)
    }

    /// Whether a checkpoint's `$steps` can show it.
    package var isPlain: Bool { kind == .value && state == .done }
    /// Whether it waits for a time or a signal.
    package var isOpen: Bool { state == .pending && kind != .child }

    /// Whether a library has recorded it for its own purposes.
    package var isInternal: Bool {
        guard attemptOf == nil else { return true }
        guard name.utf8.first == UInt8(ascii: "$") else { return false }
        let prefixes: [String] = [Self.versionPrefix, "$schema:", "$refused outcome", "$retry#"]
        return name.utf8.elementsEqual("$retry".utf8) || prefixes.contains { name.utf8.starts(with: $0.utf8) }
    }

    /// The signal of `jobboard accept`, and the beginning of the name of the step that it adds.
    package static let acceptedPrefix = "$retry#accepted"
    /// Begins the names of the marks that say how much a job has emitted outside steps.
    package static let emittedPrefix = "$retry#parts:#emitted:"
    /// Begins the names of the steps that `version` records.
    package static let versionPrefix = "$version:"

    package mutating func withdraw(at now: JobTimestamp) {
        settle(as: .withdrawn, at: now)
        isReferenced = false
    }

    package mutating func settle(as state: State, value: [UInt8] = [], at now: JobTimestamp) {
        self.state = state
        self.value = value
        endedOn = now
    }
}

/// Names a job, which may be on another board.
public struct JobLink: Sendable, Equatable {
    /// The job's board.
    public let board: String
    /// The job's UUID.
    public let id: JobID
    /// Its posting position, since an id can be reused after a purge.
    package let position: UInt64

    package init(board: String, id: JobID, position: UInt64) {
        self.board = board
        self.id = id
        self.position = position
    }
}

/// A signal in a job's inbox, which no wait has taken yet.
public struct JobSignal: Sendable, Equatable {
    /// The name that a wait must ask for.
    public let name: String
    /// JSON text; empty for none.
    public let value: [UInt8]
    /// When it arrived.
    public package(set) var sentOn: JobTimestamp
    package var origin = SignalOrigin()
    /// The post that it came with. A signal that has come back from a step relies on its job's `lastPost`.
    package var post: NewJob?

    package init(_ name: String, value: [UInt8], sentOn: JobTimestamp) {
        self.name = name
        self.value = value
        self.sentOn = sentOn
    }

    /// What it counts towards the 3 MiB of a job's steps and signals.
    public var byteCount: Int {
        StateCost.step + name.utf8.count + value.count + (request?.utf8.count ?? 0) + (post?.templateBytes ?? 0)
    }
    /// The id of the request; nil for a signal that wants no answer.
    public var request: String? { origin.request }
}
