package import BoardRules

/// How a run's code relates to the steps that earlier runs have recorded. Handlers and scripts share these rules.
extension StepList {
    package subscript(named name: String) -> JobStep? { offset(of: name).map { self[$0] } }

    /// The steps `NAME[0]`, `NAME[1]` and so on, as far as they are recorded.
    package func members(of name: String) -> [JobStep] {
        var members: [JobStep] = []
        while let next = self[named: "\(name)[\(members.count)]"] { members.append(next) }
        return members
    }

    /// Names the calls of one fan-out `NAME[0]`, `NAME[1]` and so on. Each gets the step with its digest, or else a free one.
    package func placing(_ calls: [NewStep], under name: String) -> [NewStep] {
        var digests: [UInt64] = calls.indices.map { self[named: "\(name)[\($0)]"]?.digest ?? 0 }
        while let further = self[named: "\(name)[\(digests.count)]"] { digests.append(further.digest) }
        var places: [Int?] = calls.indices.map { digests[$0] == calls[$0].digest ? $0 : nil }
        var isFree: [Bool] = digests.indices.map { $0 >= calls.count || places[$0] == nil }
        var byDigest = Dictionary(grouping: digests.indices.reversed().filter { isFree[$0] }) { digests[$0] }
        func assign(_ choose: (Int) -> Int?) {
            for index in calls.indices where places[index] == nil {
                guard let place = choose(index) else { continue }
                places[index] = place
                isFree[place] = false
            }
        }
        assign { byDigest[calls[$0].digest]?.popLast() }
        let ownIsFree = isFree
        assign { ownIsFree[$0] ? $0 : nil }
        var rest = isFree.indices.filter { isFree[$0] }[...]
        assign { _ in rest.popFirst() }
        return calls.indices.map { calls[$0].named("\(name)[\(places[$0] ?? $0)]") }
    }

    /// What to warn of if one of the calls gets the step of another child.
    package func mismatch(among calls: [NewStep]) -> String? {
        let stranger = calls.first { call in
            guard call.child != nil, let step = self[named: call.name] else { return false }
            return step.kind == .child && step.digest != 0 && step.digest != call.digest
        }
        return stranger.map { "a child matches no recorded child, and takes the outcome of step '\($0.name)'" }
    }

    /// For a version: whether there is a step that the code after this point may have recorded. In doubt there is, since a job
    /// must not take both paths.
    /// - Parameter abandoned: the steps that this run has come to, and left without a result.
    /// - Parameter own: the offsets of the steps of earlier runs that the asking branch has got.
    package func hasPassed(besides asked: Set<[UInt8]>, abandoned: Set<[UInt8]> = [], own: [Int]) -> Bool {
        let tried: [[UInt8]] = compactMap { $0.state == .withdrawn ? nil : $0.attemptOf.map { Array($0.utf8) } }
        if tried.contains(where: { !asked.contains($0) && !abandoned.contains($0) }) { return true }
        // A wait that a deployment has put before this point is recorded after the old path's steps, so its offset says nothing.
        let reached: Int = own.filter { self[$0].kind == .value }.max() ?? -1
        let waits: [Int] = own.filter { self[$0].kind != .value }
        // The digests of the results that this run has asked for, and that are recorded after the step at hand.
        let unrecorded: [String] = asked.map { String(decoding: $0, as: UTF8.self) }.filter { offset(of: $0) == nil }
        var later = Set(unrecorded.map(JobStep.digest(ofName:)))
        var mayBeInside = false
        for (index, step) in enumerated().reversed() where !step.isInternal {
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

    /// A step that says that the job has taken a new path, if the run has got past it without asking.
    package func skippedVersion(besides asked: Set<[UInt8]>) -> JobStep? {
        let replayed: Int = lastIndex { !$0.isInternal && asked.contains(Array($0.name.utf8)) } ?? 0
        let offset = indices.first {
            ($0 < replayed || $0 == count - 1) && self[$0].isTrueVersion && !asked.contains(Array(self[$0].name.utf8))
        }
        return offset.map { self[$0] }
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

    package var isTrueVersion: Bool {
        isInternal && name.utf8.starts(with: Self.versionPrefix.utf8) && value.elementsEqual("true".utf8)
    }

    package var warningOfOlderCode: String {
        "the job has taken the path of version '\(name.dropFirst(Self.versionPrefix.count))', which this code doesn't ask for"
    }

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
