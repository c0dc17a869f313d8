/// A node names all nodes of its cluster in its hello, so that a client that was given one address can go on when that node is
/// gone.
extension ClientHello {
    /// The type of the extension: a count, then the client address of each node.
    private static let membersType: UInt64 = 1
    /// The maximum number of addresses, and their length in all. A hello is small; a client can do without some of them.
    private static let maxMembers = 16
    private static let maxBytes = 2048

    /// The hello of a node. `members`: the client addresses of all nodes, "host:port".
    package init(cluster: String, node: UInt64, leader: String?, term: UInt64 = 0, members: [String]) {
        self.init(cluster: cluster, node: node, leader: leader, term: term, extensions: Self.extensions(naming: members))
    }

    private static func extensions(naming members: [String]) -> [GreetingExtension] {
        var named = [String]()
        var bytes = 0
        for member in members where named.count < maxMembers && bytes + member.utf8.count <= maxBytes {
            named.append(member)
            bytes += member.utf8.count
        }
        guard !named.isEmpty else { return [] }
        var writer = ByteWriter()
        writer.varint(UInt64(named.count))
        for member in named { writer.string(member) }
        return [GreetingExtension(type: membersType, value: writer.bytes)]
    }

    /// The client addresses of the cluster's nodes; empty if the node does not name them in a way that this version reads.
    package var members: [String] {
        guard let value = extensions.first(where: { $0.type == Self.membersType })?.value else { return [] }
        return value.withUnsafeBytes { bytes in
            do throws(WireError) {
                var reader = ByteReader(bytes)
                var members: [String] = []
                for _ in 0..<(try reader.count(minimumSize: 1, maximum: Self.maxMembers)) { members.append(try reader.string()) }
                return members
            } catch {
                return []
            }
        }
    }
}
