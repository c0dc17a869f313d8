import Consensus
import BoardState
import NodeEngine
import PeerProtocol
import WireFormat

extension SimulatedCluster {
    /// State that can grow beyond the limit, apart from what has limits of its own: the owners of claimed jobs, and bulk
    /// operations. In bytes.
    private static let unlimitedBytes = 8 << 10
    /// The size of a job that a hook posts, which no limit refuses.
    private static let hookBytes = 1280

    /// The encoder would send a job whose result has moved as if it had none.
    func checkFilled(_ response: Response) throws(Violation) {
        var unfilled: JobID?
        response.forEachJob { if $0.hasMovedResult { unfilled = $0.id } }
        if let unfilled { throw Violation("job \(unfilled) is served without its result, which has moved to the archive") }
    }

    /// The accounted state never exceeds the largest memory limit of any node by more than its overdrafts, and a leader
    /// respects each follower's limit as soon as the follower has reported it.
    func checkMemory(_ engine: Engine, after inputs: [EngineInput], wasLeader: Bool, in term: Term) throws(Violation) {
        guard let most = nodes.indices.lazy.map({ nodes[$0].installed.memoryBytes }).max(), most > 0 else { return }
        let machine = engine.state.machine
        let unlimited = machine.sessionCount * StateCost.session + machine.owningSessionBytes + machine.idempotencyBytes
        let counted = machine.accountedBytes - machine.conversationBytes
        let used = counted - unlimited - machine.retainedBytes - checker.reference.workflows.hooks * Self.hookBytes
        var overdraft = min(machine.pinnedBytes, Int(most) / 5 + machine.limits.completedBytes)
        overdraft += checker.mostTrashed * StateCost.trashing
        if machine.format.has(.movedResults), machine.archive[.finished] != nil { overdraft += Int(most) / 4 }
        guard used <= Int(most) + overdraft + Self.unlimitedBytes else {
            throw Violation("node \(engine.replica.id) holds \(used) bytes, but the largest limit is \(most)")
        }
        guard wasLeader, engine.replica.isLeader, engine.replica.term == term else { return }
        for case .peer(let frame, _) in inputs {
            guard case .heartbeatReply(let reply) = frame.message, reply.term == term,
                engine.replica.configuration.isVoter(frame.from)
            else { continue }
            let limit = nodes[Int(frame.from.rawValue) - 1].installed.memoryBytes
            guard (engine.replica.clusterMemory ?? .max) <= limit else {
                throw Violation("the leader ignores the memory limit of node \(frame.from), which is \(limit)")
            }
        }
    }
}
