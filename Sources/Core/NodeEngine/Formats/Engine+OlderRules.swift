import BoardState
import Primitives
import WireFormat

extension Engine {
    /// Keeps out of the log what 0.6.0 can't decode, or would apply differently. Returns the refusal of the whole command.
    func fitToFormat(_ command: inout Command) -> JobboardError? {
        let format = state.machine.format
        if !format.has(.keysOfOneName) { command = command.inFormatSix }
        guard !format.has(.acceptedSteps) else { return nil }
        guard command.isExchange else { return command.refusalOfNewer(in: format) }
        command.changeOperations { operation in
            if let refusal = operation.refusalOfNewer(in: format) { operation = .refusing(refusal) }
        }
        return nil
    }
}

extension Command {
    fileprivate func refusalOfNewer(in format: DataFormat) -> JobboardError? {
        do {
            try format.requireTenants(for: self)
            guard case .workflow(let command) = self else { return nil }
            if case .signal(_, _, JobStep.acceptedPrefix, _) = command {
                try format.require(.acceptedSteps, for: "accepting a job's steps")
            }
            try format.requireConversations(for: command)
            return nil
        } catch {
            return error
        }
    }
}
