import Consensus
import EventLog
import PeerProtocol

/// What a node must remember across restarts to judge rivals. Each note is the name of an empty file in its data folder.
package struct HistoryNotes: Sendable, Equatable {
    /// A hash of the address at which each peer last answered as a node of this cluster.
    var addresses: [NodeID: UInt64] = [:]
    /// The latest of the generations that an operator has given up, in ascending order.
    private(set) var retired: [UInt64] = []

    init() {}

    init(names: [String]) {
        for name in names {
            let parts = name.split(separator: "-")
            guard parts.count > 1, let number = UInt64(parts[1]) else { continue }
            if parts.count == 2, parts[0] == "retired" { retire([number]) }
            if parts.count == 3, parts[0] == "peer" { addresses[NodeID(number)] = UInt64(parts[2], radix: 16) }
        }
    }

    mutating func retire(_ generations: [UInt64]) {
        retired = Array(Set(retired + generations).sorted().suffix(PeerFacts.maxRetired))
    }

    /// Replaces the older addresses of the same peers, and leaves other notes alone. Does not sync.
    func write(to disk: any Disk) throws(DiskError) {
        let names = addresses.map { "peer-\($0.key.rawValue)-\(String($0.value, radix: 16))" } + retired.map { "retired-\($0)" }
        let present = try disk.list()
        for name in present where !names.contains(name) {
            if addresses.keys.contains(where: { name.hasPrefix("peer-\($0.rawValue)-") }) { try disk.remove(name) }
        }
        for name in names where !present.contains(name) { disk.close(try disk.open(name, create: true)) }
    }

    /// The node may be running. Throws `DiskError`.
    package static func retire(_ generation: UInt64, in folder: String) throws {
        let disk = try PosixDisk(path: folder, access: .helper)
        var notes = HistoryNotes()
        notes.retire([generation])
        try notes.write(to: disk)
        try disk.syncFolder()
    }
}
