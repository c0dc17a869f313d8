/// A client that can't reach the leader says so in its hello to another node, which then relays the connection.
extension ClientHello {
    /// The type of the extension: the leader's client address.
    private static let relayType: UInt64 = 2
    /// A host name has at most 253 bytes.
    private static let longestAddress = 300

    /// The hello of a client. `unreachable`: the address of a leader that it can't connect to.
    package init(cluster: String, unreachable: String?) {
        let relay = unreachable.map { GreetingExtension(type: Self.relayType, value: Array($0.utf8.prefix(Self.longestAddress))) }
        self.init(cluster: cluster, node: 0, leader: nil, extensions: relay.map { [$0] } ?? [])
    }

    /// The address of the leader that the client can't connect to.
    package var unreachable: String? {
        extensions.first { $0.type == Self.relayType }.map { String(decoding: $0.value, as: UTF8.self) }
    }

    /// The hello for the leader. It asks for no relay, so a connection makes one hop at most.
    package var relayed: ClientHello {
        var hello = self
        hello.extensions.removeAll { $0.type == Self.relayType }
        return hello
    }
}
