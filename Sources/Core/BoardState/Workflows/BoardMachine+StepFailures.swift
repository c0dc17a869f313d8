/// A step's failed attempt is a failure of its job, though it counts towards no limit of the job, and the claim goes on.
extension BoardMachine {
    mutating func noteFailures(among steps: [JobStep], of slot: Slot, into events: inout [JobEvent]) {
        for step in steps where step.attemptOf != nil || step.kind == .value && step.state == .failed && !step.isInternal {
            let text = step.failureText(atMost: limits.failureBytes)
            changeRare(of: slot) { $0.lastFailure = text }
            changeWorkflow(of: slot) { $0.stepFailures = min($0.stepFailures, .max - 1) + 1 }
            emit(.failed, slot, owner: slots.owner(of: slot), fence: slots[slot].fence, failure: text, into: &events)
        }
    }

    /// The offsets of the attempts whose backoff is not over.
    func pendingAttempts(of slot: Slot) -> [Int] {
        guard format.has(.stepFailures), slots[slot].errorRecording.isRequired else { return [] }
        let steps = slots[slot].steps
        return steps.open.filter { steps[$0].attemptOf != nil }
    }

    mutating func endBackoffsOfSteps(of slot: Slot, into events: inout [JobEvent]) {
        let ended: [(step: JobStep, offset: Int)] = pendingAttempts(of: slot).map { offset in
            var step = slots[slot].steps[offset]
            step.until = now
            _ = step.settleIfDue(at: now)
            return (step, offset)
        }
        if !ended.isEmpty { settle(ended, of: slot, into: &events) }
    }
}

extension JobStep {
    /// The libraries store an error as an object with `type`, `message` and `stack`. Any other value is shown as it is.
    fileprivate func failureText(atMost most: Int) -> String {
        let members = JSONMember.all(in: value) ?? []
        func text(_ key: String) -> [UInt8]? {
            members.first { $0.name.elementsEqual(key.utf8) }.flatMap { JSONMember.unquoted($0.value) }.flatMap {
                $0.isEmpty ? nil : $0
            }
        }
        var parts: [[UInt8]] = [text("type"), text("message")].compactMap(\.self)
        if parts.isEmpty, !value.isEmpty {
            parts = [JSONMember.unquoted(JSONSyntax.compacted(value)) ?? JSONSyntax.compacted(value)]
        }
        var bytes = Array(([Array("step '\(attemptOf ?? name)'".utf8)] + parts).joined(separator: Array(": ".utf8)))
        if let stack = text("stack") { bytes += [UInt8(ascii: "\n")] + stack }
        var end = min(most, bytes.count)
        while end < bytes.count, UTF8.isContinuation(bytes[end]) { end -= 1 }
        return String(decoding: bytes[..<end], as: UTF8.self)
    }
}
