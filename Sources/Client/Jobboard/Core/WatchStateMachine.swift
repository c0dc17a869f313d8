import Primitives
package import BoardRules
package import WireFormat

/// A watch without its socket: connects to any node, requests the events after its cursor, and continues at another node if the
/// connection is lost. A pure value.
package struct WatchStateMachine: Sendable {
    package enum Action: Equatable, Sendable {
        case connect(node: String, connection: UInt64)
        case close(connection: UInt64)
        case send(Request)
        case deliver([JobEvent])
        /// Ends the watch; no action follows.
        case finish(JobboardError)
    }

    private enum State {
        /// → connecting
        case idle
        /// → greeting | backingOff
        case connecting(String)
        /// → asking | backingOff
        case greeting(String, until: Moment)
        /// Events were requested. → streaming | backingOff | ended
        case asking(String, until: Moment)
        /// → backingOff | ended
        case streaming(String)
        /// → connecting | ended
        case backingOff(until: Moment)
        case ended
    }

    private struct Search: Sendable {
        /// Of the refusals so far, the one that names the oldest position.
        var refusal: JobboardError
        var untried: [String]
    }

    private var state = State.idle
    private var connection: UInt64 = 0
    private var directory: NodeDirectory
    private var backoff: Backoff
    /// Failed attempts since the last events arrived.
    private var failures = 0
    private let board: String?
    private let filter: JobFilter
    private let cluster: String
    private let handshakeTimeout: Int64
    private let learnsNodes: Bool
    /// Where the watch continues; nil until a node has reported where it begins. Only nodes read its text.
    private var cursor: JobEvent.Cursor?
    /// Set while other nodes are asked for events that one no longer keeps: each has a journal of its own.
    private var search: Search?

    /// - Parameters:
    ///   - board: nil for all boards.
    ///   - cursor: where the watch begins; nil for events from now on.
    ///   - filter: which events the node sends.
    ///   - handshakeTimeout: how long a node may take to send its hello, and again to accept the watch, in nanoseconds.
    ///   - learnsNodes: whether to use all nodes of the cluster, not only those in `nodes`.
    package init(
        nodes: [String], board: String?, after cursor: JobEvent.Cursor?, filter: JobFilter = JobFilter(), cluster: String,
        handshakeTimeout: Int64, backoff: Backoff.Span = Backoff.Span(), learnsNodes: Bool = true, seed: UInt64
    ) {
        var random = SplitMix64(seed: seed)
        directory = NodeDirectory(nodes: nodes, start: Int(random.next() >> 33))
        self.backoff = Backoff(backoff, seed: random.next())
        self.board = board
        self.filter = filter
        self.cluster = cluster
        self.handshakeTimeout = handshakeTimeout
        self.learnsNodes = learnsNodes
        self.cursor = cursor
    }

    /// The time by which `wakeUp` must be called.
    package var nextWakeup: Moment {
        switch state {
        case .idle, .connecting, .streaming, .ended: .never
        case .greeting(_, let until), .asking(_, let until), .backingOff(let until): until
        }
    }

    /// A cheap request that the watch's token allows, and that a node answers without its leader.
    var probe: Request { .read(.count(board: board ?? "default", state: nil), fresh: false) }

    package mutating func start() -> [Action] {
        guard case .idle = state else { return [] }
        return [connect()]
    }

    /// Nil if this connection is no longer wanted.
    package mutating func connected(_ which: UInt64, now: Moment) -> [Action]? {
        guard which == connection, case .connecting(let node) = state else { return nil }
        state = .greeting(node, until: directory.handshakeDeadline(at: node, timeout: handshakeTimeout, now: now))
        return []
    }

    package mutating func greeted(_ hello: ClientHello, on which: UInt64, now: Moment) -> [Action] {
        guard which == connection, case .greeting(let node, _) = state else { return [] }
        guard cluster.isEmpty || hello.cluster == cluster else { return leave(now: now) }
        if learnsNodes { directory.learned(members: hello.members, fromLeader: hello.term > 0) }
        directory.handshakeSucceeded(at: node, naming: hello.leader)
        state = .asking(node, until: now.adding(handshakeTimeout))
        return [.send(.watch(board: board, after: cursor, filter: filter))]
    }

    package mutating func received(_ response: Response, on which: UInt64, now: Moment) -> [Action] {
        guard which == connection else { return [] }
        switch (state, response) {
        case (.asking(let node, _), .watching(let start)) where cursor == nil || cursor == .oldest || cursor == start:
            cursor = start
            state = .streaming(node)
            return []
        case (.streaming, .events(let batch)) where batch.after == cursor:
            return deliver(batch)
        case (.asking, .elsewhere(let elsewhere)):
            return leave(for: elsewhere.addresses.first { directory.trusts($0, now: now) }, now: now)
        case (.asking(let node, _), .failed(let error)), (.streaming(let node), .failed(let error)):
            switch error.code {
            case .unavailable, .overloaded, .closed: return leave(now: now)
            case .compacted:
                var found = search ?? Search(refusal: error, untried: directory.nodes(except: node))
                if (error.oldest ?? UInt64.max) < (found.refusal.oldest ?? UInt64.max) { found.refusal = error }
                search = found
                return leave(now: now)
            default: return end(error)
            }
        case (.asking, _), (.streaming, _):
            // Among others, events that don't begin where the last ones ended: some were lost on the way.
            return leave(now: now)
        case (.idle, _), (.connecting, _), (.greeting, _), (.backingOff, _), (.ended, _):
            return []
        }
    }

    package mutating func disconnected(_ which: UInt64, now: Moment) -> [Action] {
        guard which == connection else { return [] }
        switch state {
        case .connecting(let node), .greeting(let node, _), .asking(let node, _), .streaming(let node):
            return retry(after: node, now: now)
        case .idle, .backingOff, .ended:
            return []
        }
    }

    package mutating func wakeUp(now: Moment) -> [Action] {
        guard nextWakeup <= now else { return [] }
        switch state {
        case .backingOff: return [connect()]
        case .greeting(let node, _):
            directory.handshakeTimedOut(at: node)
            return leave(now: now)
        case .asking: return leave(now: now)
        case .idle, .connecting, .streaming, .ended: return []
        }
    }

    /// Ends the watch from this side, with `error` for its reader.
    package mutating func end(_ error: JobboardError) -> [Action] {
        defer { state = .ended }
        switch state {
        case .ended: return []
        case .idle, .backingOff: return [.finish(error)]
        case .connecting, .greeting, .asking, .streaming: return [.close(connection: connection), .finish(error)]
        }
    }

    /// Delivers the next events. The node has said that there are none between these and the ones before.
    private mutating func deliver(_ batch: EventBatch) -> [Action] {
        cursor = batch.through
        search = nil
        failures = 0
        backoff.reset()
        return batch.events.isEmpty ? [] : [.deliver(batch.events)]
    }

    private mutating func connect() -> Action {
        let node = directory.choose()
        connection += 1
        state = .connecting(node)
        return .connect(node: node, connection: connection)
    }

    /// `hint`: a node that may do what this one can't.
    private mutating func leave(for hint: String? = nil, now: Moment) -> [Action] {
        let left = connection
        switch state {
        case .connecting(let node), .greeting(let node, _), .asking(let node, _), .streaming(let node):
            return [.close(connection: left)] + retry(after: node, hint: hint, now: now)
        case .idle, .backingOff, .ended:
            return []
        }
    }

    /// Connects to the next node: at once while there are untried ones, then after a pause. A search for old events
    /// ends the watch when each node has been tried once.
    private mutating func retry(after node: String, hint: String? = nil, now: Moment) -> [Action] {
        directory.failed(node, now: now)
        if let refusal = search?.refusal {
            guard let next = search?.untried.popLast() else {
                state = .ended
                return [.finish(refusal)]
            }
            directory.learned(leader: next)
            return [connect()]
        }
        if let hint, hint != node { directory.learned(leader: hint) }
        failures += 1
        if failures <= directory.count { return [connect()] }
        state = .backingOff(until: now.adding(backoff.next()))
        return []
    }
}
