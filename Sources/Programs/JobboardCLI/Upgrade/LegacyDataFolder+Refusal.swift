import CommandSupport
import DataUpgrade
import EventLog

extension LegacyDataFolder {
    /// Throws if 8e58e42 wrote the folder. Only reads; a folder that can't be read is left for the caller to report.
    static func refuse(_ path: String) throws(CommandFailure) {
        guard let disk = try? PosixDisk(path: path, access: .reader), isLegacy(disk) else { return }
        throw .usage(
            "data folder \(path) was written by jobboard 8e58e42 and needs 'jobboard upgrade data'; nothing was changed")
    }
}
