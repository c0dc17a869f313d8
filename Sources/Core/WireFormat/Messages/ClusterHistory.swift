/// What tells a cluster from others of the same name, and from its own past. See `Docs/Design/Histories.md`.
package struct ClusterHistory: Sendable, Equatable, CustomStringConvertible {
    /// A hash of the cluster's name.
    package var name: UInt64
    /// These two come from the cluster's configuration; 0 means unknown.
    package var began: UInt64
    package var mark: UInt64
    /// 0 unless the cluster was restored from a backup.
    package var generation: UInt64
    /// The index of the last committed configuration, and the number of its voters.
    package var configuration: UInt64
    package var voters: UInt64

    package init(cluster: String, began: UInt64, mark: UInt64, generation: UInt64, configuration: UInt64, voters: Int) {
        // FNV-1a.
        name = UInt64(cluster.utf8.reduce(UInt32(0x811c_9dc5)) { ($0 ^ UInt32($1)) &* 0x0100_0193 })
        self.began = began
        self.mark = mark
        self.generation = generation
        self.configuration = configuration
        self.voters = UInt64(voters)
    }

    /// Reads `description`. Later versions may append fields.
    package init?(_ text: some StringProtocol) {
        let numbers = text.split(separator: ".", maxSplits: 6, omittingEmptySubsequences: false).prefix(6)
            .compactMap { UInt64($0) }
        guard numbers.count == 6 else { return nil }
        name = numbers[0]
        began = numbers[1]
        mark = numbers[2]
        generation = numbers[3]
        configuration = numbers[4]
        voters = numbers[5]
    }

    package var description: String { "\(name).\(began).\(mark).\(generation).\(configuration).\(voters)" }

    /// When this generation began, in Unix milliseconds; 0 if unknown.
    package var birth: UInt64 { max(began, (generation >> 20) * 1000) }

    /// Whether both have the same origin, as far as can be told. One of them may be a restore.
    package func isRelated(to other: ClusterHistory) -> Bool {
        mark != 0 && other.mark != 0 ? mark == other.mark : name == other.name
    }

    /// Whether a client of this cluster may use a node that names `other`.
    package func admits(_ other: ClusterHistory) -> Bool {
        // A sole voter commits alone, so its old copy leads a cluster of its own.
        let isOldCopy = voters > 1 && other.voters == 1 && other.configuration < configuration
        return isRelated(to: other) && name == other.name && generation == other.generation && !isOldCopy
            && (mark == 0 || other.mark != 0)
    }

    /// Whether `other` may be a node of this cluster that has yet to get the entry with the mark.
    package func mayBeAhead(of other: ClusterHistory) -> Bool { mark != 0 && other.mark == 0 && other.admits(self) }

    package func isSame(as other: ClusterHistory) -> Bool { admits(other) && other.admits(self) }
}

/// A node names its history in its hello, and so does a relay, so that it never reaches another cluster.
extension ClientHello {
    /// The type of the extension: the history as text.
    private static let historyType: UInt64 = 4

    package func naming(_ history: ClusterHistory?) -> ClientHello {
        history.map { with(historyText: $0.description) } ?? self
    }

    /// For a client that is to be disconnected when the history changes, so that it learns the new one.
    package var followingHistory: ClientHello { with(historyText: "") }
    package var followsHistory: Bool { extensions.contains { $0.type == Self.historyType } }

    private func with(historyText text: String) -> ClientHello {
        var hello = self
        hello.extensions.removeAll { $0.type >= Self.historyType }
        hello.extensions.append(GreetingExtension(type: Self.historyType, value: Array(text.utf8)))
        hello.extensions += extensions.filter { $0.type > Self.historyType }
        return hello
    }

    package var history: ClusterHistory? {
        extensions.first { $0.type == Self.historyType }.flatMap { ClusterHistory(String(decoding: $0.value, as: UTF8.self)) }
    }
}

/// A node that has proved its identity, but belongs to another history.
package struct Rival: Sendable, Equatable {
    package var node: UInt64
    /// Its cluster has a leader.
    package var isServing: Bool

    package init(node: UInt64, isServing: Bool) {
        self.node = node
        self.isServing = isServing
    }
}
