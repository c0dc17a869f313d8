package import Consensus

extension EventLog {
    /// The owner and the membership in the folder's superblock; nil if the folder has no superblock. Throws `damaged` if both
    /// copies are corrupt.
    package static func owner(on disk: any Disk) throws(EventLogError) -> (LogIdentity, Membership?)? {
        let file: SuperblockFile
        do {
            guard try disk.list().contains(FileNames.superblock) else { return nil }
            file = try SuperblockFile(on: disk)
        } catch {
            throw EventLogError(error)
        }
        if let refusal = file.refusal { throw refusal }
        guard let found = file.newest else {
            throw EventLogError(.damaged, "both copies in \(FileNames.superblock) are damaged")
        }
        return (found.identity, found.membership)
    }

    /// The openings of the folder, which may be in use by a running node; nil if the superblock has none.
    package static func history(on disk: any Disk) -> OpeningHistory? {
        (try? SuperblockFile(on: disk))?.newest?.history
    }

    /// The membership in the folder's superblock; nil if the superblock is unreadable or has none.
    package static func membership(on disk: any Disk) -> Membership? {
        (try? SuperblockFile(on: disk))?.newest?.membership
    }
}
