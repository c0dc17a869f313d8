import EventLog
import Glibc

extension ClusterConfiguration {
    /// For the node with this data folder. By default its finished jobs may take a tenth of the file system.
    func finishedOptions(in folder: String) -> ArchiveOptions? {
        var options = finishedOptions
        var status = statvfs()
        guard let least = options?.defaultBytes, statvfs(folder, &status) == 0 else { return options }
        let (total, isHuge) = UInt64(status.f_blocks).multipliedReportingOverflow(by: UInt64(status.f_frsize))
        // In whole gibibytes, so that disks of about one size keep the same jobs.
        let tenth = ((total / 10 + (1 << 30) - 1) >> 30) << 30
        options?.defaultBytes = isHuge ? Journal.mostBytes : min(max(least, tenth), Journal.mostBytes)
        return options
    }
}
