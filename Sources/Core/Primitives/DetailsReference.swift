/// Names one job's details without holding them. It is the same on every node.
package struct DetailsReference: Hashable, Sendable {
    /// The position of the event that set the details, which never recurs.
    package let key: UInt64
    /// Their `XXH64`.
    package let checksum: UInt64
    package let length: UInt32

    package init(key: UInt64, length: UInt32, checksum: UInt64) {
        self.key = key
        self.length = length
        self.checksum = checksum
    }

    package init(key: UInt64, details: [UInt8]) {
        self.init(key: key, length: UInt32(details.count), checksum: XXH64.checksum(details))
    }
}
