package import BoardRules

extension LostRange: JSONObject {
    package static let jsonTable = JSONTable<Self>([
        .key("first", "The first event position whose finished jobs are lost.") { $0.first },
        .key("last", "The last one.") { $0.last },
    ]).named("LostRange")
}

extension JSONTable.Row {
    package static func lostRanges(_ get: @escaping @Sendable (Root) -> [LostRange]) -> Self {
        .ifSet("lost_ranges", "The parts of the archive that it skips, since all nodes have lost them. Omitted if none.") {
            get($0).unlessEmpty
        }
    }
}
