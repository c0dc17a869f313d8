import CLZ4

/// LZ4's block format. The only file that calls the C library.
package enum Compression {
    /// Calls `body` with the compressed bytes, or with nil if they would exceed `limit` bytes.
    ///
    /// The bytes are valid only during the call. This saves a copy: the caller makes one array of the exact size.
    static func withCompressed<Result>(
        _ raw: UnsafeRawBufferPointer, limit: Int, _ body: (UnsafeRawBufferPointer?) -> Result
    ) -> Result {
        guard limit > 0 else { return body(nil) }
        return withUnsafeTemporaryAllocation(byteCount: limit, alignment: 16) { scratch in
            body(compress(raw, into: scratch, limit: limit, isHasty: false).map { scratch.part(0..<$0) })
        }
    }

    /// Writes the bytes, compressed if that makes them shorter, and returns their length. `target` has room for all of `raw`.
    /// `isHasty`: it looks only for long repeats, which takes a fraction of the time.
    static func store(_ raw: UnsafeRawBufferPointer, in target: UnsafeMutableRawBufferPointer, isHasty: Bool) -> Int {
        if let count = compress(raw, into: target, limit: raw.count - 1, isHasty: isHasty) { return count }
        target.copyMemory(from: raw)
        return raw.count
    }

    private static func compress(
        _ raw: UnsafeRawBufferPointer, into target: UnsafeMutableRawBufferPointer, limit: Int, isHasty: Bool
    ) -> Int? {
        precondition(limit <= target.count, "a limit of \(limit) bytes for \(target.count)")
        guard limit > 0, !raw.isEmpty, raw.count <= Int(LZ4_MAX_INPUT_SIZE) else { return nil }
        // Swift passes raw pointers to C's `char *`, which leaves the memory bound to its type.
        let count = LZ4_compress_fast(raw.baseAddress, target.baseAddress, Int32(raw.count), Int32(limit), isHasty ? 64 : 1)
        return count > 0 ? Int(count) : nil
    }

    /// The `count` bytes that `stored` stands for, which is compressed only if it is shorter; nil if it doesn't decompress to as
    /// many. The caller bounds `count`.
    package static func restored(_ stored: UnsafeRawBufferPointer, count: Int) -> [UInt8]? {
        guard stored.count != count else { return Array(stored) }
        let raw = [UInt8](unsafeUninitializedCapacity: count) { buffer, initialized in
            initialized = decompress(stored, into: UnsafeMutableRawBufferPointer(buffer)) ? count : 0
        }
        return raw.count == count ? raw : nil
    }

    /// Whether `stored` decompresses to exactly the size of `target`. Accepts any bytes.
    static func decompress(_ stored: UnsafeRawBufferPointer, into target: UnsafeMutableRawBufferPointer) -> Bool {
        guard stored.count <= Int(Int32.max), target.count <= Int(LZ4_MAX_INPUT_SIZE) else { return false }
        let source = stored.bindMemory(to: CChar.self).baseAddress
        let destination = target.bindMemory(to: CChar.self).baseAddress
        return LZ4_decompress_safe(source, destination, Int32(stored.count), Int32(target.count)) == Int32(target.count)
    }
}
