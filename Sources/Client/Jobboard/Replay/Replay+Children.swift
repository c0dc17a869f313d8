import BoardRules
import WireFormat

/// A recorded child answers a call only if the task, and each argument that both have, are the same.
extension Replay {
    mutating func check(call: NewStep) throws(Refusal) {
        try checkForm(of: call.name, hasMembers: false)
        if let step = claim[call.name] { _ = try places(of: [call], among: [0: step]) }
    }

    /// Names the calls of a list `NAME[0]`, `NAME[1]` and so on. Each gets the step of its child, or else a new one.
    mutating func place(_ calls: [NewStep], under name: String) throws(Refusal) -> [NewStep] {
        // An empty list records nothing, so the steps of its name may be another request's.
        if calls.isEmpty, names.contains(Array("\(name)[0]".utf8)) { return [] }
        if !calls.isEmpty { try checkForm(of: name, hasMembers: true) }
        let recorded: [JobStep] = claim.members(of: name)
        try checkLength(of: name, calls, recorded)
        let found: [Int?] = try places(of: calls, among: recorded.byPlace)
        var unused = calls.indices.filter { $0 >= recorded.count && found[$0] != nil }[...]
        return calls.indices.map { (index: Int) -> NewStep in
            let place: Int = found[index] ?? (index >= recorded.count ? index : unused.popFirst() ?? index)
            return calls[index].named("\(name)[\(place)]")
        }
    }

    private mutating func checkLength(of name: String, _ calls: [NewStep], _ recorded: [JobStep]) throws(Refusal) {
        guard let last = recorded.last else {
            let mark = Mark.empty.name(for: name)
            if calls.isEmpty { decisions.emptyLists.insert(mark) }
            guard !decisions.emptyLists.contains(mark), claim.isBinding(mark) else { return }
            throw mismatch("step '\(name)' has called no children, but the code now calls \(calls.count); \(Self.waysToMatch)")
        }
        if last.race != 0 { throw mismatch("step '\(name)' was recorded as a race, but the code now has a list of children") }
        guard recorded.count != calls.count, !isCalledInParts(name, recorded, of: calls) else { return }
        throw mismatch("step '\(name)' has called \(recorded.count) children, but the code now calls \(calls.count)")
    }

    /// A quota, or the size of a request, may have let an earlier run call only some of the children. A Swift run or a script
    /// leaves a mark then, but other libraries and a restore from one of the children don't.
    private mutating func isCalledInParts(_ name: String, _ recorded: [JobStep], of calls: [NewStep]) -> Bool {
        guard recorded.count < calls.count else { return false }
        // Scripts of 0.6.0 have named it in the second way.
        let mark: JobStep? = claim[SuspensionPlan.mark(ofParts: name)] ?? claim[Mark.parts.name(for: name)]
        if mark?.value.elementsEqual("\(calls.count)".utf8) == true { return true }
        let digests = Set(calls.map(\.digest) + [0])
        // A later part passes the children that have ended before it.
        return recorded.allSatisfy { digests.contains($0.digest) || isJudged($0) } && !recorded.allSatisfy(claim.hasPassed)
    }

    /// For each call or member of a race, the place of the recorded child that answers it. Holds the job if one is left over.
    mutating func places(of calls: [NewStep], among steps: [Int: JobStep]) throws(Refusal) -> [Int?] {
        let steps = steps.filter { $0.value.kind == .child }
        // Most runs have the same children in the same places, and needn't read any fingerprint.
        if steps.allSatisfy({ $0.key < calls.count && calls[$0.key].child != nil && calls[$0.key].digest == $0.value.digest }) {
            return calls.indices.map { steps[$0] == nil ? nil : $0 }
        }
        let matcher = ChildMatcher(calls, recorded: steps.mapValues { child(of: $0) })
        if let place = matcher.leftOver, let step = steps[place] {
            throw mismatch("step '\(step.name)' has called another task, or one with other arguments; \(Self.waysToMatch)")
        }
        let strangers = zip(calls, matcher.places).compactMap { (call: NewStep, place: Int?) -> JobStep? in
            place.flatMap { steps[$0] }.flatMap { [0, call.digest].contains($0.digest) ? nil : $0 }
        }
        if let step = strangers.first(where: { !isJudged($0) }) {
            warn(.otherChild, "a child matches no recorded child, and takes the outcome of step '\(step.name)'")
        }
        return matcher.places
    }

    private static let waysToMatch =
        "rename the step to call the new children, compute their arguments in a step, or run 'jobboard accept'"

    private mutating func child(of step: JobStep) -> ChildMatcher.Child {
        let text: String? = claim.isBinding(step.name) ? fingerprint(of: step) : nil
        return ChildMatcher.Child(digest: step.digest, isChecked: text != nil, fingerprint: text.flatMap(ChildFingerprint.init))
    }

    /// Whether a fingerprint or an operator decides which calls fit the child. Neither does for one that 0.6.0 has recorded.
    private mutating func isJudged(_ step: JobStep) -> Bool { !claim.isBinding(step.name) || fingerprint(of: step) != nil }

    private mutating func fingerprint(of step: JobStep) -> String? {
        if decisions.fingerprints == nil { decisions.fingerprints = claim.readFingerprints() }
        return decisions.fingerprints?[step.digest]
    }

    /// The mark with the fingerprints that the job lacks of these waits' new children.
    func markOfCalls(in waits: [SuspensionPlan.Wait]) -> NewStep? {
        guard waits.contains(where: { $0.new.contains { $0.child != nil } }) else { return nil }
        var known = Set((decisions.fingerprints ?? claim.readFingerprints()).keys)
        var writer = JSONWriter()
        var first: UInt64?
        writer.beginObject()
        for wait in waits {
            for step in wait.new {
                guard let child = step.child, known.insert(step.digest).inserted else { continue }
                first = first ?? step.digest
                writer.field(step.digest.hexDigits, ChildFingerprint.text(of: child, among: wait.childCount))
            }
        }
        writer.endObject()
        return first.map { NewStep(Mark.calls.name(for: $0.hexDigits), .value(writer.bytes)) }
    }
}

extension Replay.Claim {
    /// By the children's digests.
    fileprivate func readFingerprints() -> [UInt64: String] {
        var found: [UInt64: String] = [:]
        for step in steps where Replay.Mark.calls.begins(step.name) {
            for member in (try? JSONReader.read(step.value))?.members ?? [] {
                if let digest = UInt64(member.name, radix: 16) { found[digest] = member.value.string }
            }
        }
        return found
    }
}

extension [JobStep] {
    var byPlace: [Int: JobStep] { Dictionary(uniqueKeysWithValues: zip(indices, self)) }
}
