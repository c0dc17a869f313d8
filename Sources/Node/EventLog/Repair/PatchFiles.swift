import Consensus

/// Files with blocks that were fetched from peers.
struct PatchFiles {
    /// In ascending order.
    private(set) var files: [PatchFile]
    /// The last file was created since the log was opened, so blocks can be appended to it.
    private var isLastOpen = false

    init(_ files: [PatchFile]) {
        self.files = files
    }

    /// Appends the blocks durably and returns their locations. Begins a new file if the last one has more than `maxBytes`.
    mutating func append(
        _ entries: [Entry], on disk: any Disk, cluster: UInt64, node: UInt64, maxBytes: UInt64
    ) throws(DiskError) -> [BlockLocation] {
        if !isLastOpen || files[files.count - 1].end > maxBytes {
            let number = (files.last?.number ?? 0) + 1
            files.append(try PatchFile.create(number, on: disk, cluster: cluster, node: node))
            isLastOpen = true
        }
        return try files[files.count - 1].append(entries, on: disk)
    }

    /// Removes the files that have no entry after `index`.
    mutating func release(through index: LogIndex, on disk: any Disk) throws(DiskError) {
        let old = files.filter { $0.lastIndex <= index }
        guard !old.isEmpty else { return }
        if let last = files.last, last.lastIndex <= index { isLastOpen = false }
        files.removeAll { $0.lastIndex <= index }
        for patch in old {
            disk.close(patch.file)
            try disk.remove(patch.name)
        }
        try disk.syncFolder()
    }

    mutating func close(on disk: any Disk) {
        for patch in files { disk.close(patch.file) }
        files.removeAll()
    }
}
