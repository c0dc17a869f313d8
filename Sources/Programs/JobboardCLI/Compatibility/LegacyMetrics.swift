/// Deprecated: the metric names of 8e58e42 in `status --metrics`. That release had no `/metrics`.
enum LegacyMetrics {
    private static let names = [
        (old: "jobboard_log_room", new: "jobboard_log_headroom"),
        (old: "jobboard_log_mended_blocks_total", new: "jobboard_log_repaired_blocks_total"),
        (old: "jobboard_snapshots_mended_total", new: "jobboard_snapshots_repaired_total"),
    ]

    /// Prometheus text, followed by a copy of each renamed metric under its old name.
    static func added(to text: String) -> String {
        let lines = text.split(separator: "\n")
        var text = text
        for (old, new) in names {
            text += "# HELP \(old) Deprecated: use \(new).\n"
            for line in lines where line.hasPrefix("# TYPE \(new) ") || line.hasPrefix("\(new){") {
                text += "\(line.replacing(new, with: old, maxReplacements: 1))\n"
            }
        }
        return text
    }
}
