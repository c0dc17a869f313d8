import BoardRules
import NIOCore
import WireFormat

/// Connects to several nodes at once, only to read their hellos. Runs on the connector's event loop.
final class HelloSurvey: NodeConversation {
    typealias Hellos = [(address: String, hello: ClientHello)]

    enum Progress {
        case undecided
        /// The other hellos hardly matter, so they get only a little more time.
        case nearlyDecided
    }

    private let addresses: [String]
    private let eventLoop: any EventLoop
    private let progress: (Hellos) -> Progress
    private var waiting: Set<UInt64>
    private var channels: [any Channel] = []
    private var hellos: Hellos = []
    private var timers: [Scheduled<Void>] = []
    private var done: ((Hellos) -> Void)?

    private init(
        _ addresses: [String], on eventLoop: any EventLoop, progress: @escaping (Hellos) -> Progress,
        done: @escaping (Hellos) -> Void
    ) {
        self.addresses = addresses
        self.eventLoop = eventLoop
        self.progress = progress
        self.done = done
        waiting = Set(0..<UInt64(addresses.count))
    }

    /// - Parameter progress: called after each hello, with all so far.
    static func ask(
        _ addresses: [String], _ connector: NodeConnector, progress: @escaping (Hellos) -> Progress,
        done: @escaping (Hellos) -> Void
    ) {
        let survey = HelloSurvey(addresses, on: connector.eventLoop, progress: progress, done: done)
        // The handshake that waits for the result must not time out.
        survey.end(in: min(TimeAmount.seconds(1), .nanoseconds(connector.timeout.nanoseconds / 2)))
        for (number, address) in addresses.enumerated() { connector.connect(to: address, as: UInt64(number), owner: survey) }
    }

    func connected(_ connection: UInt64, channel: any Channel) {
        if done == nil { channel.close(promise: nil) } else { channels.append(channel) }
    }

    func greeted(_ hello: ClientHello, on connection: UInt64) {
        hellos.append((addresses[Int(connection)], hello))
        if done != nil, progress(hellos) == .nearlyDecided { end(in: .milliseconds(250)) }
        ended(connection)
    }

    func disconnected(_ connection: UInt64, because cause: JobboardError.Cause) { ended(connection) }
    func received(_ response: Response, number: UInt64, on connection: UInt64) {}
    func answerFlows(on connection: UInt64) {}
    func readEnded(on connection: UInt64) {}

    private func ended(_ connection: UInt64) {
        waiting.remove(connection)
        if waiting.isEmpty { end() }
    }

    private func end(in time: TimeAmount) {
        timers.append(eventLoop.assumeIsolated().scheduleTask(in: time) { self.end() })
    }

    private func end() {
        guard let done = done.take() else { return }
        for timer in timers { timer.cancel() }
        for channel in channels { channel.close(promise: nil) }
        timers = []
        channels = []
        done(hellos)
    }
}
