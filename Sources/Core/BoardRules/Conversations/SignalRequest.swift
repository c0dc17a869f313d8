/// A signal that comes with a post, or wants an answer, or both. Needs format 7. See `Docs/Design/Conversations.md`.
package struct SignalRequest: Sendable, Equatable {
    package enum Recipient: Sendable, Equatable {
        case existing(SignalTarget)
        /// The job that holds this one's key, or else this one.
        case post(NewJob)
    }

    package var board: String
    package var recipient: Recipient
    package var name: String
    package var value: [UInt8]
    /// The id under which the answer is kept; nil if none is wanted.
    package var request: String?
    /// As in `EmitRequest`.
    package var memoryLimit: UInt64?

    package init(board: String, to recipient: Recipient, name: String, value: [UInt8], request: String? = nil) {
        self.board = board
        self.recipient = recipient
        self.name = name
        self.value = value
        self.request = request
    }

    package var post: NewJob? { if case .post(let job) = recipient { job } else { nil } }

    /// The command with another post, if it has one.
    package func mappingPost(_ change: (NewJob) -> NewJob) -> Command {
        var want = self
        if let post { want.recipient = .post(change(post)) }
        return .workflow(.send(want))
    }

    var facts: CommandFacts {
        let target: SignalTarget = if case .existing(let target) = recipient { target } else { .key("") }
        var facts = WorkflowCommand.signal(board: board, to: target, name: name, value: value).facts
        if let request {
            facts.fixedGrowth += StateCost.request + board.utf8.count + 2 * request.utf8.count
            if request.utf8.count > facts.name?.utf8.count ?? 0 { facts.name = request }
        }
        guard let post else { return facts }
        facts.answer = .posted(1)
        facts.newJobs = [post]
        facts.onlyAddsWork = true
        // The signal keeps a copy of the post.
        facts.fixedGrowth += StateCost.board + post.templateBytes
        return facts
    }
}

/// How a signal came to its job.
package struct SignalOrigin: Sendable, Equatable {
    /// The id of the request, if it is one.
    package var request: String?
    /// It came with a post, so it goes to a successor unless the job reads it.
    package var isPosted = false
    /// The job was started for it.
    package var hasStartedJob = false

    package init(request: String? = nil, isPosted: Bool = false, hasStartedJob: Bool = false) {
        self.request = request
        self.isPosted = isPosted
        self.hasStartedJob = hasStartedJob
    }

    package var isPlain: Bool { request == nil && !isPosted && !hasStartedJob }
}

/// Makes a step's value the answer to a request.
package struct StepAnswer: Sendable, Equatable {
    package var request: String
    /// The value is the reason for a refusal.
    package var refuses: Bool

    package init(to request: String, refuses: Bool = false) {
        self.request = request
        self.refuses = refuses
    }
}

/// What has become of a request to a job.
public struct RequestStatus: Sendable, Equatable {
    /// How the request stands.
    @nonexhaustive public enum State: UInt8, Sendable, CaseIterable {
        /// The job may still answer.
        case pending = 0
        /// `value` is the answer.
        case answered = 1
        /// `value` is the job's reason.
        case refused = 2
        /// The job has ended, or has started again, without an answer.
        case unanswered = 3
        /// The job is in the trash. It may still answer if it is restored.
        case trashed = 4

        /// The name in the command line and in JSON.
        public var name: String { ["pending", "answered", "refused", "unanswered", "trashed"][Int(rawValue)] }
    }

    /// How the request stands.
    public let state: State
    /// The job that has the request: the one that was asked, or its successor.
    public let job: JobID
    /// JSON text; empty for none.
    public let value: [UInt8]

    /// A status for your own implementation of `JobBoard`.
    public init(_ state: State, job: JobID, value: [UInt8] = []) {
        self.state = state
        self.job = job
        self.value = value
    }
}

extension NewJob {
    /// The accounted size of a post that a job keeps for later.
    package var templateBytes: Int { StateCost.job + textBytes }
}
