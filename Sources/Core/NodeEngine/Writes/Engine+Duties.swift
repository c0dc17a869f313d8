import BoardRules
import Consensus
import WireFormat

// The commands that a leader logs of its own accord.
extension Engine {
    /// This node leads, and the log has room for the duty's next entry. Its last one is applied.
    func mayPropose(for duty: LeaderRequests.Duty) -> Bool {
        state.index >= leader[duty] && mayPropose && room.disk > .exhausted
            && replica.log.lastIndex - replica.commit < settings.uncommittedBlocks
    }

    /// Logs the commands in one entry, or the time alone if there are none.
    mutating func propose(_ commands: [Command], for duty: LeaderRequests.Duty) {
        leader[duty] = replica.log.lastIndex + 1
        let calls = commands.map { SessionCommand(session: 0, sequence: 0, acknowledgedBelow: 0, command: $0) }
        let kind: EntryKind = calls.isEmpty ? .tick : .commands
        drive(.propose(kind: kind, payload: CommandCodec.encode(calls), commandCount: UInt32(calls.count)))
    }
}
