import BoardRules
import Consensus

/// What clients do in runs with `choices.board`.
extension SimulatedClient {
    /// Pauses end by themselves, so that nothing is left paused when the run ends.
    mutating func boardCommand() -> Command? {
        guard let dice = choices.board?.below(40), dice < 4 else { return nil }
        let number = choices.board?.next() ?? 0
        let flow: BoardFlow = [.claims, .posts, .all][Int(number % 3)]
        let name = number >> 8 % 2 == 0 ? nil : Self.names[0]
        switch dice {
        case 0, 1:
            return .pause(PauseRequest(board: Self.board, flow: flow, name: name, milliseconds: 100 + number >> 16 % 900))
        case 2: return .resume(board: Self.board, name: name, flow)
        default:
            var settings = BoardSettings()
            // More than a run can have, so that every job can be found at its end.
            settings.keepComplete = 10_000 + Int(number % 10)
            settings.firstBackoff = .milliseconds(100 + number >> 16 % 900)
            return .configure(board: Self.board, settings, resets: number >> 32 % 2 == 0)
        }
    }

    /// A job to post together with a consume.
    mutating func followUp() -> NewJob? {
        guard var random = choices.board, random.below(4) == 0 else { return nil }
        defer { choices.board = random }
        var job = NewJob(id: JobID.random(using: &random), name: Self.names[0], details: [])
        job.leaseMilliseconds = Self.jobLease
        return job
    }
}
