import BoardRules
import Jobboard

/// Whether a script fits the steps that its job has recorded. `passed`: the steps that the run has got the outcomes of.
extension StepList {
    /// What a command records under its name.
    enum Shape: String {
        case step, sleep, wait, call, race
        case callAll = "call-all"

        init(_ kind: JobStep.Kind) { self = kind == .value ? .step : kind == .sleep ? .sleep : kind == .signal ? .wait : .call }
    }

    /// The sleeps, waits and races of one name are `NAME`, `NAME#2` and so on, in the order in which the script asks.
    func nextName(of name: String, isRace: Bool, passed: Set<[UInt8]>) -> String {
        var (next, number) = (name, 1)
        while passed.contains(Array(next.utf8))
            || passed.contains(Array("\(next)[0]".utf8)) && (isRace || self[named: "\(next)[0]"]?.race != 0)
        {
            number += 1
            next = "\(name)#\(number)"
        }
        return next
    }

    func misfit(of name: String, as wanted: Shape, passed: Set<[UInt8]>) -> String? {
        var recorded: [Shape] = []
        if let step = self[named: name], !passed.contains(Array(name.utf8)) {
            recorded.append(step.race == 0 ? Shape(step.kind) : .race)
        }
        if let first = self[named: "\(name)[0]"], !passed.contains(Array(first.name.utf8)) {
            if first.race != 0 { recorded.append(.race) } else if first.kind == .child { recorded.append(.callAll) }
        }
        guard let other = recorded.first, !recorded.contains(wanted) else { return nil }
        return "step '\(name)' was recorded as a \(other.rawValue), but the script now has a \(wanted.rawValue)"
    }

    /// Before a fan-out is called in parts, as under a quota, its length is recorded in this internal step.
    static func markOfParts(of name: String, count: Int) -> NewStep {
        NewStep("$retry#parts:\(start(of: name))", .value(Array("\(count)".utf8)))
    }

    /// A list that the job hasn't passed may be longer than its record, since the libraries and a restore leave no mark.
    func misfit(ofCalls calls: [NewStep], under name: String, passed: Set<[UInt8]>) -> String? {
        // An empty list records nothing, so the steps of its name may be another command's.
        if calls.isEmpty, passed.contains(Array("\(name)[0]".utf8)) { return nil }
        if !calls.isEmpty, let reason = misfit(of: name, as: .callAll, passed: passed) { return reason }
        let (recorded, mark) = (members(of: name), Self.markOfParts(of: name, count: calls.count))
        guard let last = recorded.last, recorded.count != calls.count, self[named: mark.name]?.value != mark.value else {
            return nil
        }
        guard recorded.count > calls.count || hasGoneOn(after: last) else { return nil }
        return "call-all '\(name)' has called \(recorded.count) children, but the script now has \(calls.count)"
    }

    /// Nil if the race has these members, or is not recorded.
    func misfit(ofRace name: String, _ waits: [NewStep]) -> String? {
        let recorded = members(of: name)
        guard !recorded.isEmpty, !recorded.elementsEqual(waits, by: { $0.isLike($1) }) else { return nil }
        let old: [String] = recorded.map { Self.text($0.kind, $0.signal) }
        let new: [String] = waits.map { Self.text($0.stepKind, $0.signal) }
        return "race '\(name)' was recorded with \(old.joined(separator: ", ")), but the script now has "
            + new.joined(separator: ", ")
    }

    /// The winner of a race that the job has passed, and its index among the waits that the script has now.
    func keptWinner(ofRace name: String, among waits: [NewStep]) -> (index: Int, step: JobStep)? {
        let recorded = members(of: name)
        guard let old = recorded.firstIndex(where: \.isSettled), hasGoneOn(after: recorded[old]) else { return nil }
        if let place = recorded[old].newPlace(among: waits) { return (place, recorded[old]) }
        let fitting: [Int] = waits.indices.filter { recorded[old].isLike(waits[$0]) }
        return (fitting.contains(old) ? old : fitting.first).map { ($0, recorded[old]) }
    }

    /// A wait for a signal at which the job stands. A new wait before it would leave its signal unheard.
    func unaskedWait(passed: Set<[UInt8]>) -> JobStep? {
        first { (step: JobStep) -> Bool in step.kind == .signal && !passed.contains(Array(step.name.utf8)) && mayStand(at: step) }
    }

    /// The sleeps after the failed attempts of a step, since the last restore.
    func attempts(of name: String) -> [JobStep] {
        filter { $0.state != .withdrawn && $0.attemptOf?.hasSameBytes(as: name) == true }
    }

    func nameOfNextAttempt(of name: String) -> String {
        let stem = "\(JobStep.attemptMark)\(Self.start(of: name)):"
        var number = 1
        while offset(of: "\(stem)\(number)") != nil { number += 1 }
        return "\(stem)\(number)"
    }

    /// As much of a name as fits into that of an internal step.
    private static func start(of name: String) -> String {
        var short = name
        while short.utf8.count > 200 { short.unicodeScalars.removeLast() }
        return short
    }

    /// Whether another step was recorded after this one was settled.
    private func hasGoneOn(after step: JobStep) -> Bool {
        guard let end = step.endedOn, let own = offset(of: step.name) else { return false }
        return dropFirst(own + 1).contains { (later: JobStep) -> Bool in
            later.showsProgress && later.startedOn >= end && (step.race == 0 || later.race != step.race)
        }
    }

    private static func text(_ kind: JobStep.Kind, _ signal: String?) -> String {
        signal.map { "signal:\($0)" } ?? Shape(kind).rawValue
    }
}

extension JobStep {
    static let attemptMark = "$attempt:"

    /// Whether both are of one kind, and for the same signal if any.
    func isLike(_ new: NewStep) -> Bool { kind == new.stepKind && (signal ?? "").hasSameBytes(as: new.signal ?? "") }
}
