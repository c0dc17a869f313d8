import Glibc
import NIOCore

/// How a node finds out that a client's machine is gone. Without an answer to its probes, the system closes a silent connection
/// after two minutes; by default it would wait for more than two hours, and the client's watches and waits would stay as long.
enum KeepAlive {
    typealias Option = ChannelOptions.Types.SocketOption

    /// In seconds: the silence before the first probe, and the pause between probes.
    static let idle = (
        option: Option(level: .tcp, name: NIOBSDSocket.Option(rawValue: TCP_KEEPIDLE)), value: SocketOptionValue(60)
    )
    static let pause = (
        option: Option(level: .tcp, name: NIOBSDSocket.Option(rawValue: TCP_KEEPINTVL)), value: SocketOptionValue(10)
    )
    /// The number of probes without an answer.
    static let probes = (
        option: Option(level: .tcp, name: NIOBSDSocket.Option(rawValue: TCP_KEEPCNT)), value: SocketOptionValue(6)
    )
}
