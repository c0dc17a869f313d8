import Glibc
import NIOCore

/// Finds out whether a client that has closed its side still reads (RFC 9112, section 9.6), or has left.
///
/// The two look alike until something is sent, which the first acknowledges and the second answers with a reset. So the probe
/// sends ahead the bytes with which every answer starts. A client that fails it can't have the answer, so it is safe to undo.
///
/// `@unchecked`: used on the channel's loop only.
final class ClientProbe: @unchecked Sendable {
    /// Enough for two rounds: one as a wait begins, and one before its answer.
    private static let start = Array("HTTP/1".utf8)
    /// A TCP proxy gets the reset for the first byte, notices at the second, and resets the third.
    private static let bytesPerRound = 3
    private static let pauses: ClosedRange<TimeAmount> = .milliseconds(10) ... .seconds(3)

    private let channel: any Channel
    private let send: (ByteBuffer) -> Void
    private let ended: (_ hasLeft: Bool) -> Void
    private var sent = 0
    private var wanted = 0
    private var timer: Scheduled<Void>?
    private(set) var isRunning = false

    init(_ channel: any Channel, send: @escaping (ByteBuffer) -> Void, ended: @escaping (_ hasLeft: Bool) -> Void) {
        self.channel = channel
        self.send = send
        self.ended = ended
    }

    func beginRound() {
        guard !isRunning else { return }
        isRunning = true
        wanted = min(sent + Self.bytesPerRound, Self.start.count)
        sendNext()
    }

    /// Returns how many bytes of the answer were sent.
    func stop() -> Int {
        timer.take()?.cancel()
        return sent
    }

    private func sendNext() {
        guard sent < wanted else { return end(hasLeft: false) }
        check(after: Self.pauses.lowerBound)
        sent += 1
        send(ByteBuffer(integer: Self.start[sent - 1]))
    }

    private func check(after pause: TimeAmount) {
        guard Self.pauses.contains(pause), let socket = channel as? any SocketOptionProvider else { return end(hasLeft: true) }
        timer = channel.eventLoop.scheduleTask(in: pause) { [self] in
            socket.getTCPInfo().whenComplete { [self] result in
                guard case .success(let info) = result, Int(info.tcpi_state) != Int(TCP_CLOSE) else { return end(hasLeft: true) }
                if info.tcpi_unacked == 0 { sendNext() } else { check(after: pause * 2) }
            }
        }
    }

    private func end(hasLeft: Bool) {
        isRunning = false
        timer = nil
        ended(hasLeft)
    }
}
