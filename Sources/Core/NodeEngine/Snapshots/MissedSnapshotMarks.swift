/// Knows whether a node has the snapshots of the last two marks. It misses a mark while it is busy with an earlier one, or if it
/// can't write the snapshot. A start can't tell, and assumes that it has missed one.
struct MissedSnapshotMarks: Sendable {
    /// The marks since the newest snapshot was finished.
    private var open = 0
    /// How many marks before those got their snapshots, without a gap.
    private var inARow = 0

    /// Whether the node should ask for another mark. One that keeps failing stops asking, or all others would write their
    /// snapshots again and again.
    var shouldBeRepeated: Bool { open == 0 ? inARow < 2 : open <= 2 }

    mutating func passed() { open += 1 }

    mutating func kept() {
        inARow = open == 1 ? inARow + 1 : 0
        open = 0
    }

    /// Lets the node ask for marks again, since its disk has more space now.
    mutating func forgetFailures() { open = min(open, 2) }
}
