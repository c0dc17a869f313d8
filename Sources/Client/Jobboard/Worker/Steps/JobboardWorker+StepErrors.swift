public import BoardRules
import WireFormat

extension JobboardWorker {
    /// Unwinds a handler whose job must wait, or start again. Let it pass. All later steps throw it too. The job is suspended
    /// whatever the handler does after it, unless it ends with the error of a step that has failed before.
    public struct Suspend: Error, Sendable, CustomStringConvertible {
        /// Set by a handler that records its steps in another way.
        var report: JobLoop.Report?

        init() {}

        package init(wait: StepWait) { report = .suspend(SuspensionPlan(wait)) }

        /// For children that are refused for now. The job comes back after the delay, and the claim doesn't count.
        package init(delay: Duration) { report = .unstarted(delay: delay) }

        package init(holding reason: String) { report = .held(reason) }

        package init(continuingWith details: [UInt8], unread: [String]) {
            report = .continueWith(details: details, unread: unread)
        }

        /// What the error means.
        public var description: String { "the job is being suspended" }
    }

    /// No signal came in time. Every later run gets this too, so the job is trashed if its handler throws it.
    public struct SignalTimedOut: Error, Sendable, Equatable, CustomStringConvertible {
        /// The name of the step.
        public let step: String
        /// The name of the signal.
        public let signal: String

        /// What happened, in one line.
        public var description: String { "step '\(step)' timed out waiting for the signal '\(signal)'" }
    }

    /// A child was trashed. Every later run gets this too, so the job is trashed if its handler throws it. Restoring the job
    /// calls the child again.
    public struct ChildFailed: Error, Sendable, Equatable, CustomStringConvertible {
        /// The name of the step.
        public let step: String
        /// The child.
        public let child: JobLink
        /// The child's failure, cut to 1 KiB; `cancelled` if it was cancelled. Nil if it has none, or the job had no space.
        public let failure: String?

        /// What happened.
        public var description: String {
            "child '\(step)' (job \(child.id)) was trashed" + (failure.map { ": \(FailureText.summary(of: $0))" } ?? "")
        }
    }

    /// The last error of a step. Every later run gets this too, so the job is trashed if its handler throws it.
    /// Branch on its `type` and `message`, which are the same in each run.
    public struct StepFailed: Error, Sendable, Equatable, CustomStringConvertible {
        /// The name of the step.
        public let step: String
        /// The name of the error's type.
        public let type: String
        /// The error's text.
        public let message: String
        var detailsJSON: [UInt8]?

        /// What happened.
        public var description: String { "step '\(step)' failed with \(type): \(message)" }
    }
}

/// The recorded outcome of a step.
protocol StepError: Error {
    var step: String { get }
}

extension JobboardWorker.SignalTimedOut: StepError {}
extension JobboardWorker.ChildFailed: StepError {}

extension JobboardWorker.StepFailed: StepError {
    /// The Python worker stores the same form.
    private struct Stored: Codable {
        var type: String
        var message: String
    }

    /// Whether an error is about the run, and not about the work of the step that has thrown it. Such errors are never kept.
    static func isAboutRun(_ error: any Error) -> Bool {
        error is JobboardWorker.Reject || error is JobboardWorker.CannotRun || error is CancellationError || Task.isCancelled
    }

    init(keeping error: any Error, of step: String) {
        self.init(step: step, type: "\(Swift.type(of: error))", message: JobLoop.shortened("\(error)"))
        guard let detailed = error as? any JobboardWorker.DetailedError else { return }
        let json = try? JSONCoding.encode(detailed.details, what: "the details")
        if json?.elementsEqual("null".utf8) == false { detailsJSON = json }
    }

    init(exceeding timeout: Duration, in step: String) {
        self.init(step: step, type: "Timeout", message: "ran longer than its timeout of \(timeout)")
    }

    /// Other clients can record any JSON, and some have stored an error's attributes in place of its details.
    init(_ step: JobStep) {
        let stored = try? JSONCoding.decode(Stored.self, from: step.value, what: "the error")
        self.init(
            step: step.name, type: stored?.type ?? "Error",
            message: stored?.message ?? String(decoding: step.value, as: UTF8.self))
        let members: [JSONValue.Member] = (try? JSONReader.read(step.value))?.members?.filter { !$0.value.isNull } ?? []
        let details = members.first { $0.name == "details" } ?? members.first { $0.name == "attributes" }
        detailsJSON = details.map { Array(step.value[$0.value.range]) }
    }

    /// - Parameter isBrief: for an attempt, of which a job may have many.
    func json(isBrief: Bool = false) throws -> [UInt8] {
        let stored = Stored(type: type, message: isBrief ? JobLoop.shortened(message, to: 1024) : message)
        let json = try JobboardWorker.encodeResult(stored, what: "the error of step '\(step)'")
        guard let detailsJSON else { return json }
        return Array(json.dropLast()) + Array(#","details":"#.utf8) + detailsJSON + [UInt8(ascii: "}")]
    }
}
