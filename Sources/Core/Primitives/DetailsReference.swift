/// Names one job's details without holding them. It is the same on every node.
package struct DetailsReference: Hashable, Sendable {
    /// The position of the event that set the details, which never recurs.
    package let key: UInt64
    /// Their `XXH64`.
    package let checksum: UInt64
    package let length: UInt32

    package static let byteCount = 20

    package init(key: UInt64, length: UInt32, checksum: UInt64) {
        self.key = key
        self.length = length
        self.checksum = checksum
    }

    package init(key: UInt64, details: [UInt8]) {
        self.init(key: key, length: UInt32(details.count), checksum: XXH64.checksum(details))
    }

    /// Precondition: these are the `bytes` of a reference.
    package init(bytes: UnsafeRawBufferPointer) {
        key = UInt64(littleEndian: bytes.loadUnaligned(as: UInt64.self))
        checksum = UInt64(littleEndian: bytes.loadUnaligned(fromByteOffset: 8, as: UInt64.self))
        length = UInt32(littleEndian: bytes.loadUnaligned(fromByteOffset: 16, as: UInt32.self))
    }

    /// What a job has in place of its details.
    package var bytes: [UInt8] {
        withUnsafeBytes(of: (key.littleEndian, checksum.littleEndian, length.littleEndian)) { Array($0.prefix(Self.byteCount)) }
    }
}
