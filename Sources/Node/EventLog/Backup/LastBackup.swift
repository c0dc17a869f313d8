/// The file with the time of the cluster's last backup, as Unix seconds in decimal. Only a metric depends on it.
package enum LastBackup {
    /// 0 if the file is missing or unreadable.
    package static func read(on disk: any Disk) -> UInt64 {
        guard let file = try? disk.open(FileNames.lastBackup, create: false) else { return 0 }
        defer { disk.close(file) }
        let bytes = (try? disk.read(file, at: 0, count: 20)) ?? []
        return UInt64(String(decoding: bytes.prefix { $0 != UInt8(ascii: "\n") }, as: UTF8.self)) ?? 0
    }

    package static func write(_ seconds: UInt64, on disk: any Disk) throws(DiskError) {
        let file = try disk.open(FileNames.newLastBackup, create: true)
        defer { disk.close(file) }
        try disk.write(file, at: 0, Array("\(seconds)\n".utf8))
        try disk.sync(file)
        try disk.rename(FileNames.newLastBackup, to: FileNames.lastBackup)
    }
}
