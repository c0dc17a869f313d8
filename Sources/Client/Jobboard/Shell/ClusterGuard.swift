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
        (name, home) = (configuration.cluster, configuration.homeHistory)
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
    func admit(_ hello: ClientHello, at address: String, _ connector: NodeConnector, done: @escaping (JobboardError.Cause?) -> Void) {
        guard let answer = answer(hello, at: address) else { return done(nil) }
        func finish(_ isUsed: Bool) {
            note(address, isForeign: !isUsed)
            done(isUsed ? nil : JobboardError.Cause(.otherCluster, "it belongs to another cluster than the one this client uses"))
        }
        if let home = home?() { return finish(home.admits(answer.history)) }
        switch state.withLockedValue({ $0.choice.meet(answer) }) {
        case .use: finish(true)
        case .refuse: finish(false)
        case .ask(let addresses):
            HelloSurvey.ask(addresses, connector) { hellos in
                let others = hellos.compactMap { self.answer($0.hello, at: $0.address) }
                let (isUsed, pinned) = self.state.withLockedValue { ($0.choice.decide(answer, others: others), $0.choice.pinned) }
                for other in others { self.note(other.address, isForeign: pinned?.admits(other.history) == false) }
                finish(isUsed)
            }
        }
    }

    /// Nil for a node that names no history, and for one whose name the state machine will refuse.
    private func answer(_ hello: ClientHello, at address: String) -> ClusterChoice.Answer? {
        guard let history = hello.history, name ?? hello.cluster == hello.cluster else { return nil }
        return ClusterChoice.Answer(address: address, history: history, hasLeader: hello.leader != nil, members: hello.members)
    }

    private func note(_ address: String, isForeign: Bool) {
        let isNew = state.withLockedValue { state in
            if !isForeign { state.reported.remove(address) }
            return isForeign && state.reported.insert(address).inserted
        }
        if isNew { report(address) }
    }
}
