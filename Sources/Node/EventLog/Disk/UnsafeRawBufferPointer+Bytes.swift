import Consensus

// Integers on disk are little-endian and unaligned. Digests are stored in the byte order of SHA-256.

extension UnsafeRawBufferPointer {
    /// The integer at `offset`. Precondition: it lies within the buffer.
    func integer<T: FixedWidthInteger & BitwiseCopyable>(at offset: Int, as type: T.Type = T.self) -> T {
        T(littleEndian: loadUnaligned(fromByteOffset: offset, as: type))
    }

    /// The digest at `offset`. Precondition: it lies within the buffer.
    func digest(at offset: Int) -> Digest {
        Digest(
            high: UInt64(bigEndian: loadUnaligned(fromByteOffset: offset, as: UInt64.self)),
            low: UInt64(bigEndian: loadUnaligned(fromByteOffset: offset + 8, as: UInt64.self)))
    }

    /// A view of the range. Precondition: it lies within the buffer.
    func part(_ range: Range<Int>) -> UnsafeRawBufferPointer {
        UnsafeRawBufferPointer(rebasing: self[range])
    }
}

extension UnsafeMutableRawBufferPointer {
    func put<T: FixedWidthInteger & BitwiseCopyable>(_ value: T, at offset: Int) {
        storeBytes(of: value.littleEndian, toByteOffset: offset, as: T.self)
    }

    func put(_ digest: Digest, at offset: Int) {
        storeBytes(of: digest.high.bigEndian, toByteOffset: offset, as: UInt64.self)
        storeBytes(of: digest.low.bigEndian, toByteOffset: offset + 8, as: UInt64.self)
    }

    /// A read-only view of the range.
    func part(_ range: Range<Int>) -> UnsafeRawBufferPointer {
        UnsafeRawBufferPointer(rebasing: self[range])
    }
}

/// The smallest multiple of `step` that is not less than the value. `step` must be a power of two.
func roundUp(_ value: UInt64, to step: UInt64) -> UInt64 {
    (value + step - 1) & ~(step - 1)
}

/// The page size of the disk and the page cache. New data never shares a page with acknowledged data, so that a torn write can't
/// damage it.
let pageBytes: UInt64 = 4096
