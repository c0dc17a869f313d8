import BoardRules
import Primitives
import WireFormat

/// Deprecated: the JSON keys of 8e58e42, added after the current ones. That release had no HTTP interface, so only the command
/// line prints them.
enum LegacyJSON {
    /// An event's JSON with `who`, the old name of `owner`.
    static func event(_ json: [UInt8], _ event: JobEvent) -> [UInt8] {
        inserting(into: json, at: json.count - 1) { $0.field("who", event.owner) }
    }

    /// A node's status with the old keys. `digest`: see `LegacyDigest`.
    static func status(_ status: NodeStatus, digest: UInt64?) -> [UInt8] {
        var writer = JSONWriter()
        writer.write(status)
        var json = writer.bytes
        // "repair" ends before "budgets". No string can contain this text, since its quotes would be escaped.
        if let end = json.firstRange(of: Array(#"},"budgets":"#.utf8))?.lowerBound {
            json = inserting(into: json, at: end) { repair in
                repair.field("mended_blocks", status.repair.repairedBlocks)
                repair.field("mended_snapshots", status.repair.repairedSnapshots)
                repair.key("waits_for")
                repair.beginArray()
                for node in status.repair.waitsFor { repair.number(node) }
                repair.endArray()
            }
        }
        return inserting(into: json, at: json.count - 1) { fields in
            fields.field("state_digest", digest.map(JSONWriter.hex))
            fields.field("room", word(for: status.headroom))
            fields.field("cluster_room", word(for: status.clusterHeadroom))
        }
    }

    private static func word(for headroom: DiskHeadroom) -> String {
        headroom == .exhausted ? "none" : headroom.description
    }

    /// Adds fields to a non-empty object whose closing brace is at `end`.
    private static func inserting(into json: [UInt8], at end: Int, _ fields: (inout JSONWriter) -> Void) -> [UInt8] {
        var writer = JSONWriter()
        fields(&writer)
        var json = json
        json.insert(contentsOf: [UInt8(ascii: ",")] + writer.bytes, at: end)
        return json
    }
}
