import NIOCore
import NIOPosix

#if canImport(Darwin)
    import Darwin
#elseif canImport(Musl)
    import Musl
#else
    import Glibc
#endif

/// Describes for operators, in a few words, why a connection failed or ended. NIO's own descriptions are for its developers.
package enum ConnectionTrouble {
    package static func text(_ error: any Error) -> String {
        switch error {
        case let error as NIOConnectionError: text(error)
        case let error as SocketAddressError.UnknownHost: "can't resolve host \(error.host)"
        case let error as IOError: text(code: error.errnoCode)
        case ChannelError.connectTimeout(let limit):
            "no connection within \(limit.nanoseconds / 1_000_000) ms"
        case let error as ChannelError where error == .ioOnClosedChannel || error == .alreadyClosed || error == .eof:
            "connection closed"
        default: "\(error)"
        }
    }

    /// A host may have several addresses: report the error of the first one that failed.
    private static func text(_ error: NIOConnectionError) -> String {
        if let first = error.connectionErrors.first { return text(first.error) }
        return "can't resolve host \(error.host)"
    }

    private static func text(code: Int32) -> String {
        switch code {
        case ECONNREFUSED: "connection refused"
        case ECONNRESET, EPIPE: "connection reset"
        case ETIMEDOUT: "connection timed out"
        case EHOSTUNREACH, ENETUNREACH: "no route to host"
        case EMFILE, ENFILE: "too many open files"
        case EADDRINUSE: "address already in use"
        case EADDRNOTAVAIL: "address not available on this machine"
        case EACCES, EPERM: "permission denied"
        default: String(cString: strerror(code)).lowercased()
        }
    }
}
