import EventLog

/// An empty file in the folder of a node with a test clock. Its log's time may be years ahead, so it must never serve real work.
enum TestClockMarker {
    private static let name = "test-clock"

    /// Marks a new folder for a test clock. Throws `NodeError` if the folder is of the other kind, and `DiskError`.
    static func check(_ disk: any Disk, folder: String, hasTestClock: Bool) throws {
        let names = try disk.list()
        guard names.contains(name) != hasTestClock else { return }
        guard hasTestClock else {
            throw NodeError(.usage, "data folder \(folder) belongs to a test node; add --test-clock, or use another folder")
        }
        guard NewFolderNames.all.isSuperset(of: names) else {
            throw NodeError(.usage, "--test-clock needs a new data folder, but \(folder) is not empty; choose one with --data")
        }
        disk.close(try disk.open(name, create: true))
        try disk.syncFolder()
    }
}
