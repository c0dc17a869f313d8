import BoardState
import Primitives
import WireFormat

// Keeps a job's output from harming others. See `Docs/Design/Conversations.md`.
extension Engine {
    func fitConversationToRoom(_ command: inout Command) {
        switch command {
        case .workflow(.emit(var want)):
            // Output must never keep a job from ending, so without room for them, its values are dropped instead of refused.
            if room.disk.isShort || UInt64(countedBytes) >= room.memory.limit ?? .max { want.dropValues() }
            want.memoryLimit = smallMemoryLimit
            command = .workflow(.emit(want))
        case .workflow(.send(var want)):
            want.memoryLimit = smallMemoryLimit
            command = .workflow(.send(want))
        default: break
        }
    }

    /// Nil if the usual budgets fit beside the limit. Only tests have less than the least that a cluster file allows.
    private var smallMemoryLimit: UInt64? {
        room.memory.limit.map { max($0, 64 << 20) }.flatMap { $0 / 4 < settings.limits.outputBytes ? $0 : nil }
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
