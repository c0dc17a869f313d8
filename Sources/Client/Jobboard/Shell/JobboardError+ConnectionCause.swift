package import BoardRules
import NIOCore
import NIOPosix
import Transport

#if canImport(Darwin)
    import Darwin
#elseif canImport(Musl)
    import Musl
#else
    import Glibc
#endif

extension JobboardError.Cause {
    /// - Parameter error: why a connection could not be made, or why it ended.
    package convenience init(_ error: any Error) {
        self.init(Self.kind(of: error), ConnectionTrouble.text(error))
    }

    private static func kind(of error: any Error) -> Kind {
        switch error {
        case let error as NIOConnectionError: error.connectionErrors.first.map { kind(of: $0.error) } ?? .unreachable
        case is SocketAddressError.UnknownHost, ChannelError.connectTimeout: .unreachable
        case ChannelError.ioOnClosedChannel, ChannelError.alreadyClosed, ChannelError.eof: .closed
        case is TLSFailure: .tls
        case let error as IOError:
            switch error.errnoCode {
            case ECONNREFUSED: .connectionRefused
            case ETIMEDOUT, EHOSTUNREACH, ENETUNREACH: .unreachable
            case ECONNRESET, EPIPE: .reset
            default: .other
            }
        default: .other
        }
    }
}
