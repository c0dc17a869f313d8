import BoardRules
import Jobboard
import Testing
import WireFormat

/// The cursors in these tests are any texts: only nodes read them.
@Suite struct WatchStateMachineTests {
    private let now = Moment(nanoseconds: 0)
    private let hello = ClientHello(cluster: "test", node: 1, leader: nil)

    private func event(_ position: UInt64) -> JobEvent {
        JobEvent(
            position: position, kind: .posted, time: JobTimestamp(milliseconds: 1), board: "b",
            job: JobID(high: 0, low: position),
            name: "n")
    }

    private func cursor(_ text: String) -> JobEvent.Cursor { JobEvent.Cursor(text: text) }

    private func events(_ positions: UInt64..., after: String, through: String) -> Response {
        .events(EventBatch(after: cursor(after), events: positions.map(event), through: cursor(through)))
    }

    private func machine(board: String? = nil, after text: String?) -> WatchStateMachine {
        WatchStateMachine(
            nodes: ["a:1", "b:1"], board: board, after: text.map(cursor), cluster: "", handshakeTimeout: .milliseconds(1000),
            seed: 3)
    }

    /// Connects and completes the handshake. Returns the actions, which request the events.
    private func ask(_ machine: inout WatchStateMachine, connection: UInt64) -> [WatchStateMachine.Action] {
        _ = machine.connected(connection, now: now)
        return machine.greeted(hello, on: connection, now: now)
    }

    /// A watch whose node has accepted it.
    private func streaming(board: String? = nil, after text: String) -> WatchStateMachine {
        var watch = machine(board: board, after: text)
        _ = watch.start()
        _ = ask(&watch, connection: 1)
        _ = watch.received(.watching(after: cursor(text)), on: 1, now: now)
        return watch
    }

    @Test func `after a lost connection it continues where the last events ended`() {
        var watch = machine(after: "§x")
        #expect(watch.start().count == 1)
        #expect(ask(&watch, connection: 1) == [.send(.watch(board: nil, after: cursor("§x")))])
        #expect(watch.received(.watching(after: cursor("§x")), on: 1, now: now) == [])
        #expect(watch.received(events(5, 6, after: "§x", through: "?7"), on: 1, now: now) == [.deliver([event(5), event(6)])])
        _ = watch.disconnected(1, now: now)
        #expect(ask(&watch, connection: 2) == [.send(.watch(board: nil, after: cursor("?7")))])
        _ = watch.received(.watching(after: cursor("?7")), on: 2, now: now)
        #expect(watch.received(events(7, after: "?7", through: "z"), on: 2, now: now) == [.deliver([event(7)])])
    }

    @Test func `a watch from now on continues where the first node said it begins`() {
        var watch = machine(board: "b", after: nil)
        _ = watch.start()
        #expect(ask(&watch, connection: 1) == [.send(.watch(board: "b", after: nil))])
        _ = watch.received(.watching(after: cursor("here")), on: 1, now: now)
        _ = watch.disconnected(1, now: now)
        #expect(ask(&watch, connection: 2) == [.send(.watch(board: "b", after: cursor("here")))])
    }

    @Test func `events that don't begin where the last ones ended are not passed on but asked for elsewhere`() {
        var watch = streaming(after: "1")
        #expect(watch.received(events(2, after: "1", through: "2"), on: 1, now: now) == [.deliver([event(2)])])
        let actions = watch.received(events(4, after: "3", through: "4"), on: 1, now: now)
        #expect(actions.first == .close(connection: 1) && actions.count == 2)
        #expect(ask(&watch, connection: 2) == [.send(.watch(board: nil, after: cursor("2")))])
    }

    @Test func `a watch that was given one node goes on at another that it named`() {
        var watch = WatchStateMachine(
            nodes: ["a:1"], board: nil, after: cursor("x"), cluster: "", handshakeTimeout: .milliseconds(1000), seed: 3)
        _ = watch.start()
        _ = watch.connected(1, now: now)
        _ = watch.greeted(ClientHello(cluster: "test", node: 1, leader: nil, members: ["a:1", "b:1"]), on: 1, now: now)
        #expect(watch.disconnected(1, now: now) == [.connect(node: "b:1", connection: 2)])
    }

    @Test func `positions may have gaps`() {
        var watch = streaming(after: "0")
        #expect(
            watch.received(events(1, 9, after: "0", through: "9"), on: 1, now: now) == [.deliver([event(1), event(9)])])
        #expect(watch.received(events(after: "9", through: "20"), on: 1, now: now) == [])
        #expect(watch.received(events(1 << 32, after: "20", through: "x"), on: 1, now: now) == [.deliver([event(1 << 32)])])
    }

    @Test func `a node that begins elsewhere than asked is left`() {
        var watch = machine(after: "5")
        _ = watch.start()
        _ = ask(&watch, connection: 1)
        #expect(watch.received(.watching(after: cursor("9")), on: 1, now: now).first == .close(connection: 1))
        #expect(ask(&watch, connection: 2) == [.send(.watch(board: nil, after: cursor("5")))])
    }

    private func gone(before oldest: UInt64) -> JobboardError { JobboardError(.compacted, "gone", oldest: oldest) }

    @Test(arguments: [[9, 20], [20, 9]] as [[UInt64]])
    func `positions that are gone at all nodes end the watch with the oldest that one keeps`(oldest: [UInt64]) {
        var watch = machine(after: "5")
        _ = watch.start()
        _ = ask(&watch, connection: 1)
        _ = watch.received(.failed(gone(before: oldest[0])), on: 1, now: now)
        _ = ask(&watch, connection: 2)
        let actions = watch.received(.failed(gone(before: oldest[1])), on: 2, now: now)
        #expect(actions == [.close(connection: 2), .finish(gone(before: 9))])
        #expect(watch.disconnected(2, now: now) == [])
    }

    @Test func `events that one node lacks come from another`() {
        var watch = WatchStateMachine(
            nodes: ["a:1"], board: nil, after: cursor("5"), cluster: "", handshakeTimeout: .milliseconds(1000), seed: 3)
        _ = watch.start()
        _ = watch.connected(1, now: now)
        _ = watch.greeted(ClientHello(cluster: "test", node: 1, leader: nil, members: ["a:1", "b:1"]), on: 1, now: now)
        let actions = watch.received(.failed(gone(before: 9)), on: 1, now: now)
        #expect(actions == [.close(connection: 1), .connect(node: "b:1", connection: 2)])
        #expect(ask(&watch, connection: 2) == [.send(.watch(board: nil, after: cursor("5")))])
        _ = watch.received(.watching(after: cursor("5")), on: 2, now: now)
        #expect(watch.received(events(6, after: "5", through: "6"), on: 2, now: now) == [.deliver([event(6)])])
        #expect(watch.disconnected(2, now: now) == [.connect(node: "a:1", connection: 3)], "the refusal is forgotten")
    }

    @Test func `a node that is down is not waited for when another has said that the events are gone`() {
        var watch = streaming(after: "5")
        _ = watch.received(.failed(gone(before: 9)), on: 1, now: now)
        #expect(watch.disconnected(2, now: now) == [.finish(gone(before: 9))])
    }

    @Test func `a node that has no time makes it try the next, and pause when all have been tried`() {
        var watch = machine(after: "5")
        _ = watch.start()
        for connection in UInt64(1)...3 {
            _ = ask(&watch, connection: connection)
            let actions = watch.received(.failed(JobboardError(.overloaded, "busy")), on: connection, now: now)
            #expect(actions.count == (connection < 3 ? 2 : 1))
        }
        #expect(watch.nextWakeup < .never)
        #expect(watch.wakeUp(now: watch.nextWakeup).count == 1)
    }

    @Test func `a node that refers to another is left for that one`() {
        var watch = machine(board: "b", after: "5")
        _ = watch.start()
        _ = ask(&watch, connection: 1)
        let moved = Elsewhere(.moved, addresses: ["far:1", "a:1"])
        #expect(
            watch.received(.elsewhere(moved), on: 1, now: now)
                == [.close(connection: 1), .connect(node: "far:1", connection: 2)])
    }
}
