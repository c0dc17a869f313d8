import BoardRules
import Logging
import NIOConcurrencyHelpers
import NIOCore
import WireFormat

/// Keeps all connections of one client with one cluster: carries out its `ClusterChoice`.
final class ClusterGuard: Sendable {
    private struct State {
        var choice: ClusterChoice
        /// Each address is reported once, until it leads to the client's cluster again.
        var reported: Set<String> = []
        var known: JobboardClient.KnownHistory?
    }

    private let state: NIOLockedValueBox<State>
    private let name: String?
    private let home: (@Sendable () -> ClusterHistory?)?
    private let report: @Sendable (String) -> Void

    init(_ configuration: JobboardClient.Configuration, logger: Logger) {
        state = NIOLockedValueBox(State(choice: ClusterChoice(given: configuration.endpoints.map(\.description))))
        name = configuration.cluster
        home = configuration.homeHistory
        report =
            configuration.onOtherCluster ?? {
                logger.warning("ignoring a node of another cluster", metadata: ["jobboard.node": "\($0)"])
            }
    }

    var current: JobboardClient.KnownHistory? {
        let home = home?()
        return state.withLockedValue { state in
            let history = home ?? state.choice.pinned
            if history != state.known?.history { state.known = history.map { ($0, $0.description) } }
            return state.known
        }
    }

    /// Calls `done` on the connector's event loop, mostly at once: with nil if the node may be used.
    func admit(
        _ hello: ClientHello, at address: String, on channel: any Channel, _ connector: NodeConnector,
        done: @escaping (JobboardError.Cause?) -> Void
    ) {
        guard let answer = answer(hello, at: address) else { return done(nil) }
        let home = home?()
        func finish(_ isUsed: Bool) {
            note(hello, at: address, beside: home ?? state.withLockedValue { $0.choice.pinned })
            if isUsed, home == nil { close(channel, unlessHomeIs: answer.history) }
            done(isUsed ? nil : JobboardError.Cause(.otherCluster, "it belongs to another cluster than the one this client uses"))
        }
        if let home { return finish(home.isSame(as: answer.history)) }
        switch state.withLockedValue({ $0.choice.meet(answer) }) {
        case .use: finish(true)
        case .refuse: finish(false)
        case .ask(let addresses):
            var unguarded = connector
            unguarded.clusterGuard = nil
            HelloSurvey.ask(addresses, unguarded) { hellos in
                let others = hellos.compactMap { self.answer($0.hello, at: $0.address) }
                let isClear = self.state.withLockedValue { $0.choice.isClear(answer, others: others, of: addresses.count) }
                return isClear ? .nearlyDecided : .undecided
            } done: { hellos in
                let others = hellos.compactMap { self.answer($0.hello, at: $0.address) }
                let (isUsed, pinned) = self.state.withLockedValue { ($0.choice.decide(answer, others: others), $0.choice.pinned) }
                for other in hellos { self.note(other.hello, at: other.address, beside: pinned) }
                finish(isUsed)
            }
        }
    }

    /// A gateway serves through other nodes until its own has read its folder, which may turn out to have another history.
    private func close(_ channel: any Channel, unlessHomeIs history: ClusterHistory) {
        guard let home, channel.isActive else { return }
        guard let known = home() else {
            channel.eventLoop.scheduleTask(in: .milliseconds(20)) { self.close(channel, unlessHomeIs: history) }
            return
        }
        if !known.isSame(as: history) { channel.close(promise: nil) }
    }

    /// Nil for a node that names no history, and for one whose name the state machine will refuse.
    private func answer(_ hello: ClientHello, at address: String) -> ClusterChoice.Answer? {
        guard let history = hello.history, name ?? hello.cluster == hello.cluster else { return nil }
        return ClusterChoice.Answer(address: address, history: history, hasLeader: hello.leader != nil, members: hello.members)
    }

    private func note(_ hello: ClientHello, at address: String, beside own: ClusterHistory?) {
        guard let own, let history = answer(hello, at: address)?.history else { return }
        // Only a leader can't lag.
        let isForeign = !own.admits(history) && (hello.term != 0 || !own.mayBeAhead(of: history))
        let isNew = state.withLockedValue { state in
            if !isForeign { state.reported.remove(address) }
            return isForeign && state.reported.insert(address).inserted
        }
        if isNew { report(address) }
    }
}
