/// How far a job is bound to the rules of strict apps. See `Docs/Design/Strict.md`.
package enum Strictness: Sendable, Equatable {
    case off
    /// Strict runs have recorded all its steps, but any worker that knows races can read those.
    case begun
    /// It has an attempt, an error or a hold, so only strict claims get it.
    case required
    indirect case held(WorkflowHold)

    package var isRequired: Bool { self != .off && self != .begun }
    package var hold: WorkflowHold? { if case .held(let hold) = self { hold } else { nil } }
}

/// Why a strict worker couldn't go on with a job, such as code that doesn't fit its steps. The job is offered again and again.
public struct WorkflowHold: Sendable, Equatable {
    /// What the last worker said.
    public package(set) var reason: String
    /// When the job was first held.
    public package(set) var since: JobTimestamp
    /// How often in a row it was held.
    public package(set) var count: UInt32

    package init(reason: String, since: JobTimestamp, count: UInt32) {
        self.reason = reason
        self.since = since
        self.count = count
    }
}

extension Job {
    /// Why the job is held; nil unless it is.
    public var hold: WorkflowHold? { strictness.hold }
    /// Whether only strict workers get the job.
    public var needsStrictWorker: Bool { strictness.isRequired }

    package var strictness: Strictness { workflow?.values.strictness ?? .off }
}
