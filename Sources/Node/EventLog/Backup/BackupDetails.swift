/// The records of the large details that a backup's snapshot names.
package struct BackupDetails {
    /// What they take in the backup, with the empty item that ends them.
    let fileBytes: UInt64
    /// The number of those that the snapshot names, and the folder lacks.
    let lacking: Int
    /// Returns them in the order of their keys, and then nil.
    let next: () throws(EventLogError) -> DetailsRecord?

    /// `bytes`: the size of all `count` records.
    package init(count: Int, bytes: UInt64, lacking: Int, next: @escaping () throws(EventLogError) -> DetailsRecord?) {
        fileBytes = bytes + UInt64((count + 1) * BackupHeader.lengthBytes)
        self.lacking = lacking
        self.next = next
    }
}
