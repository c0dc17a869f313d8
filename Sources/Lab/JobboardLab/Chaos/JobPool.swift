import Consensus
import BoardRules
import Synchronization

/// Recent jobs, shared by all clients so that they compete for them.
final class JobPool: Sendable {
    private static let memory = 64

    private struct State {
        var recent: [JobID] = []
        var offset = 0
        var outstanding = 0
    }

    private let state = Mutex(State())

    func posted(_ jobs: [JobID]) {
        state.withLock { state in
            state.outstanding += jobs.count
            for job in jobs {
                if state.recent.count < Self.memory {
                    state.recent.append(job)
                } else {
                    state.recent[state.offset] = job
                    state.offset = (state.offset + 1) % Self.memory
                }
            }
        }
    }

    /// A job was consumed or trashed.
    func ended() {
        state.withLock { $0.outstanding -= 1 }
    }

    /// The approximate number of unfinished jobs.
    var outstanding: Int { state.withLock { $0.outstanding } }

    func any(_ random: inout SplitMix64) -> JobID? {
        let luck = random.next()
        return state.withLock { state in
            state.recent.isEmpty ? nil : state.recent[Int(luck % UInt64(state.recent.count))]
        }
    }
}
