import NIOCore

/// The addresses that took a connection and sent no hello. A frozen node's kernel still accepts connections, so without this a
/// name with several addresses would lead to that node again and again.
struct SilentAddresses: Sendable {
    private static let most = 64

    /// The one that was silent last is last.
    private var addresses: [SocketAddress] = []

    mutating func note(_ address: SocketAddress, hasGreeted: Bool) {
        addresses.removeAll { $0 == address }
        if !hasGreeted { addresses = addresses.suffix(Self.most - 1) + [address] }
    }

    /// A name's addresses, with the silent ones at the end.
    func ordering(_ all: [SocketAddress]) -> [SocketAddress] {
        all.filter { !addresses.contains($0) } + addresses.filter(all.contains)
    }
}
