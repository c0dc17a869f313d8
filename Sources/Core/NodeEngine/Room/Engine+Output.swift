import BoardState
import Primitives
import WireFormat

// Keeps a job's output from harming others. See `Docs/Design/Conversations.md`.
extension Engine {
    /// Output must never keep a job from ending, so without room for them, its values are dropped instead of refused.
    func dropOutputIfShortOfRoom(_ command: inout Command) {
        guard case .workflow(.emit(var want)) = command,
            room.disk.isShort || UInt64(countedBytes) >= room.memory.limit ?? .max
        else { return }
        want.dropValues()
        command = .workflow(.emit(want))
    }

    mutating func refusesForOutputRate(_ write: Write) -> Bool {
        guard case .workflow(.emit(let want)) = write.call.command, state.machine.emitsTooFast(want, at: time) else {
            return false
        }
        refuse(
            write.client, JobboardError(.overloaded, "job \(want.claim.job) emits too fast; try again shortly"), over: .outputRate
        )
        return true
    }
}
