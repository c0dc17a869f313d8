/// The first step of a race to be settled withdraws the others, so that they take no signal and keep no child running.
extension BoardMachine {
    /// The wait for the oldest signal in the inbox, or else the step with the earliest deadline that has passed.
    func immediateWinner(among steps: [NewStep], inbox: [JobSignal]) -> Int? {
        var waits: [[UInt8]: Int] = [:]
        for (index, step) in steps.enumerated().reversed() { if let name = step.signal { waits[Array(name.utf8)] = index } }
        if let index = inbox.lazy.compactMap({ waits[Array($0.name.utf8)] }).first { return index }
        let due = steps.indices.compactMap { index in steps[index].deadline.map { ($0.moment(at: now), index) } }
        return due.filter { $0.0 <= now }.min(by: <)?.1
    }

    /// Makes new steps one race. Its number is one more than `start`, the lowest of their offsets.
    mutating func race(_ steps: inout [JobStep], from start: Int) {
        let winner = steps.firstIndex { $0.state != .pending }
        for index in steps.indices {
            steps[index].race = UInt16(clamping: start + 1)
            if winner ?? index != index { withdraw(&steps[index]) }
        }
    }

    /// Withdraws the pending steps of a race that has been won.
    mutating func withdraw(race: UInt16, of slot: Slot, in values: inout JobWorkflow.Values) {
        for offset in Int(race) - 1..<values.steps.count {
            var step = values.steps[offset]
            guard step.race == race, step.state == .pending else { continue }
            withdraw(&step)
            store(step, at: offset, of: slot, in: &values)
        }
    }

    private mutating func withdraw(_ step: inout JobStep) {
        step.withdraw(at: now)
        if let child = step.child.flatMap(slot(of:)) { letGo(child) }
    }
}
