import BoardRules

/// A job never goes on past a recorded decision that its code doesn't make. See `Docs/Design/Replay.md`.
extension Replay {
    /// The internal steps that tell later runs what the job's own steps don't.
    enum Mark: String {
        /// A run has begun new work without having asked for this version or wait.
        case skipped
        /// This step is inside another, so no run asks for it once that one has its outcome.
        case inner
        /// This list had no children.
        case empty
        /// The fingerprints of children.
        case calls
        /// How many children a list has that is called in parts.
        case parts
        /// An operator has accepted the code for all steps before this one.
        case accepted

        /// The libraries of 0.6.0 skip only the names that begin like `parts`.
        var prefix: String {
            self == .accepted ? JobStep.acceptedPrefix : self == .parts ? "$retry#parts" : "$retry#parts:#\(rawValue)"
        }

        func name(for subject: String) -> String { "\(prefix):\(Replay.stem(of: subject))" }

        func begins(_ name: String) -> Bool { name.utf8.first == UInt8(ascii: "$") && name.utf8.starts(with: prefix.utf8) }
    }

    /// What this run has decided, apart from its steps.
    struct Decisions: Sendable {
        var versions: [[UInt8]: (answer: Bool, isStored: Bool)] = [:]
        /// For each version that is false: the steps that were unasked when the run first got that answer.
        var oldPaths: [(version: String, steps: [String])] = []
        /// The marks of the lists that were empty.
        var emptyLists: Set<String> = []
        /// The marks that it has recorded.
        var marks: Set<[UInt8]> = []
        /// The job's, once a child has needed them.
        var fingerprints: [UInt64: String]?
    }

    /// As much of a name as fits into that of an internal step.
    static func stem(of name: String) -> String {
        var stem = name
        while stem.utf8.count > 200 { stem.unicodeScalars.removeLast() }
        return stem
    }

    /// Whether this run has come to the step.
    func hasAsked(_ name: String) -> Bool {
        let key = Array(name.utf8)
        return names.contains(key) || abandoned.steps.contains(key)
    }

    /// A step that is reopened, or has a failed attempt, has been begun before.
    func isNew(_ name: String) -> Bool { claim[name] == nil && failedAttempts(of: name) == 0 }

    // MARK: Recording marks

    /// What the job must record before new work. `other`: a mark that belongs to that work.
    /// - Parameter work: what the work needs beyond its reserved space. Marks that don't fit beside it are left out.
    func marks(and other: NewStep? = nil, besides work: (count: Int, bytes: Int) = (0, 0)) -> [NewStep] {
        let skipped: [String] = unaskedVersions.map(\.name) + claim.unpassedWaits.filter { !hasAsked($0) }
        let names: [String] = skipped.map(Mark.skipped.name) + decisions.emptyLists.sorted()
        return fitting(names.prefix(Self.limits.stepsAtOnce - 2).map(NewStep.init(mark:)) + [other].compactMap { $0 }, work)
    }

    /// For a step or version inside another step. Only an error, which a restore reopens, matters to a job without versions.
    func marks(ofInner name: String, hasFailed: Bool = false) -> [NewStep] {
        guard hasFailed || name.hasPrefix(JobStep.versionPrefix) || !claim.versions.isEmpty || !decisions.versions.isEmpty else {
            return []
        }
        return fitting([NewStep(mark: Mark.inner.name(for: name))], (0, 0))
    }

    private func fitting(_ marks: [NewStep], _ work: (count: Int, bytes: Int)) -> [NewStep] {
        var room = space
        room.add(count: work.count, bytes: work.bytes)
        var seen = decisions.marks
        return marks.filter { (mark: NewStep) -> Bool in
            let bytes = StepSpace.bytes(ofMark: mark.name) + mark.value.count
            return claim[mark.name] == nil && seen.insert(Array(mark.name.utf8)).inserted
                && (try? room.reserve(count: 1, bytes: bytes, for: mark.name)) != nil
        }
    }

    mutating func recorded(marks: [NewStep]) {
        for mark in marks where decisions.marks.insert(Array(mark.name.utf8)).inserted {
            space.add(count: 1, bytes: StepSpace.bytes(ofMark: mark.name) + mark.value.count)
        }
    }

    // MARK: Holds

    private static let remedyForPaths: String =
        "deploy the code that has recorded it, or run 'jobboard accept' to take this path too"

    /// Why a task must not begin these steps, unless other tasks ask for more of the job's record first.
    func obstacle(before new: [String], from origin: Origin) -> String? {
        guard let name = new.first(where: isNew) else { return nil }
        return unrecordedError(before: name, from: origin) ?? skippedPath(before: "'\(name)'") ?? foreignPath(before: name)
    }

    /// The run learns that a version is false.
    mutating func noteOldPath(of step: String) {
        guard !decisions.oldPaths.contains(where: { $0.version.hasSameBytes(as: step) }) else { return }
        let end: Int = claim.offset(of: step) ?? claim.steps.count
        decisions.oldPaths.append((step, unaskedSteps(in: 0..<end, withReopened: true).map(\.name)))
    }

    /// Code without a version records none, so a job that looks old may have taken the new path after the call was deleted.
    /// Only a job whose steps the old path asks for is really old.
    private func foreignPath(before name: String) -> String? {
        guard let path = decisions.oldPaths.first(where: { !$0.steps.isEmpty && !$0.steps.contains(where: hasAsked) }) else {
            return nil
        }
        return "version '\(path.version.dropFirst(JobStep.versionPrefix.count))' is false since the job has the step "
            + "'\(path.steps[0])', but this code begins '\(name)' instead; \(Self.remedyForPaths)"
    }

    /// The steps at these offsets that a run of fitting code asks for, and this one hasn't.
    private func unaskedSteps(in offsets: Range<Int>, withReopened: Bool = false) -> [(offset: Int, name: String)] {
        offsets.filter { $0 > claim.accepted }.compactMap { (offset: Int) -> (Int, String)? in
            let step = claim.steps[offset]
            guard step.showsProgress, step.state != .withdrawn, withReopened || step.state != .reopened else { return nil }
            let name: String = step.attemptOf ?? step.name
            return hasAsked(name) || claim.isInner(name) ? nil : (offset, name)
        }
    }

    /// The handler has returned a result. Holds the job if that would pass over a version's path, or drop a signal.
    mutating func checkCompletion() {
        if let reason = skippedPath(before: "it ends") ?? droppedSignal { end(with: .hold(reason)) }
    }

    private var unaskedVersions: [JobStep] {
        claim.versions.filter { !hasAsked(claim.steps[$0].name) && !mayBeInner($0) }.map { claim.steps[$0] }
    }

    /// For a step from before inner ones were marked: whether a step that the run has asked for may have been around it.
    private func mayBeInner(_ offset: Int) -> Bool {
        guard offset < claim.startOfInnerMarks else { return false }
        let neighbours = claim.steps[offset...].lazy.prefix { $0.kind == .value || $0.attemptOf != nil }
        return neighbours.dropFirst().contains { !$0.isInternal && hasAsked($0.name) }
    }

    /// Code that doesn't ask for a version must ask for the steps that the job has recorded on its path. So must any code once
    /// a run has gone on without asking, since that run may have taken the other path.
    func skippedPath(before next: String) -> String? {
        var starts: [(offset: Int, version: String)] = unaskedVersions.map { (version: JobStep) -> (Int, String) in
            (version.isTrueVersion ? claim.offset(of: version.name) ?? -1 : -1, version.name)
        }
        let markPrefix = Mark.skipped.name(for: "")
        if let offset = claim.skippedVersion {
            starts.append((offset, String(claim.steps[offset].name.dropFirst(markPrefix.count))))
        }
        guard let start = starts.min(by: { $0.offset < $1.offset }),
            let name = unaskedSteps(in: (start.offset + 1)..<claim.steps.count).first(where: { !mayBeInner($0.offset) })?.name
        else { return nil }
        return "the job has taken a path of version '\(start.version.dropFirst(JobStep.versionPrefix.count))', and this code "
            + "doesn't ask for its step '\(name)' before \(next); \(Self.remedyForPaths)"
    }

    var droppedSignal: String? {
        let marked: [String] = claim.skippedWaits.map { claim.steps[$0].name }
        let wait = (claim.unpassedWaits + marked).first { !hasAsked($0) && step(named: $0)?.state == .done }
        return wait.map {
            "step '\($0)' has taken a signal, but this code ends without asking for it; "
                + "remove the wait under a version, or run 'jobboard accept'"
        }
    }
}

extension NewStep {
    /// Its duration says that the job's inner steps are marked from here on. 0.6.0 didn't do that, and recorded at most 1 ms.
    package init(version step: String, answer: [UInt8]) {
        self.init(step, .value(answer))
        runMilliseconds = 2
    }

    fileprivate init(mark name: String) { self.init(name, .value(Array("true".utf8))) }
}

extension JobStep {
    /// Whether it is one of the notes that runs leave for each other, which mean nothing to people.
    package var isMark: Bool { Replay.Mark.parts.begins(name) }
}
