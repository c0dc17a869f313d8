/// Where one node has a record with a job's details. It may have several for one key.
package struct DetailsCopy: Hashable, Sendable {
    package let key: UInt64
    /// The number in the file's name.
    package let file: UInt32
    package let offset: UInt32
    /// The number of bytes that the record takes in the file.
    package let size: UInt32

    package init(key: UInt64, file: UInt32, offset: UInt32, size: UInt32) {
        self.key = key
        self.file = file
        self.offset = offset
        self.size = size
    }

    /// The offset after the record.
    package var end: UInt64 { UInt64(offset) + UInt64(size) }
}
