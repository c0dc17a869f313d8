import BoardRules
import NIOCore
import WireFormat

/// Connects to several nodes at once, only to read their hellos. Runs on the connector's event loop.
final class HelloSurvey: NodeConversation {
    typealias Hellos = [(address: String, hello: ClientHello)]

    private let addresses: [String]
    private var waiting: Set<UInt64>
    private var channels: [any Channel] = []
    private var hellos: Hellos = []
    private var timer: Scheduled<Void>?
    private var done: ((Hellos) -> Void)?

    private init(_ addresses: [String], done: @escaping (Hellos) -> Void) {
        (self.addresses, self.done) = (addresses, done)
        waiting = Set(0..<UInt64(addresses.count))
    }

    static func ask(_ addresses: [String], _ connector: NodeConnector, done: @escaping (Hellos) -> Void) {
        let survey = HelloSurvey(addresses, done: done)
        // The handshake that waits for the result must not time out.
        let time = min(TimeAmount.seconds(1), .nanoseconds(connector.timeout.nanoseconds / 2))
        survey.timer = connector.eventLoop.assumeIsolated().scheduleTask(in: time) { survey.end() }
        var unguarded = connector
        unguarded.clusterGuard = nil
        for (number, address) in addresses.enumerated() { unguarded.connect(to: address, as: UInt64(number), owner: survey) }
    }

    func connected(_ connection: UInt64, channel: any Channel) {
        if done == nil { channel.close(promise: nil) } else { channels.append(channel) }
    }

    func greeted(_ hello: ClientHello, on connection: UInt64) {
        hellos.append((addresses[Int(connection)], hello))
        ended(connection)
    }

    func disconnected(_ connection: UInt64, because cause: JobboardError.Cause) { ended(connection) }
    func received(_ response: Response, number: UInt64, on connection: UInt64) {}
    func readEnded(on connection: UInt64) {}

    private func ended(_ connection: UInt64) {
        waiting.remove(connection)
        if waiting.isEmpty { end() }
    }

    private func end() {
        guard let done = done.take() else { return }
        timer.take()?.cancel()
        for channel in channels { channel.close(promise: nil) }
        channels = []
        done(hellos)
    }
}
