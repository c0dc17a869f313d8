extension UInt64 {
    /// Whether a bit of a flags field is set.
    @inlinable @inline(__always)
    package func has(_ bit: UInt64) -> Bool {
        self >> bit & 1 == 1
    }
}

/// A flags value with only this bit set if the condition is true; otherwise 0.
package func flag(_ condition: Bool, _ bit: UInt64) -> UInt64 {
    condition ? 1 << bit : 0
}
