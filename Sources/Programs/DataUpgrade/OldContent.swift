import BoardRules

/// Converts the hash by which 8e58e42 recognised a repeated post. The posted content can't be hashed again: delays are relative,
/// and complete jobs have lost their details.
enum OldContent {
    /// Today's hash has one more field at its end, which is nil for every old job. So this undoes `Mixer.value`, whose steps are
    /// all invertible, and continues from there.
    static func converted(_ old: UInt64) -> UInt64 {
        // The factors are the inverses of those in `Mixer.value`, modulo 2^64.
        var state = unshifted(old, by: 31) &* 0x3196_42b2_d24d_8ec3
        state = unshifted(state, by: 27) &* 0x96de_1b17_3f11_9089
        var mixer = Mixer(state: unshifted(state, by: 30))
        mixer.combine(nil as UInt32?)
        return mixer.value
    }

    /// The inverse of `x ^ (x >> bits)`, for at least 22 bits.
    private static func unshifted(_ value: UInt64, by bits: UInt64) -> UInt64 { value ^ (value >> bits) ^ (value >> (2 * bits)) }
}
