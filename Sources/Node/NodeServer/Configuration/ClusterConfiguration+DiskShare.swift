import EventLog
import Glibc

extension ClusterConfiguration {
    /// For the node with this data folder. By default its finished jobs may take a tenth of the file system.
    func finishedOptions(in folder: String) -> JournalOptions? {
        var (options, status) = (finishedOptions, statvfs())
        guard let least = options?.defaultBytes, statvfs(folder, &status) == 0 else { return options }
        let (total, isHuge) = UInt64(status.f_blocks).multipliedReportingOverflow(by: UInt64(status.f_frsize))
        options?.defaultBytes = isHuge ? Journal.mostBytes : min(max(least, total / 10), Journal.mostBytes)
        return options
    }
}
