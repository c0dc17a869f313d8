package import NIOCore

extension SocketAddress {
    /// The address in the usual notation, such as `10.0.0.7:7201` or `[::1]:7201`. NIO's own description contains the address
    /// twice.
    package var text: String {
        guard let ipAddress, let port else { return pathname.map { $0.isEmpty ? "this process" : $0 } ?? "?" }
        return self.protocol == .inet6 ? "[\(ipAddress)]:\(port)" : "\(ipAddress):\(port)"
    }
}
