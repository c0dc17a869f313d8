import DiskSimulation
import EventLog
import Primitives

/// Checks a folder with any details file: it opens unless the file is foreign, a check and a read agree on every record, and
/// what is read can be copied.
package enum DetailsReading {
    /// Returns the number of intact records.
    @discardableResult package static func check(_ bytes: [UInt8]) -> Int {
        // As a peer would send it.
        if let record = bytes.dropFirst(32).withUnsafeBytes({ DetailsRecord(checking: $0) }), let details = record.details() {
            hold(DetailsReference(key: record.reference.key, details: details) == record.reference, "a record has other details")
        }
        let disk = SimulatedDisk()
        LogFolderMaker.write(bytes, to: DetailsMaker.fileName, on: disk)
        do {
            return try check(disk)
        } catch {
            hold(error.code == .newer || error.code == .wrongIdentity, "a details file causes an error: \(error)")
            return 0
        }
    }

    private static func check(_ disk: SimulatedDisk) throws(EventLogError) -> Int {
        var listed: [DetailsCopy] = []
        let store = try DetailsStore(on: disk, cluster: DetailsMaker.cluster) { listed += $0.copies }
        let checked = try DetailsFile(1, on: disk, cluster: DetailsMaker.cluster, reading: .records)
        hold(Set(listed) == Set(checked.copies + checked.damaged), "a start and a check find different records")
        hold(zip(listed, listed.dropFirst()).allSatisfy { $0.end <= UInt64($1.offset) }, "records overlap")
        hold(listed.allSatisfy { $0.end <= checked.bytes }, "a record ends after its file")
        let reader = DetailsReader(on: disk, cluster: DetailsMaker.cluster)
        for copy in checked.damaged { hold((try? reader.record(copy))?.details() == nil, "\(copy) is damaged, but is read") }
        for copy in checked.copies {
            let record = try reader.record(copy)
            let details = try reader.details(record.reference, from: copy)
            hold(DetailsReference(key: copy.key, details: details) == record.reference, "\(copy) has other details")
            let again = try reader.details(record.reference, from: try store.append([record])[0])
            hold(again == details, "\(copy) changes when it is copied")
        }
        return checked.copies.count
    }
}
