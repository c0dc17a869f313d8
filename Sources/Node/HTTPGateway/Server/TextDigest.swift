/// FNV-1a with 64 bits: tells texts apart that were not made to have equal digests.
enum TextDigest {
    static func of(_ bytes: some Sequence<UInt8>) -> String {
        var digest: UInt64 = 0xcbf2_9ce4_8422_2325
        for byte in bytes { digest = (digest ^ UInt64(byte)) &* 0x100_0000_01b3 }
        return String(digest, radix: 16)
    }
}
