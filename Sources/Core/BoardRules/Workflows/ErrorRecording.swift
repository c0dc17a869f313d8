/// Whether a job's runs have recorded their steps' errors. Workers on plain HTTP need not. See `Docs/Design/Attempts.md`.
package enum ErrorRecording: Sendable, Equatable {
    case off
    /// All runs have, but there was no error yet, so any worker that knows races can read the steps.
    case begun
    /// It has an attempt, an error or a hold, so only claims that know those get it.
    case required
    indirect case held(WorkflowHold)

    package var isRequired: Bool { self != .off && self != .begun }
    package var hold: WorkflowHold? { if case .held(let hold) = self { hold } else { nil } }
}

/// Why a worker couldn't go on with a job, such as code that doesn't fit its steps. The job is offered again and again.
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
    public var hold: WorkflowHold? { errorRecording.hold }

    package var errorRecording: ErrorRecording { workflow?.values.errorRecording ?? .off }
}
