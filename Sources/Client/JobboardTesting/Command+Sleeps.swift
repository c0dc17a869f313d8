import BoardRules

extension Command {
    /// The command with sleeps that end at once.
    var skippingSleeps: Command {
        switch self {
        case .exchange(let operations): return .exchange(operations.map(\.skippingSleeps))
        case .workflow(.record(var want)):
            for offset in want.steps.indices {
                if case .sleep = want.steps[offset].action { want.steps[offset].action = .sleep(.after(milliseconds: 0)) }
                if case .attempt(let step, let error, _) = want.steps[offset].action {
                    want.steps[offset].action = .attempt(of: step, error: error, delayMilliseconds: 0)
                }
            }
            return .workflow(.record(want))
        default: return self
        }
    }
}
