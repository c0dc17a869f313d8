package import BoardRules

extension StepList {
    package subscript(named name: String) -> JobStep? { offset(of: name).map { self[$0] } }

    /// For a version: whether there is a step that the code after this point may have recorded. In doubt there is, since a job
    /// must not take both paths.
    /// - Parameter abandoned: the steps that this run has come to, and left without a result.
    /// - Parameter own: the offsets of the steps of earlier runs that the asking branch has got.
    func hasPassed(besides asked: Set<[UInt8]>, abandoned: Set<[UInt8]>, own: [Int], isInner: (String) -> Bool) -> Bool {
        // The attempts of a step that has an outcome say no more than that does.
        let attempted: [String] = compactMap { $0.state == .withdrawn ? nil : $0.attemptOf }
        let tried: [[UInt8]] = attempted.filter { !isInner($0) && offset(of: $0) == nil }.map { Array($0.utf8) }
        if tried.contains(where: { !asked.contains($0) && !abandoned.contains($0) }) { return true }
        // A wait that a deployment has put before this point is recorded after the old path's steps, so its offset says nothing.
        let reached: Int = own.filter { self[$0].kind == .value }.max() ?? -1
        let waits: [Int] = own.filter { self[$0].kind != .value }
        // The digests of the results that this run has asked for, and that are recorded after the step at hand.
        let unrecorded: [String] = asked.map { String(decoding: $0, as: UTF8.self) }.filter { offset(of: $0) == nil }
        var later = Set(unrecorded.map(JobStep.digest(ofName:)))
        var mayBeInside = false
        for (index, step) in enumerated().reversed() where !step.isInternal && !isInner(step.name) {
            if asked.contains(Array(step.name.utf8)) {
                // A step has no waits inside it.
                mayBeInside = step.kind == .value
                if step.kind == .value { later.insert(JobStep.digest(ofName: step.name)) }
            } else if step.kind == .value {
                // No run asks again for a step inside one that has its result.
                let isBehind = index < reached || waits.contains { $0 < index && self[$0].outlasts(step) }
                if !(mayBeInside && isBehind) || step.state == .reopened { return true }
            } else if step.kind != .sleep || !later.contains(step.digest) {
                // Nor for the pauses between the tries of a step, once that has succeeded.
                return true
            }
        }
        return false
    }
}

extension JobStep {
    /// `isInternal`, for a step of which only the name is at hand.
    package static func isInternal(name: String) -> Bool {
        JobStep(name, .value, startedOn: JobTimestamp(milliseconds: 0)).isInternal
    }

    /// Stands for a step in the `digest` of a wait that has followed it.
    package static func digest(ofName name: String) -> UInt64 {
        var mixer = Mixer()
        mixer.combine(name)
        return mixer.value
    }

    /// Whether this wait was still pending when that result was recorded.
    fileprivate func outlasts(_ result: JobStep) -> Bool {
        guard let endedOn else { return true }
        return (endedOn, order) > (result.startedOn, result.order)
    }

    var isVersion: Bool { name.utf8.starts(with: Self.versionPrefix.utf8) }

    var isTrueVersion: Bool { isVersion && value.elementsEqual("true".utf8) }

    /// Whether the step has an outcome for the handler.
    package var isSettled: Bool { state != .pending && state != .reopened && state != .withdrawn }

    /// Whether the step has taken a signal, or may still do so.
    package var mayHaveSignal: Bool { kind == .signal && (state == .pending || state == .done) }
}

extension NewStep {
    package var stepKind: JobStep.Kind {
        switch action {
        case .value, .error, .unstored: .value
        case .sleep, .attempt: .sleep
        case .signal: .signal
        case .child: .child
        }
    }

    package func named(_ name: String) -> NewStep {
        var step = self
        step.name = name
        return step
    }
}
