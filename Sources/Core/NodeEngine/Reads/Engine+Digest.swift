import Consensus
import BoardRules
import WireFormat

// The digest of the whole state reads every job, so it is computed beside the loop, from a copy.
extension Engine {
    mutating func askForDigest(_ client: ClientReference) {
        switch reads.digests.ask(client, limit: settings.digestRequests, now: turn.now.monotonic) {
        case .compute: effects.append(.computeDigest(state))
        case .wait: break
        case .answer(let index, let digest): effects.append(.reply(client, .digest(index: index, digest)))
        case .refuse:
            let error = JobboardError(.overloaded, "too many requests are waiting for the state digest")
            refuse(client, error, over: .digestRequests)
        }
    }

    mutating func computedDigest(_ index: LogIndex, _ digest: UInt64) {
        for client in reads.digests.computed(index: index, digest: digest) {
            effects.append(.reply(client, .digest(index: index, digest)))
        }
    }
}
