extension JobStep {
    /// A step as it is recorded, before the rules look for its signal, its child or its deadline.
    init(_ new: NewStep, at now: JobTimestamp) {
        self.init(new.name, new.kind, startedOn: now)
        until = new.deadline?.moment(at: now)
        digest = new.digest
        runMilliseconds = new.runMilliseconds
        switch new.action {
        case .value(let json): settle(as: .done, value: json, at: now)
        case .error(let json): settle(as: .failed, value: json, at: now)
        case .unstored: settle(as: .unstored, at: now)
        case .signal(let name, _): subject = .signal(name)
        case .attempt(let name, let error, _):
            subject = .attempt(name)
            value = error
        case .sleep, .child: break
        }
    }

    var hasFailed: Bool { state == .failed || state == .timedOut }

    /// Whether it says that the job runs the code after a change.
    var isNewVersion: Bool { isInternal && name.utf8.starts(with: Self.versionPrefix.utf8) && value.elementsEqual("true".utf8) }

    mutating func take(_ signal: JobSignal, at now: JobTimestamp) {
        settle(as: .done, value: signal.value, at: now)
        origin = signal.origin
    }

    mutating func settleIfDue(at now: JobTimestamp) -> Bool {
        guard state == .pending, let until, until <= now else { return false }
        settle(as: kind == .sleep ? .done : .timedOut, value: value, at: now)
        return true
    }
}

extension NewStep {
    var kind: JobStep.Kind {
        switch action {
        case .value, .error, .unstored: .value
        case .sleep, .attempt: .sleep
        case .signal: .signal
        case .child: .child
        }
    }
}

extension StepDeadline {
    func moment(at now: JobTimestamp) -> JobTimestamp {
        switch self {
        case .after(let milliseconds): now.adding(milliseconds: Int64(clamping: milliseconds))
        case .at(let time): time
        }
    }
}

extension StepRequest {
    /// Whether it changes the job even without a new step or a wait.
    var hasMarks: Bool { !unhandled.isEmpty || !handled.isEmpty || hold != nil }
}
