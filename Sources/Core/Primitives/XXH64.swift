/// Yann Collet's XXH64, a checksum that is about as fast as reading memory. It finds damage, but not a forgery.
package enum XXH64 {
    private static let prime1: UInt64 = 0x9e37_79b1_85eb_ca87
    private static let prime2: UInt64 = 0xc2b2_ae3d_27d4_eb4f
    private static let prime3: UInt64 = 0x1656_67b1_9e37_79f9
    private static let prime4: UInt64 = 0x85eb_ca77_c2b2_ae63
    private static let prime5: UInt64 = 0x27d4_eb2f_1656_67c5
    private static let stripeBytes = 32

    package static func checksum(_ bytes: [UInt8], seed: UInt64 = 0) -> UInt64 {
        bytes.withUnsafeBytes { checksum($0, seed: seed) }
    }

    package static func checksum(_ bytes: UnsafeRawBufferPointer, seed: UInt64 = 0) -> UInt64 {
        let count = bytes.count
        var offset = count - count % stripeBytes
        var sum = (offset > 0 ? stripes(of: bytes, before: offset, seed: seed) : seed &+ prime5) &+ UInt64(count)
        while count - offset >= 8 {
            sum = rotated(sum ^ round(0, word(bytes, at: offset)), by: 27) &* prime1 &+ prime4
            offset += 8
        }
        if count - offset >= 4 {
            let half = UInt32(littleEndian: bytes.loadUnaligned(fromByteOffset: offset, as: UInt32.self))
            sum = rotated(sum ^ (UInt64(half) &* prime1), by: 23) &* prime2 &+ prime3
            offset += 4
        }
        while offset < count {
            sum = rotated(sum ^ (UInt64(bytes[offset]) &* prime5), by: 11) &* prime1
            offset += 1
        }
        sum = (sum ^ (sum >> 33)) &* prime2
        sum = (sum ^ (sum >> 29)) &* prime3
        return sum ^ (sum >> 32)
    }

    /// The four lanes don't depend on each other, so a processor overlaps their multiplications.
    private static func stripes(of bytes: UnsafeRawBufferPointer, before end: Int, seed: UInt64) -> UInt64 {
        var first = seed &+ prime1 &+ prime2
        var second = seed &+ prime2
        var third = seed
        var fourth = seed &- prime1
        var offset = 0
        while offset < end {
            first = round(first, word(bytes, at: offset))
            second = round(second, word(bytes, at: offset &+ 8))
            third = round(third, word(bytes, at: offset &+ 16))
            fourth = round(fourth, word(bytes, at: offset &+ 24))
            offset &+= stripeBytes
        }
        let sum = rotated(first, by: 1) &+ rotated(second, by: 7) &+ rotated(third, by: 12) &+ rotated(fourth, by: 18)
        return merged(merged(merged(merged(sum, first), second), third), fourth)
    }

    @inline(__always)
    private static func word(_ bytes: UnsafeRawBufferPointer, at offset: Int) -> UInt64 {
        UInt64(littleEndian: bytes.loadUnaligned(fromByteOffset: offset, as: UInt64.self))
    }

    @inline(__always)
    private static func round(_ lane: UInt64, _ word: UInt64) -> UInt64 { rotated(lane &+ word &* prime2, by: 31) &* prime1 }

    @inline(__always)
    private static func merged(_ sum: UInt64, _ lane: UInt64) -> UInt64 { (sum ^ round(0, lane)) &* prime1 &+ prime4 }

    @inline(__always)
    private static func rotated(_ value: UInt64, by bits: UInt64) -> UInt64 { (value &<< bits) | (value &>> (64 &- bits)) }
}
